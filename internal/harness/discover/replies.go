package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// A semaphore lets one rival in, and so does a SET that lacks its NX. Unlike a gauge or a status, though, both would stop at
// another reply. So the solo run is repeated with the replies that would mean "taken" or "full".

// ignoresReplies reports whether a program goes on as usual, whatever it is told about a candidate's key before or during its work.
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

// admitsToWork reports whether a program writes or spends some time while it is in a key, and heeds what it is told about
// the key. No outcome would show that too many get in, or that a dead holder has kept its permit.
func (d *discovery) admitsToWork(c *candidate, rival *runner.Run) bool {
	questions, complete := c.questions(rival)
	if !complete || len(questions) == 0 || len(questions) > MaxProbes || c.isText() || c.isCountedAndReset() {
		return false
	}
	work, _ := workAfterGrant(c.scene, c.claim.Key)
	writes := slices.ContainsFunc(work, func(q *evidence.Request) bool { return q.Has(evidence.Write) && q.Sent.Before(c.claim.Ended) })
	return (writes || c.claim.Ended.At-c.claim.Request.Received.At > judge.Jitter) && !d.ignoresReplies(c, rival)
}

// isText reports whether a candidate's key is set to a string, and is no counter or collection.
func (c *candidate) isText() bool {
	return slices.ContainsFunc(c.changesBy(c.claim.Request), func(x evidence.Change) bool {
		return x.Kind == evidence.Value && x.Member == "" && !x.Increments
	})
}

// questions returns the commands from which a program could learn of a key's other users in time to omit its work.
// They are not complete if it has a source whose reply cannot be replaced.
func (c *candidate) questions(rival *runner.Run) (questions []evidence.Question, complete bool) {
	if !c.claim.Surrendered() {
		return nil, false
	}
	isShared := slices.ContainsFunc(rival.Requests, func(q *evidence.Request) bool { return runner.Touches(q, c.claim.Key) })
	isText, cleanup := c.isText(), c.cleanup()
	for _, q := range c.scene.Requests {
		readsBack := !isShared && c.claim.Request.Sent.Before(q.Sent) // It can find only what it has written itself.
		isKey := func(key string) bool { return evidence.Family(key) == c.family() && !(readsBack && key == c.claim.Key) }
		asked := slices.DeleteFunc(slices.Clone(q.Questions), func(x evidence.Question) bool { return !isKey(x.Key) })
		switch {
		case q.Service != c.claim.Request.Service || c.claim.EndedBy.Sent.Before(q.Sent):
		case isText && q.HasOn(isKey, evidence.Read): // Any word may mean "taken", and a look before the removal may be for the owner.
			return nil, false
		case !q.Sent.Before(cleanup.Sent):
		case len(q.Scans) > 0, len(asked) == 0 && q.HasOn(isKey, evidence.Read, evidence.Write, evidence.Grant):
			return nil, false
		default:
			questions = append(questions, asked...)
		}
	}
	return questions, !slices.ContainsFunc(questions, func(x evidence.Question) bool { return len(x.Refusals) == 0 })
}

// cleanup returns the request from which a program only reads and deletes until it has removed a candidate's key. Unless
// a write or a pause shows that its work comes before, that is the removal itself.
func (c *candidate) cleanup() *evidence.Request {
	stores := func(e evidence.Effect) bool { return e.Kind == evidence.Write && !e.Deletes && e.Key != c.claim.Key }
	first := c.claim.EndedBy
	for _, q := range slices.Backward(c.scene.Requests) {
		switch {
		case !q.Sent.Before(first.Sent) || q.Sent.Before(c.claim.Request.Sent):
		case q != c.claim.Request && slices.ContainsFunc(q.Effects, stores), first.Sent.At-q.Received.At > 5*runner.Hop:
			return first
		default:
			first = q
		}
	}
	return c.claim.EndedBy
}

// isRepeatedIn reports whether a run takes the steps of a candidate's solo run up to its cleanup, takes as long for
// them, and gives the same statuses. It may omit the key's expiry, which only a counter's first user sets.
func (c *candidate) isRepeatedIn(r *runner.Run) bool {
	statusesMatch := func(x, y *evidence.Exchange) bool { return x.Status == y.Status }
	if r.Err != nil || !slices.EqualFunc(r.Exchanges, c.scene.Exchanges, statusesMatch) {
		return false
	}
	rest, cleanup := r.Requests, c.cleanup()
	for _, q := range c.scene.Requests {
		switch repeats := len(rest) > 0 && rest[0].Signature() == q.Signature(); {
		case repeats && q == cleanup:
			return (rest[0].Sent.At - q.Sent.At).Abs() <= 5*runner.Hop
		case repeats:
			rest = rest[1:]
		case q.Has(evidence.Write) || !runner.HasEffectOn(q, c.claim.Key, evidence.Renew):
			return false
		}
	}
	return false
}
