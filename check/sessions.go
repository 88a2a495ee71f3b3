package check

import (
	"slices"

	"locksim/history"
)

// endedBy is the first event, from one on and before another, with which the key of g ended for one
// of some reasons; or none.
func (r *Record) endedBy(g *grant, from, stop int32, why ...string) int32 {
	for _, i := range g.keyEnds(from, stop) {
		if slices.Contains(why, r.event(i).Why) {
			return i
		}
	}
	return none
}

// endSession notes with g that its session has ended, where it has: what it had been
// promised is over then, whether its client had been told of it or not.
func (r *Record) endSession(g *grant) {
	if g.granted() {
		g.sessionEnd = r.endedBy(g, g.acquire.call, r.events(), history.FreedSession, history.FreedTransaction)
	}
}

// cutAtSessionEnd ends what was promised to g with its session: no later reply is proof of more.
func (r *Record) cutAtSessionEnd(g *grant) {
	if g.sessionEnd == none {
		return
	}
	s := &g.sure
	s.ended = eventPos(g.sessionEnd)
	s.cutLoss = min(s.cutLoss, s.ended)
	s.cutFree = min(s.cutFree, max(s.ended, r.instant(after(r.at(g.sessionEnd), s.delay))))
}

// expiredBeforeTold is the event with which the service recorded that the key of the grant that o
// was told of had expired, and it was told of it all the same; none for all others. Of a
// lock that several nodes vote on, one node's record says nothing.
func (r *Record) expiredBeforeTold(o *operation) int32 {
	if len(o.grant.ends()) == 0 || r.event(o.ret).Votes != "" {
		return none
	}
	return r.endedBy(o.grant, o.call, o.ret, history.FreedExpired)
}

// made is the last position at which the grant that o was told of can have been made.
func (r *Record) made(o *operation) pos {
	if i := r.expiredBeforeTold(o); i != none {
		return min(o.doneBy(), eventPos(i))
	}
	return o.doneBy()
}
