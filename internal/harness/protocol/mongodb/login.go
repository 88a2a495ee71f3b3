package mongodb

import (
	"errors"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/mongodb/scram"
)

// The real server has no access control, and never sees a login. Any user may do anything.

// login is a connection's authentication while that is under way.
type login struct {
	*scram.Exchange
	// skipsEmptyStep means that the client does not confirm the server's proof, and proven that this has been sent.
	skipsEmptyStep, proven bool
}

func (d *driver) beginLogin() bson.D {
	command := d.execution.Body
	mechanism := document.Get[string](command, "mechanism")
	if mechanism == "PLAIN" {
		return loginStep("", true)
	}
	if mechanism != scram.SHA1 && mechanism != scram.SHA256 {
		return d.refuse("authentication by " + mechanism + " (use a password for the test)")
	}
	exchange, answer, err := scram.Begin(mechanism, payloadOf(command))
	if err != nil {
		return loginFailure(err)
	}
	d.login = &login{Exchange: exchange, skipsEmptyStep: document.Int(document.Get[bson.D](command, "options"), "skipEmptyExchange") != 0}
	return loginStep(answer, false)
}

func (d *driver) continueLogin() bson.D {
	l, client := d.login, d.execution.conn.client
	if l == nil {
		return loginFailure(scram.ErrMalformed)
	}
	if l.proven {
		return loginStep("", true)
	}
	answer, err := l.Finish(payloadOf(d.execution.Body), d.db.passwords.Candidates(l.User, client.CommandLine(), client.Env()), d.db.keys)
	if errors.Is(err, scram.ErrUnknownPassword) {
		d.Unsupported("a MongoDB password for " + l.User + " that is in none of its variables, arguments and files " +
			"(the server has to know it: add --env MONGODB_PASSWORD=...)")
	}
	if err != nil {
		return loginFailure(err)
	}
	l.proven = true
	return loginStep(answer, l.skipsEmptyStep)
}

func payloadOf(command bson.D) string {
	return string(document.Get[bson.Binary](command, "payload").Data)
}

func loginStep(payload string, done bool) bson.D {
	return document.Of("conversationId", int32(1), "done", done, "payload", bson.Binary{Data: []byte(payload)}, "ok", 1.0)
}

func loginFailure(err error) bson.D {
	return errorReply(authenticationFailed, "AuthenticationFailed", "Authentication failed: "+err.Error())
}
