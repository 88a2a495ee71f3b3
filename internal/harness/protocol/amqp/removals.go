package amqp

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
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

// checkBinding is for one that is added or removed. A copy that has not begun its work only declares what all need.
func (s *session) checkBinding(q *queue, removes bool) {
	if s.changesSharedQueue(q) && (removes || s.hasWorked()) {
		s.checkWork(movedBinding)
	}
}

func (s *session) changesSharedQueue(q *queue) bool {
	return q.owner == nil && s.client.Role() == protocol.Subject
}

// hasWorked reports whether its client has held a lock or written data on another server.
func (s *session) hasWorked() bool {
	return slices.ContainsFunc(s.client.Log().Requests, func(r *evidence.Request) bool {
		return r.Client == s.client.Process().Name() && r.Service != machine && (r.Hold != nil || r.WritesData())
	})
}
