package check

import "locksim/history"

// givenUp notes with the grant whose key event i ended that its own client deleted it, if it did:
// the service does as it is told. What a release was told "not held" about deleted too little,
// and an extension that was asked for later made the key anew.
func (r *Record) givenUp(i int32) {
	e := r.event(i)
	if e.Kind != history.Freed {
		return
	}
	o := r.owner(i)
	if o == nil || o.client.name != e.Peer || !o.grant.granted() || o.doneBy() > eventPos(i) || o.grant.deleted != none {
		return
	}
	g := o.grant
	if !r.standsOn(g.standing(i), e.Who) {
		return
	}
	for _, x := range g.confirmed() {
		if x.verb == history.Extend && x.call > i {
			return
		}
	}
	for _, x := range r.callsOf(g.client).releases {
		if x.grant == g && x.outcome == history.NotHeld && x.call < i && x.doneBy() > eventPos(i) {
			return
		}
	}
	g.deleted = i
}

// cutAtDeletion ends what was promised to g, and its lock-delay, where its own client deleted its key.
func (l *lease) cutAtDeletion(g *grant) {
	if g.deleted != none {
		l.cut(g, eventPos(g.deleted), eventPos(g.deleted), eventPos(g.deleted))
	}
}
