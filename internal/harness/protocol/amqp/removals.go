package amqp

import (
	"cmp"
	"strings"

	"locksim/internal/harness/protocol"
)

// Declarations are neither locks nor data, so no run puts a rival between one and the next call. That matters only if
// the rival can remove what was declared.

// resource is what the copies have done with the name of a queue or an exchange.
type resource struct {
	firstUser                   string
	shared, removable, unlocked bool
}

// checkRemoval is for each call that has succeeded.
func (s *session) checkRemoval(x *call) {
	kind, verb, _ := strings.Cut(x.Name, ".")
	isPrivate := x.Text(kind) == "" || x.Is("exclusive")
	if verb != "declare" && verb != "delete" || isPrivate || s.client.Role() != protocol.Subject {
		return
	}
	title := s.host.title(kind, x.Text(kind))
	r := s.host.resources[title]
	r.firstUser = cmp.Or(r.firstUser, x.request.Client)
	r.shared = r.shared || r.firstUser != x.request.Client
	r.removable = r.removable || verb == "delete" || x.Is("auto-delete") && !x.Is("passive")
	r.unlocked = r.unlocked || x.request.Hold == nil
	s.host.resources[title] = r
	behaviours.CheckIf(r.shared && r.removable && r.unlocked, s.everywhere(), rivalRemoval)
}
