package judge

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// learnResponses notes whether a service accepts its request only once: in series, the second caller
// is refused. That says nothing about concurrent callers if other requests can come in between, or
// if the service does its work after it has answered.
func (r *Reference) learnResponses(s Samples) {
	r.acceptsOnce, r.decisive = s.Finite && len(s.Serial) > 0, map[string]bool{}
	for _, log := range s.Serial {
		exchanges := withoutLogins(log)
		if len(exchanges) != 2 {
			r.acceptsOnce = false
			return
		}
		first, second := exchanges[0], exchanges[1]
		worksOn := slices.ContainsFunc(r.writes(log), func(w Write) bool {
			return w.Request.Client == first.Client && first.Answered.Before(w.Request.Executed)
		})
		r.acceptsOnce = r.acceptsOnce && first.Accepted() && second.Status != 0 && !second.Accepted() && !worksOn
		for _, q := range log.Requests {
			for _, e := range q.Effects {
				if family := evidence.Family(e.Key); second.Spans(q) {
					_, seen := r.decisive[family]
					r.decisive[family] = e.Kind == evidence.Read && (!seen || r.decisive[family])
				}
			}
		}
	}
}

// withoutLogins returns the exchanges of a run that are its work.
func withoutLogins(log *evidence.Log) []*evidence.Exchange {
	return slices.DeleteFunc(slices.Clone(log.Exchanges), func(x *evidence.Exchange) bool { return x.Login })
}

// doubleAcceptance returns two concurrent requests of a run that have both succeeded, although no
// order of them could have, or nil. The second was answered last.
func (r *Reference) doubleAcceptance(log *evidence.Log) (first, second *evidence.Exchange) {
	if !r.acceptsOnce {
		return nil, nil
	}
	exchanges := withoutLogins(log)
	for _, first := range exchanges {
		for _, second := range exchanges {
			if first.Accepted() && second.Accepted() && second.Sent.Before(first.Answered) && first.Answered.Before(second.Answered) {
				return first, second
			}
		}
	}
	return nil, nil
}
