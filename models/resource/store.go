// Package resource models what a lock protects: a mailer that counts side effects, and
// stores that check nothing, a fencing token, the lock's random value or the version that
// was read.
//
// Each records what reaches it, so the damage verdict does not depend on what a client
// believes it did.
package resource

import (
	"crypto/md5"
	"encoding/hex"
	"time"

	"locksim/clock"
	"locksim/history"
	"locksim/models"
	"locksim/models/keyed"
	"locksim/models/option"
	"locksim/sim"
)

// Store is a store of objects. It answers models.ReadRequest, WriteRequest,
// ClaimRequest and MintRequest, each in one step that cannot be interrupted unless
// there is a Gap, and anything else with a Written that is not OK.
//
// Any store can mint, as Sanfilippo 2016 proposes for the tokens of Redlock. It has
// seen a token when it comes with a write, not when it was minted.
type Store struct {
	Called string `yaml:"name"`
	Check  Check  `yaml:"check,omitempty"`
	// Reads: a fenced store remembers the token of a reader too, so that a writer
	// with a smaller one comes too late even if nobody has written since.
	Reads bool `yaml:"reads,omitempty"`
	// Gap tears the check from the write, as a SELECT and an UPDATE that are not one
	// transaction: a write that passes is applied, and what it shows is seen, that
	// much later, and others are checked in between. 0, as it should be: in one step.
	Gap time.Duration `yaml:"gap,omitempty"`
}

// Plain is a store that checks nothing, as a file or a third-party service.
func Plain(name string) Store { return Store{Called: name} }

// Fenced is a store that rejects a token smaller than one it has seen. A writer
// without a token is rejected.
func Fenced(name string) Store { return Store{Called: name, Check: AtLeast} }

// CompareAndSet is a store that accepts a write only from who claimed it last.
func CompareAndSet(name string) Store { return Store{Called: name, Check: Compare} }

// Name is how scripts call the store.
func (s Store) Name() string { return s.Called }

// Open puts the store's server into w.
func (s Store) Open(w *sim.World) (*sim.Server, error) {
	if err := option.Complete(&s); err != nil {
		return nil, err
	}
	return w.Server(s.Called, &store{options: s}), nil
}

type store struct {
	options Store
	objects keyed.List[object]
}

type object struct {
	now   models.Object
	token int64 // of the last write, or of a reader after it
	mark  string
	// minted is how many tokens were asked for.
	minted int64
}

// Serve handles one request.
func (s *store) Serve(server *sim.Server, r sim.Request) {
	switch q := r.Body.(type) {
	case models.ReadRequest:
		o := s.objects.Of(q.Object)
		if s.options.Reads {
			o.token = max(o.token, q.Token)
		}
		r.Reply(o.now)
	case models.ClaimRequest:
		o := s.objects.Of(q.Object)
		o.mark = q.Mark
		r.Reply(o.now)
	case models.MintRequest:
		o := s.objects.Of(q.Object)
		o.minted++
		server.Record(history.Event{Kind: history.Mint, Peer: r.From(), Lock: q.Object, Token: o.minted})
		r.Reply(models.Minted{Token: o.minted})
	case models.WriteRequest:
		s.write(server, r, q)
	default:
		r.Reply(models.Written{})
	}
}

// write decides on a write. One that passes is applied in the same step, or after
// the gap.
func (s *store) write(server *sim.Server, r sim.Request, q models.WriteRequest) {
	o := s.objects.Of(q.Object)
	ok, why := o.accepts(s.options.Check, q)
	if !ok || s.options.Gap == 0 {
		s.apply(server, r, q, models.Written{OK: ok, Why: why}, 0)
		return
	}
	// The closure takes a copy, so that an ordinary write keeps q on the stack.
	delayed, checked := q, server.World().Now()
	server.After(clock.Monotonic, s.options.Gap, func() {
		s.apply(server, r, delayed, models.Written{OK: true, Why: why}, checked)
	})
}

// apply carries out the decision on a write. checked is when it was made, if that was earlier.
func (s *store) apply(server *sim.Server, r sim.Request, q models.WriteRequest, decision models.Written, checked time.Duration) {
	o := s.objects.Of(q.Object)
	if decision.OK {
		o.set(q, s.options.Check)
	}
	e := q.Event(r.From(), decision.OK, o.now.Version)
	e.Op, e.Votes, e.Why, e.Anchor = q.Unit, q.Whole, decision.Why, checked
	server.Record(e)
	r.Reply(decision)
}

func (o *object) set(q models.WriteRequest, c Check) {
	o.now = models.Object{Version: o.now.Version + 1, Deleted: q.Delete}
	o.token = q.Token
	if !q.Delete {
		o.now.Value = q.Value
	}
	if c == IfMatch && !q.Delete {
		o.now.ETag = Tag(q.Value)
	}
}

// Tag returns the entity tag of a value, without quotes.
func Tag(value string) string {
	sum := md5.Sum([]byte(value))
	return hex.EncodeToString(sum[:])
}
