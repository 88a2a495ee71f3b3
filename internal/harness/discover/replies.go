package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A semaphore lets one rival in, and so does a SET that lacks its NX. Unlike a gauge or a status, though, both would stop at
// another reply. So the solo run is repeated with the replies that would mean "taken" or "full".

// ignoresReplies reports whether a program goes on as usual, whatever it is told about a candidate's key before it removes that.
func (d *discovery) ignoresReplies(c *candidate, rival *runner.Run) bool {
	questions, complete := c.questions(rival)
	if !complete || len(questions) > MaxProbes {
		return false
	}
	for _, q := range questions {
		for _, reply := range q.Refusals {
			target := d.Target
			target.Program = target.Program.Answered(q.Request, reply)
			if !c.isRepeatedIn(d.Simulate(&target, c.scene.Case, runner.MaxEvents/10)) {
				return false
			}
		}
	}
	return len(questions) > 0
}

// questions returns the commands from which a program could learn of a key's other users before it removes the key.
// They are not complete if it has a source whose reply cannot be replaced.
func (c *candidate) questions(rival *runner.Run) (questions []evidence.Question, complete bool) {
	isShared := slices.ContainsFunc(rival.Requests, func(q *evidence.Request) bool { return runner.Touches(q, c.claim.Key) })
	if !c.claim.Surrendered() || isShared && runner.HasEffectOn(c.claim.EndedBy, c.claim.Key, evidence.Read) {
		return nil, false
	}
	isText := slices.ContainsFunc(c.changesBy(c.claim.Request), func(x evidence.Change) bool {
		return x.Kind == evidence.Value && x.Member == "" && !x.Increments
	})
	for _, q := range c.scene.Requests {
		if q.Service != c.claim.Request.Service || !q.Sent.Before(c.claim.EndedBy.Sent) {
			continue
		}
		readsBack := !isShared && c.claim.Request.Sent.Before(q.Sent) // It can find only what it has written itself.
		isKey := func(key string) bool { return evidence.Family(key) == c.family() && !(readsBack && key == c.claim.Key) }
		asked := slices.DeleteFunc(slices.Clone(q.Questions), func(x evidence.Question) bool { return !isKey(x.Key) })
		comparesText := isText && q.HasOn(isKey, evidence.Read) // Any word may be the one that means "taken".
		if comparesText || len(q.Scans) > 0 || len(asked) == 0 && q.HasOn(isKey, evidence.Read, evidence.Write, evidence.Grant) {
			return nil, false
		}
		questions = append(questions, asked...)
	}
	return questions, !slices.ContainsFunc(questions, func(x evidence.Question) bool { return len(x.Refusals) == 0 })
}

// isRepeatedIn reports whether a run takes the steps of a candidate's solo run until the key is removed, takes as long for
// them, and gives the same statuses. It may omit the key's expiry, which only a counter's first user sets.
func (c *candidate) isRepeatedIn(r *runner.Run) bool {
	statusesMatch := func(x, y *evidence.Exchange) bool { return x.Status == y.Status }
	if r.Err != nil || !slices.EqualFunc(r.Exchanges, c.scene.Exchanges, statusesMatch) {
		return false
	}
	rest := r.Requests
	for _, q := range c.scene.Requests {
		switch repeats := len(rest) > 0 && rest[0].Signature() == q.Signature(); {
		case repeats && q == c.claim.EndedBy:
			return (rest[0].Sent.At - q.Sent.At).Abs() <= 5*runner.Hop
		case repeats:
			rest = rest[1:]
		case q.Has(evidence.Write) || !runner.HasEffectOn(q, c.claim.Key, evidence.Renew):
			return false
		}
	}
	return false
}
