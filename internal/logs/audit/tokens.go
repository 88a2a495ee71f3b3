package audit

import (
	"fmt"
	"slices"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// auditTokens looks for a token of 0 after a greater one. The verdicts take 0 as no token.
func (a *auditor) auditTokens() {
	if !slices.ContainsFunc(a.Operations, func(o oplog.Operation) bool { return o.ZeroToken }) {
		return
	}
	type sequence struct {
		lock, resource oplog.NameID
		ofWrites       bool
	}
	// sequenceOf returns the tokens among which that of operation i must not go back.
	sequenceOf := func(i int) (key sequence, ordered bool) {
		o, grant := &a.Operations[i], a.Links[i].Grant
		if o.Verb == oplog.Write && grant != oplog.None {
			return sequence{lock: a.Operations[grant].Lock, resource: o.Resource, ofWrites: true}, o.Outcome == oplog.Succeeded
		}
		return sequence{lock: o.Lock}, o.Verb == oplog.Acquire && a.OpensGrant(int32(i)) && o.IsMutex()
	}
	firstPositive := map[sequence]*oplog.Operation{}
	for i := range a.Operations {
		o := &a.Operations[i]
		if key, ordered := sequenceOf(i); ordered && o.Token > 0 && (firstPositive[key] == nil || o.To < firstPositive[key].To) {
			firstPositive[key] = o
		}
	}
	for i := range a.Operations {
		o := &a.Operations[i]
		key, ordered := sequenceOf(i)
		if earlier := firstPositive[key]; ordered && o.ZeroToken && earlier != nil && earlier.To < o.To {
			a.found.Add(anomaly.TokenZero, func() string {
				return fmt.Sprintf("%s has token 0 at %s, after %s had token %d at %s.",
					a.Names[o.Process], seconds(o.To), a.Names[earlier.Process], earlier.Token, seconds(earlier.To))
			})
		}
	}
}
