package plan

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// A pool with connections to spare gives a request the same one again, and a second one at once. Two callers therefore
// do not show a program that relies on either. So many as fill the pool have too many serial orders to be judged.

const (
	// poolCallers outnumbers the connections of the usual pools, which have 5 to 20.
	poolCallers = 24
	// poolPatience is shorter than a pool's timeouts, and longer than it takes to open a connection.
	poolPatience = 500 * time.Millisecond
	fullPool     = "a full connection pool"
)

// FullPool returns the experiment in which many callers come to one copy at once, if its requests need a connection to themselves.
func (t *Planner) FullPool() []Experiment {
	if len(t.Solo.Exchanges) == 0 || !t.allows(experiment.Contention) {
		return nil
	}
	alone := sqlStepsOf(t.Solo)
	holder, _ := alone.secondConnection(t.Solo)
	for _, s := range slices.Backward(alone) {
		mayShow := s.begun || s.hasSessionLock() || s == holder
		if x := t.Solo.ExchangeAt(s.Client, s.Sent); x != nil && !x.Login && mayShow && alone.keepsOpen(s, x) {
			return []Experiment{{run: func(w *tester) { w.fillPool(alone, x) }}}
		}
	}
	return nil
}

// sqlStep is a request with the state in which it leaves its connection.
type sqlStep struct {
	*evidence.Request
	// previous and next are its neighbours on that connection, or nil.
	previous, next *sqlStep
	// begun means that a BEGIN has opened the transaction. One that MySQL opens by itself may be left open without harm.
	begun bool
	locks []*evidence.Claim
}

// pins reports whether the connection has a transaction or a session lock.
func (s *sqlStep) pins() bool { return s.LeavesTransactionOpen || len(s.locks) > 0 }

func (s *sqlStep) hasSessionLock() bool { return !s.LeavesTransactionOpen && len(s.locks) > 0 }

func (s *sqlStep) begins() bool {
	return strings.HasPrefix(s.Shape, "begin") || strings.HasPrefix(s.Shape, "start transaction")
}

// mixUp says how the step shows that its connection has changed hands too early, or returns "".
func (s *sqlStep) mixUp() string {
	switch {
	case s.begins() && s.previous != nil && s.previous.begun:
		return "arrived on a connection whose transaction was still open"
	case s.StillHeld != nil:
		return "arrived on a connection that had acquired the lock more than once"
	case s.Misdirected != nil && !s.followsRefusal():
		return "arrived on another connection than the one with the lock"
	}
	return ""
}

// followsRefusal reports whether a futile release follows an attempt at its lock on the same connection. That does no harm.
func (s *sqlStep) followsRefusal() bool {
	for p := s.previous; p != nil && p.Shape != s.Shape; p = p.previous {
		if p.Shape == s.Misdirected.Request.Shape {
			return true
		}
	}
	return false
}

func (s *sqlStep) String() string {
	if len(s.Caller.Stack) == 0 {
		return s.Text
	}
	return s.Text + " at " + s.Caller.Stack[0].String()
}

type sqlSteps []*sqlStep

func sqlStepsOf(r *runner.Run) (steps sqlSteps) {
	last := map[evidence.Moment]*sqlStep{}
	for _, q := range r.Requests {
		if q.Server != database.PostgresName && q.Server != database.MySQLName {
			continue
		}
		s := &sqlStep{Request: q, previous: last[q.Connected]}
		if p := s.previous; p != nil {
			p.next, s.begun, s.locks = s, p.begun, slices.Clone(p.locks)
		}
		for _, e := range q.Effects {
			if e.Kind == evidence.Grant && e.Claim != nil && e.Claim.Traits.Expiry == evidence.SessionEnd {
				s.locks = append(s.locks, e.Claim)
			}
		}
		s.locks = slices.DeleteFunc(s.locks, func(c *evidence.Claim) bool { return c.EndedBy == q || c.Ended.Before(q.Executed) })
		s.begun = q.LeavesTransactionOpen && (s.begun || s.begins())
		last[q.Connected], steps = s, append(steps, s)
	}
	return steps
}

// keepsOpen reports whether the connection of a step outlasts an HTTP request.
func (all sqlSteps) keepsOpen(s *sqlStep, x *evidence.Exchange) bool {
	return x.Answered.Happened() && !slices.ContainsFunc(all, func(end *sqlStep) bool {
		return end.Farewell && end.Connected == s.Connected && end.Sent.At < x.Answered.At+poolPatience
	})
}

// secondConnection returns the first step of an HTTP request that is sent while another has left its own connection pinned.
func (all sqlSteps) secondConnection(solo *runner.Run) (holder, second *sqlStep) {
	for i, holder := range all {
		x := solo.ExchangeAt(holder.Client, holder.Sent)
		if x == nil || !holder.pins() || holder.next == nil {
			continue
		}
		for _, s := range all[i+1:] {
			if s == holder.next {
				break
			}
			if s.Server == holder.Server && x.Spans(s.Request) && len(s.Effects)+len(s.Scans) > 0 {
				return holder, s
			}
		}
	}
	return nil, nil
}

// starves reports whether a connection stays pinned after a step like holder for some time in which nobody gets to one like second.
func (all sqlSteps) starves(holder, second *sqlStep, patience, end time.Duration) bool {
	return slices.ContainsFunc(all, func(s *sqlStep) bool {
		until := end
		if s.next != nil {
			until = s.next.Sent.At
		}
		isUnderWay := func(q *sqlStep) bool {
			return q.Shape == second.Shape && q.Sent.At < until && (!q.Received.Happened() || q.Received.At > until-patience)
		}
		return s.Shape == holder.Shape && s.pins() && s.Executed.Happened() && s.Executed.At < until-patience &&
			!slices.ContainsFunc(all, isUnderWay)
	})
}

