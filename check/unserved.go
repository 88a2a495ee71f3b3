package check

import (
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/fault"
)

// lastRefused is the last attempt of client c at a lock that was refused, or nil. It matters only
// for the keys that it set, so it is also nil if no server recorded any.
func (r *Record) lastRefused(c *client, lock int32) *operation {
	if !r.keysChanged {
		return nil
	}
	for _, o := range slices.Backward(r.callsOf(c).all) {
		if o.verb == history.Acquire && o.lock == lock && o.ret != none {
			if o.outcome == history.Refused {
				return o.operation
			}
			return nil
		}
	}
	return nil
}

// part is the servers on which the refused attempt o had a key, which its client has given back.
func (r *Record) part(o *operation) []string {
	var nodes []string
	for _, i := range o.grant.ends() {
		if e := r.event(i); e.Why == history.FreedDeleted && e.Peer == o.client.name && !slices.Contains(nodes, e.Who) {
			nodes = append(nodes, e.Who)
		}
	}
	return nodes
}

// splitVotes is the charge against the recipe of clients that ask for the lock at the same time: each
// has it on some servers, none on enough, and all give it back and ask again.
func (r *Record) splitVotes(w *wait) Charge {
	mine := r.lastRefused(w.client, w.lock)
	if mine == nil || len(r.part(mine)) == 0 {
		return Charge{}
	}
	had := func(o *operation) Fact { return Fact{Is: HadPart, Event: o.ret, Nodes: strings.Join(r.part(o), ",")} }
	c := blame(Recipe, "", had(mine))
	for _, other := range r.clients {
		o := r.lastRefused(other, w.lock)
		if o != nil && other != w.client && o.call < mine.ret && mine.call < o.ret && len(r.part(o)) > 0 {
			c = c.and(had(o))
		}
	}
	if len(c.Facts) == 1 {
		return Charge{} // it is alone
	}
	r.sort(c.Facts)
	return c
}

// tooSlow is the charge against the recipe of a client whose attempt outlasts the lock.
func (r *Record) tooSlow(w *wait) Charge {
	o := r.lastRefused(w.client, w.lock)
	if o == nil {
		return Charge{}
	}
	if i := r.endedBy(o.grant, o.call, o.ret, history.FreedExpired); i != none {
		return blame(Recipe, w.client.name, happened(i), happened(o.ret))
	}
	return Charge{}
}

// lasting are the faults of servers and of the network that are not over when the run ends.
func (r *Record) lasting() []injection {
	return slices.DeleteFunc(slices.Clone(r.faults), func(f injection) bool {
		switch f.action.Kind {
		case fault.KindRestart:
			return f.over != history.Forever || f.action.Duration == 0 // it is back at once
		case fault.KindPause, fault.KindDiskStall:
			return f.over != history.Forever || r.clientOf(f.Who) != nil
		case fault.KindPartition, fault.KindCut:
			return f.over != history.Forever
		}
		return true
	})
}

// unreached is the charge against the servers that are down when the run ends, or stand still, and
// the fact of what cuts the client of w off, where no server that is up has answered its last attempt,
// or too few have given it the lock.
func (r *Record) unreached(w *wait) Charge {
	var c Charge
	down := map[string]bool{}
	for _, f := range r.lasting() {
		if f.action.Kind.SplitsNetwork() {
			if f.cutsOff(w.client) {
				c = c.and(happened(f.i))
			}
			continue
		}
		down[f.Who] = true
		c.Blame, c.Who = Service, f.Who
		c = c.and(happened(f.i))
	}
	if len(down) > 1 {
		c.Who = ""
	}
	mine := r.lastRefused(w.client, w.lock)
	if r.heard(w, down) && (mine == nil || len(r.part(mine)) == 0) {
		return Charge{}
	}
	return c
}

// cutsOff reports whether c is on one of the sides that f, a fault of the network, parts.
func (f *injection) cutsOff(c *client) bool {
	return slices.Contains(strings.Split(f.Who+","+f.Peer, ","), c.name)
}

// heard reports whether a server that is not down has answered the client of w since its last attempt.
func (r *Record) heard(w *wait, down map[string]bool) bool {
	for i := w.last.call; i < r.events(); i++ {
		if e := r.event(i); e.Kind == history.Send && e.Verb == history.Reply && e.Peer == w.client.name && !down[e.Who] {
			return true
		}
	}
	return false
}

// leaderless is the charge against servers that need a leader and have none when the run ends: the
// last has crashed, or stepped down, and nobody was elected since.
func (r *Record) leaderless(w *wait) Charge {
	if len(r.elections) == 0 {
		return Charge{}
	}
	last := r.elections[len(r.elections)-1]
	leader := r.event(last)
	for i := last + 1; i < r.events(); i++ {
		e := r.event(i)
		steppedDown := e.Kind == history.SteppedDown && e.Version == leader.Version
		crashed := e.Kind == history.Fault && fault.Recorded(e.Value).Kind == fault.KindRestart
		if e.Who != leader.Who || !steppedDown && !crashed {
			continue
		}
		c := blame(Service, "", happened(i))
		for _, f := range r.lasting() {
			if f.i != i && !f.cutsOff(w.client) {
				c = c.and(happened(f.i))
			}
		}
		r.sort(c.Facts)
		return c.and(Fact{Is: NoLeader, Event: i})
	}
	return Charge{}
}
