package rules

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/outcome"
)

var worksWithoutLock = Rule{
	Name:    "works-without-lock",
	Level:   Error,
	Summary: "the program works without holding the lock",
	Doc: `The program logs a successful acquire that no majority of servers granted. Or it makes a protected write without
the lock, and the outcome is that of no serial order. Reading back one's own key after a lost reply is a valid acquire.

While another client has the lock, some such writes are errors whatever the outcome: those that rely on a minority of the votes,
go to an HTTP host or the keys of --data, or have a value that serial runs cannot compare. The others are warnings.

A write after the release is a warning if nothing was sent under the lock, or if it replaces what was read there.`,
	Causes:  []string{"an error taken as success", "retries that run out", "work after the release", "an operation that skips the lock"},
	Fix:     "treat an error, a timeout and a refusal alike as \"not acquired\", and finish all writes before the release.",
	explain: naming(explainUngranted).or(naming(explainUnlockedWrite)).or(naming(explainUnlockedRace)).or(naming(explainUnlockedUpdate)),
	risks:   judge.Damage,
	lint:    lintLateWrite,
}

// lintLateWrite finds the first write of a solo run that comes after a release, and seems to belong before it.
func lintLateWrite(run *judge.Run) []Violation {
	isRival := func(x *evidence.Exchange) bool { return x.Visitor > 0 }
	if len(run.Processes) != 1 || !run.Faultless() || slices.ContainsFunc(run.Exchanges, isRival) {
		return nil
	}
	for _, w := range run.Spec.Writes(run.Log) {
		if w.Request.Hold != nil || run.Spec.IsUnasked(w.Request) {
			continue
		}
		if why := whyItNeedsLock(run, w); why != "" {
			v := explainUnlockedWrite(run, judge.UnlockedWrite{Request: w.Request})
			v.Level, v.Until = Warning, w.Request.Executed
			v.Detail = fmt.Sprintf("%s writes %s after the release, %s.", w.Request.Client, w.Key, why)
			return []Violation{*v}
		}
	}
	return nil
}

// whyItNeedsLock says as a clause why a write without a lock may be meant to have one, or is "".
func whyItNeedsLock(run *judge.Run, w outcome.Write) string {
	released := func(h *evidence.Hold) bool { return h.Granted && h.To.Before(w.Request.Sent) }
	works := func(q *evidence.Request) bool { return q.Hold != nil && len(q.Effects) > 0 && !run.IsLockRequest(q) }
	if !slices.ContainsFunc(run.Holds, released) {
		return ""
	}
	if !slices.ContainsFunc(run.Requests, works) {
		return "and sends nothing while it has the lock"
	}
	var uses []*evidence.Request
	for _, q := range run.Requests {
		if q.Sent.Before(w.Request.Sent) && slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Key == w.Key }) {
			uses = append(uses, q)
		}
	}
	replaces := !w.Relative && !w.Conditional && !w.Deletes && !w.Appends
	if replaces && len(uses) > 0 && !uses[0].Has(evidence.Write) && uses[len(uses)-1].Hold != nil {
		return "and has last seen it under the lock"
	}
	return ""
}

func explainUngranted(run *judge.Run, u judge.Ungranted) *Violation {
	h, reason, fix := u.Hold, "no server has granted it", ""
	if len(h.Claims) > 0 {
		reason, fix = "only a minority of the servers has granted it", fixQuorum
	}
	v := atAcquire(run, h, fmt.Sprintf("%s reports that it has acquired %s, but %s.", h.Client, h.Lock, reason))
	v.Fix = fix
	return v
}

func explainUnlockedRace(run *judge.Run, n judge.NotSerializable) *Violation {
	if n.Conflict == nil || n.Doubt != 0 || n.Torn || n.Failed != nil ||
		diagnose(run, n.Conflict, names(n.Comparison)).flaw != unlockedWrite {
		return nil
	}
	return explainRace(run, n, "")
}

func explainUnlockedUpdate(run *judge.Run, u judge.LostUpdate) *Violation {
	if x := run.Trace().ConflictOf(u.LostUpdate); x != nil && u.Protected {
		if d := diagnose(run, x, (*outcome.Operation).Client); d.flaw == unlockedWrite {
			return &d.Violation
		}
	}
	return nil
}

