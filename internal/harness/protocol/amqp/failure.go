package amqp

import (
	"fmt"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
)

// code is a reply code of the specification.
type code struct {
	number int
	name   string
	// hard means that it ends the connection, and not only the channel.
	hard bool
}

var (
	noRoute            = code{312, "NO_ROUTE", false}
	accessRefused      = code{403, "ACCESS_REFUSED", false}
	notFound           = code{404, "NOT_FOUND", false}
	resourceLocked     = code{405, "RESOURCE_LOCKED", false}
	preconditionFailed = code{406, "PRECONDITION_FAILED", false}
	commandInvalid     = code{503, "COMMAND_INVALID", true}
	channelError       = code{504, "CHANNEL_ERROR", true}
	notAllowed         = code{530, "NOT_ALLOWED", true}
	notImplemented     = code{540, "NOT_IMPLEMENTED", true}
	internalError      = code{541, "INTERNAL_ERROR", true}
)

// failure is an exception, with which the broker closes a channel or a connection.
type failure struct {
	code
	text string
}

func (c code) because(format string, args ...any) *failure {
	return &failure{c, c.name + " - " + fmt.Sprintf(format, args...)}
}

var injectedFailure = &failure{internalError, internalError.name}

// lacks refuses something that RabbitMQ has and the model does not, and names it in the result.
func (s *session) lacks(x *call, what string) *failure {
	s.client.Log().MissRequest(x.request, guest.Need{Kind: guest.Store, What: "the AMQP " + what}, nil)
	return notImplemented.because("the %s is not simulated", what)
}

// ignores names in the result a setting that cannot make a correct program fail by its absence.
func (s *session) ignores(what string) {
	s.client.Log().AddOmission(evidence.Omission{What: "the AMQP " + what, Reason: "it is not simulated, and has no effect"})
}
