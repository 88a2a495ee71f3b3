package check

import (
	"time"

	"locksim/history"
)

// Believer is a client for as long as it believed that it has a lock.
type Believer struct {
	Client, Lock string
	// From and To are the events with which that began and ended. Where it did not end, To is
	// how many events there are.
	From, To int
	// Ended is the instant of To.
	Ended time.Duration

	grant *grant
	r     *Record
}

// Clients are those who use locks, in the order in which they appear.
func (r *Record) Clients() []string {
	list := make([]string, len(r.clients))
	for i, c := range r.clients {
		list[i] = c.name
	}
	return list
}

// Several reports whether there is more than one lock.
func (r *Record) Several() bool { return len(r.locks) > 1 }

// Believers are in the order in which they began to believe. Who did so twice is there twice.
func (r *Record) Believers() []Believer {
	var list []Believer
	for _, b := range r.beliefs {
		s := Believer{b.client.name, r.locks[b.lock], int(b.began), int(r.count), r.to(b), b.grant, r}
		if b.doubt != none {
			s.To = int(b.doubt)
		}
		list = append(list, s)
	}
	return list
}

// Term is until when the lock was promised to the client of b, as of event i. Where that
// is the end of its session, session is the event, and else -1.
func (b *Believer) Term(i int) (until time.Duration, session int) {
	until, end := b.r.term(b.grant, int32(i))
	return until, int(end)
}

// term is until when g was promised as of event i, and the event with which its session
// ended, if it was that which ended it.
func (r *Record) term(g *grant, i int32) (time.Duration, int32) {
	until := history.Forever
	if o := g.standing(i + 1); o != nil {
		until = o.until
	}
	if g.sessionEnd != none && g.sessionEnd <= i && r.at(g.sessionEnd) < until {
		return r.at(g.sessionEnd), g.sessionEnd
	}
	return until, none
}

// Acquired is the Return with which the client of a grant, by its number, was told of it, or of
// nothing certain; nil for none, and where it was refused.
func (r *Record) Acquired(number int32) *history.Event {
	if g := r.grantOf(number); g != nil && g.acquire != nil && g.acquire.outcome != history.Refused && g.acquire.ret != none {
		if h, stored := r.source.(*history.History); stored {
			return &h.Events[g.acquire.ret]
		}
		return r.event(g.acquire.ret)
	}
	return nil
}

// Ends are the events with which a server ended the key of a grant, by its number.
func (r *Record) Ends(number int32) []int32 {
	if g := r.grantOf(number); g != nil {
		return g.ends()
	}
	return nil
}

// Owner is the client whose key event i is about, "" where that is not known, and until when it was
// promised the lock then: 0 where it was not, or had begun to give it back.
func (r *Record) Owner(i int) (client string, until time.Duration) {
	o := r.owner(int32(i))
	switch {
	case o == nil:
		return "", 0
	case len(o.grant.confirmed()) == 0 || o.grant.release != nil && o.grant.release.call < int32(i):
		return o.client.name, 0
	}
	until, _ = r.term(o.grant, int32(i))
	return o.client.name, until
}
