package declared

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
)

const datedLock = "an update across midnight under a lock with the date in its name"

// CheckDatedLock is for a request that has been given its effects. It reports a holder that replaces what it has read, unless that
// has the date too, as a day's counter does.
func CheckDatedLock(u Use, now time.Time) {
	r := u.Request
	hasDate := func(text string) bool {
		return strings.Contains(text, now.UTC().Format(time.DateOnly)) || strings.Contains(text, now.UTC().Format("20060102"))
	}
	if r.Hold == nil || !r.Has(evidence.Write) || !hasDate(r.Hold.Lock) {
		return
	}
	for _, e := range r.Effects {
		reads := func(q *evidence.Request) bool {
			return q != r && q.Hold == r.Hold && q.HasOn(func(key string) bool { return key == e.Key }, evidence.Read)
		}
		replaces := e.Kind == evidence.Write && !e.Relative && !e.Conditional && !hasDate(e.Key) && !hasDate(e.Field)
		Names.CheckIf(replaces && slices.ContainsFunc(u.Client.Log().Requests, reads), u, datedLock)
	}
}