// poolCase lets all callers send the requests of the solo run up to the last one, each request at the same time.
// It also returns how long the slowest takes alone.
func (w *tester) poolCase(last *evidence.Exchange) (c runner.Case, longest time.Duration) {
	c = w.Solo.Case
	c.Turns, c.Extra = nil, true
	var delay time.Duration
	if preludes := w.Solo.Preludes; len(preludes) > 0 { // The callers send those one after another.
		delay = poolCallers * max(process.WarmUp/2, preludes[len(preludes)-1].Answered.At-preludes[0].Sent.At)
	}
	for _, x := range w.Solo.Exchanges[:slices.Index(w.Solo.Exchanges, last)+1] {
		for visitor := range poolCallers {
			c.Turns = append(c.Turns, runner.Turn{Turn: process.Turn{Visitor: visitor, Position: x.Position, Delay: delay}})
		}
		longest = max(longest, x.Answered.At-x.Sent.At)
		delay += 3*longest + 2*poolPatience
	}
	c.Horizon = w.Solo.Exchanges[0].Sent.At + delay
	return c, longest
}

// shareOneConnection reports whether all steps like some one come on its connection.
func (all sqlSteps) shareOneConnection(s *sqlStep) bool {
	return !slices.ContainsFunc(all, func(other *sqlStep) bool { return other.Shape == s.Shape && other.Connected != s.Connected })
}

// firstMixUp leaves out the statements that look mixed up even alone.
func (all sqlSteps) firstMixUp(alone sqlSteps) *sqlStep {
	for _, s := range all {
		isUsual := func(own *sqlStep) bool { return own.Shape == s.Shape && own.mixUp() != "" }
		if s.mixUp() != "" && !slices.ContainsFunc(alone, isUsual) {
			return s
		}
	}
	return nil
}

// observeCrowd runs a case only up to the first answer if that is enough, since it is costly to serve a queue for one row.
// A pool serves its waiters in order, so by then it has given away a connection that was returned after a BEGIN.
func (w *tester) observeCrowd(c runner.Case, alone sqlSteps, last *evidence.Exchange) *runner.Run {
	const connecting = 10 * runner.Hop
	bound := min(w.EventLimit(), runner.MaxEvents/10)
	if _, second := alone.secondConnection(w.Solo); second != nil || slices.ContainsFunc(alone, (*sqlStep).hasSessionLock) {
		return w.Observe(c, bound)
	}
	brief := c
	brief.Horizon = w.Solo.Exchanges[0].Sent.At + c.Turns[len(c.Turns)-1].Delay + connecting + 2*(last.Answered.At-last.Sent.At)
	r := w.Observe(brief, bound)
	isServed := func(x *evidence.Exchange) bool { return x.Position == last.Position && x.Status == last.Status }
	if !r.IsWhole() || sqlStepsOf(r).firstMixUp(alone) != nil ||
		slices.ContainsFunc(r.Exchanges, isServed) && admitsAll(r, last) {
		return r
	}
	return w.Observe(c, bound)
}

// admitsAll reports whether each caller has come to a request, and is logged in.
func admitsAll(r *runner.Run, last *evidence.Exchange) bool {
	return poolCallers <= len(slices.DeleteFunc(slices.Clone(r.Exchanges), func(x *evidence.Exchange) bool {
		return x.Position != last.Position || x.Retry || x.Status == http.StatusUnauthorized
	}))
}

func (w *tester) fillPool(alone sqlSteps, last *evidence.Exchange) {
	c, longest := w.poolCase(last)
	r := w.observeCrowd(c, alone, last)
	crowd, contention := sqlStepsOf(r), []string{experiment.Contention.Test.ID}
	if s := crowd.firstMixUp(alone); s != nil && !r.IsDistorted() {
		if !s.begins() && crowd.shareOneConnection(s) { // Two callers do so too, and their outcome is judged.
			w.report.AddGap(runner.Gap{What: "mutual exclusion within one copy", Output: []string{s.String()}, Faults: contention,
				Reason:     "all its requests use one connection, on which a session lock is granted again; give each request its own",
				Assumption: "the requests of one copy may share the lock"})
			return
		}
		what, extent := "session locks", "from the acquire to the release"
		if s.begins() {
			what, extent = "transactions", "for the whole transaction, and end that on every path"
		}
		w.report.AddGap(runner.Gap{What: "the harm of " + fullPool, Blocking: true, Faults: contention,
			Reason: fmt.Sprintf("the %s of different requests share a connection when the pool is full. With %d callers at once, %s %s. "+
				"Take one connection out of the pool %s", what, poolCallers, s, s.mixUp(), extent)})
		return
	}
	switch holder, second := alone.secondConnection(w.Solo); {
	case !r.IsWhole():
		w.report.AddGap(runner.Gap{What: fullPool, Reason: fmt.Sprintf("with %d callers at once, %s", poolCallers, r.WhyUntested())})
	case second != nil && slices.ContainsFunc(r.Exchanges, (*evidence.Exchange).Failed) &&
		crowd.starves(holder, second, longest+poolPatience, c.Horizon):
		w.report.AddGap(runner.Gap{What: "requests that starve in " + fullPool, Faults: contention,
			Assumption: "the pool has a connection to spare",
			Reason: fmt.Sprintf("with %d callers at once, they held their connections while they waited for a second one, for %s. "+
				"Send that on the connection that the request already has", poolCallers, second)})
	case !admitsAll(r, last):
		w.report.AddGap(runner.Gap{What: fullPool,
			Reason: fmt.Sprintf("not all of %d callers got past their login or their earlier requests", poolCallers)})
	}
}
