package explore

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/rules"
)

var lockLikeName = regexp.MustCompile(`(?i)(^|[^bc])lock|mutex|lease|leader|semaphore`)

// Scores of [lockScore].
const (
	possibleLock = 3
	likelyLock   = 5
)

// lockScore rates how much a claim of a program without markers looks like a lock.
func lockScore(c *evidence.Claim) (score int) {
	for _, trait := range []bool{c.Conditional, c.Surrendered(), lockLikeName.MatchString(c.Key)} {
		if trait {
			score += 2
		}
	}
	if c.TTL > 0 {
		score++
	}
	return score
}

// inferLock chooses the lock key of a program without markers, unless the user has.
func (e *explorer) inferLock(r *run, report *Report) error {
	if e.Program.Unmarked = true; len(e.Program.Lock) > 0 {
		return nil
	}
	var keys []string
	scores := map[string]int{}
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			if effect.Kind == evidence.Grant && !effect.Claim.Auxiliary && !e.Program.Data.Match(effect.Key) {
				family := evidence.Family(effect.Key)
				keys, scores[family] = addExample(keys, effect.Key), max(scores[family], lockScore(effect.Claim))
			}
		}
	}
	score := func(key string) int { return scores[evidence.Family(key)] }
	slices.SortStableFunc(keys, func(a, b string) int { return score(b) - score(a) })
	switch {
	case len(keys) == 0:
		return errors.New("the program set no key and logged no \"lock: acquired\" when it ran alone")
	case score(keys[0]) < possibleLock:
		return fmt.Errorf("none of the program's keys looks like a lock (%s); choose one with --lock PATTERN", strings.Join(keys, ", "))
	case len(keys) > 1 && score(keys[1]) == score(keys[0]):
		return fmt.Errorf("both %s and %s could be the lock; choose with --lock PATTERN, once or for each", keys[0], keys[1])
	}
	e.Program.Lock = evidence.Patterns{evidence.Family(keys[0])}
	for _, key := range keys[1:] {
		if score(key) >= likelyLock {
			report.addGap(Gap{What: "the key " + key, Reason: "it looks like a second lock; choose with --lock PATTERN, once or for each", Blocking: true})
		}
	}
	return nil
}

func addOnce[S ~[]string](list S, item string) S {
	if slices.Contains(list, item) {
		return list
	}
	return append(slices.Clip(list), item)
}

// classifyKeys sorts the keys of a solo run into lock, data and helpers.
func (e *explorer) classifyKeys(r *run, report *Report) {
	var services []string
	for _, h := range r.Holds {
		for _, c := range h.Claims {
			e.baseline.LockKeys = addOnce(e.baseline.LockKeys, evidence.Family(c.Key))
			e.lockServers = addOnce(e.lockServers, c.Request.Server)
			if h == r.Holds[0] {
				services = addOnce(services, c.Request.Service)
			}
		}
	}
	if slices.Sort(e.lockServers); len(services) > 1 {
		e.Program.Voters = services
	} else if group := groupOf(r.Holds[0]); group != nil {
		e.lockServers, e.consensus = group, true
	}

	e.baseline.Protected = protectedWrites(r)
	var data evidence.Patterns
	var outside []string
	forEachWrite(r, func(q *evidence.Request, write evidence.Effect) {
		if write.Data && r.Protects(q) {
			data, report.Lock.Data = addOnce(data, evidence.Family(write.Key)), addExample(report.Lock.Data, write.Key)
		}
	})
	forEachWrite(r, func(_ *evidence.Request, write evidence.Effect) {
		if data.Match(write.Key) || r.LockKeys.Match(write.Key) {
			return
		}
		if e.Program.Helpers = addOnce(e.Program.Helpers, evidence.Family(write.Key)); write.Data {
			outside = addExample(outside, write.Key)
		}
	})
	if len(outside) > 0 {
		report.addGap(Gap{What: "writes to " + strings.Join(outside, ", "),
			Reason: "the program makes them outside the lock; if the lock should protect them, name them with --data"})
	}
	if len(data) == 0 && len(e.Program.Data) > 0 {
		report.addGap(Gap{What: "data", Reason: "the program wrote nothing that matches --data " + strings.Join(e.Program.Data, ", "), Blocking: true})
	} else if len(data) == 0 {
		report.addGap(Gap{What: "data, and ignores-lost-lock", Reason: "the program writes to no simulated server while it holds the lock"})
	}
}

func forEachWrite(r *run, f func(*evidence.Request, evidence.Effect)) {
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			if effect.Kind == evidence.Write {
				f(q, effect)
			}
		}
	}
}

// protectedWrites returns the signatures of the writes that the lock is meant
// to protect: those that a solo run makes only under the lock, those to data
// that it has read under the lock, and those to declared data.
func protectedWrites(r *run) map[string]bool {
	protected, unprotected := map[string]bool{}, map[string]bool{}
	readUnderLock := map[string]bool{}
	// A lock that is released at once, with nothing written, was meant for what follows.
	first := r.Holds[0]
	empty := first.To.Happened() && first.To.At-first.From.At <= 10*hop &&
		!slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Hold != nil && q.WritesData() })
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			switch signature := rules.Signature(q); {
			case effect.Kind == evidence.Read && q.Hold != nil && !q.WritesData():
				readUnderLock[effect.Key] = true
			case !effect.Data:
			case q.Hold != nil || readUnderLock[effect.Key] || (effect.Declared || empty) && first.From.Before(q.Sent):
				protected[signature], protected[rules.Writer(q, effect)] = true, true
			default:
				unprotected[signature], unprotected[rules.Writer(q, effect)] = true, true
			}
		}
	}
	for signature := range unprotected {
		protected[signature] = false
	}
	return protected
}