// explainUnlockedWrite looks for the cause in the writer's last requests for the lock.
func explainUnlockedWrite(run *judge.Run, u judge.UnlockedWrite) *Violation {
	write := u.Request
	v := &Violation{Request: write, Detail: fmt.Sprintf("%s writes while it holds no lock.", write.Client)}
	var votes []*evidence.Request
	for _, q := range run.Requests {
		if q.Client != write.Client || !q.Sent.Before(write.Sent) || !run.IsLockRequest(q) {
			continue
		}
		v.Related = q
		if slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Grant && e.Claim.LiveAt(write.Sent) }) {
			votes = append(votes, q)
		}
	}
	switch last, semaphore := v.Related, run.SemaphoreOf(write); {
	case last == nil:
	case sharesTransaction(run, write):
		v.Relation, v.Fix = "the last request for the lock", "take a connection from a pool for each transaction."
		v.Detail += " Two requests share one connection, so they pass each other's locks, and the first commit ends the transaction of both."
	case len(votes) > 0 && 2*len(votes) <= run.Voters:
		v.Request, v.Related, v.Relation, v.Fix = votes[0], write, "the write", fixQuorum
		v.Detail = fmt.Sprintf("%s goes on as the holder with the votes of %d of %d servers, which is no majority.", write.Client, len(votes), run.Voters)
	case last.Has(evidence.Remove) && last.Resends != nil && last.Resends.Has(evidence.Remove):
		v.Relation, v.Fix = "the release", "give each nested acquire its own token, so that a repeat of its release has no effect."
		v.Detail += " The reply to an inner release was lost, and the retry has released the outer hold too."
	case commitsImplicitly(last):
		v.Relation, v.Fix = "the implicit commit", "move that statement out of the transaction."
		v.Detail += " A statement that is no COMMIT has ended its transaction, and with it the lock."
	case last.Has(evidence.Remove) && semaphore == nil:
		v.Relation, v.Fix = "the release", fixLateWrite
		v.Detail += " It has already released it."
	case last.KeepsVersion:
		v.Relation, v.Fix = "the acquire", "store something new with each acquire, such as the time."
		v.Detail += " Its acquire has stored what was there already. That keeps the version, so a rival's takeover succeeds too."
	case last.Failed || !last.Received.Happened():
		v.Relation, v.Detail = "the failed request for the lock", v.Detail+" Its last request for the lock failed."
	case semaphore != nil && semaphore.CanFillUp():
		v.Relation = "the count"
		v.Detail = fmt.Sprintf("%s goes on as a holder of %s while all its %d permits are held.", write.Client, semaphore.Lock, semaphore.Permits)
		explainExtraHolder(run, v, write.Sent)
	case readsBackAfterTie(run, last):
		v.Relation, v.Fix = "the look at the owner", "use a random token for each acquire; two clients can read the same time."
		v.Detail += " It lost an acquire within a millisecond of the holder's, looked at the owner, and went on as if that were itself."
	case last.ToConsensusGroup() && waitBefore(run, write) > run.Lease/2:
		v.Relation = "the last request for the lock"
		v.Fix = "check again after each wait. It also ends with a timeout, or when a waiter ahead leaves the queue."
	default:
		v.Relation = "the last request for the lock"
	}
	return v
}

const (
	fixQuorum    = "require a quorum of more than half of the servers: N/2 + 1."
	fixLateWrite = "finish all writes before the release."
)

// readsBackAfterTie reports whether a request reads a lock that its sender has just asked for at the same time as the holder.
func readsBackAfterTie(run *judge.Run, look *evidence.Request) bool {
	return slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool {
		if h.Client == look.Client || len(h.Claims) == 0 || !h.Concerns(look) || !h.LiveAt(look.Executed) {
			return false
		}
		won := h.Claims[0].Request
		return look.Shape != won.Shape && slices.ContainsFunc(run.Requests, func(lost *evidence.Request) bool {
			isTie := lost.Signature() == won.Signature() && (lost.Sent.At-won.Sent.At).Abs() < time.Millisecond
			return isTie && lost.Client == look.Client && lost.Number == look.Number-1
		})
	})
}

// sharesTransaction reports whether the connection of a write has got one line's request for a lock twice in a transaction,
// while its process was serving two callers.
func sharesTransaction(run *judge.Run, write *evidence.Request) bool {
	asked := map[string]bool{}
	for _, q := range run.Requests {
		switch {
		case q.Client != write.Client || q.Connected != write.Connected || !q.Sent.Before(write.Sent):
		case !q.LeavesTransactionOpen:
			clear(asked)
		case run.IsLockRequest(q):
			open := slices.DeleteFunc(slices.Clone(run.Exchanges), func(x *evidence.Exchange) bool { return !x.Spans(q) })
			if asked[q.Signature()+q.Text] && len(open) > 1 {
				return true
			}
			asked[q.Signature()+q.Text] = true
		}
	}
	return false
}

// endOfTransaction matches the requests that are sent to end one.
var endOfTransaction = regexp.MustCompile(`(?i)\b(commit|rollback|abort|end)`)

// commitsImplicitly reports whether a statement frees the row lock of an earlier one as a side effect, as LOCK TABLES does in MySQL.
func commitsImplicitly(q *evidence.Request) bool {
	isRow := func(key string) bool { return strings.HasPrefix(key, evidence.RowLock) }
	isStatement := !q.Failed && !q.Farewell && !endOfTransaction.MatchString(q.Shape)
	return isStatement && q.HasOn(isRow, evidence.Remove) && !q.Has(evidence.Grant)
}
