package search

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/trial"
)

// Untested counts the runs that prove nothing for one reason.
type Untested struct {
	// Reason is a clause such as "the fault was not injected".
	Reason string `json:"reason"`
	// Runs is the number of such runs.
	Runs int `json:"runs"`
}

// Coverage accounts for every run that was meant to test a fault.
type Coverage struct {
	// Tested is the number of runs that found a violation, or that finished with the fault
	// injected and a second client contending.
	Tested int `json:"tested"`
	// Untested lists all other runs, sorted by reason.
	Untested []Untested `json:"untested,omitempty"`
}

const (
	reasonMissed      = "the fault was not injected"
	reasonNoContender = "no second client contended"
	reasonNoHolder    = "no client acquired the lock"
	reasonNoPoint     = "the workload has no point at which to inject the fault"
	reasonUnfinished  = "the run hit the event limit"
	reasonOverBudget  = "the search used up its event budget"
	reasonTooLong     = "its runs have too many events at these durations"
	reasonHorizon     = "the run ends before a fault can outlast the TTL; set a horizon of five TTLs"
	reasonFailed      = "the run failed: " // The error follows.
)

// maxUnfinished is the number of runs that may hit the event limit before a search gives up.
// Each of them costs as much as thousands of ordinary runs.
const maxUnfinished = 5

// Inconclusive returns why the absence of a violation proves nothing, or "" if it does. A run that
// failed or did not finish may hide a violation, so one is enough. A run that missed its fault or
// its contender hides nothing, and matters only if no other run took its place.
func (c Coverage) Inconclusive() string {
	for _, u := range c.Untested {
		if u.Reason == reasonUnfinished || u.Reason == reasonOverBudget || strings.HasPrefix(u.Reason, reasonFailed) {
			return u.Reason
		}
	}
	switch {
	case c.Tested > 0:
		return ""
	case len(c.Untested) == 0:
		return reasonNoPoint
	}
	return slices.MaxFunc(c.Untested, func(a, b Untested) int { return a.Runs - b.Runs }).Reason
}

// Gaps describes the untested runs, as in "2 runs (the fault was not injected)". It is empty if
// there are none.
func (c Coverage) Gaps() string {
	var parts []string
	for _, u := range c.Untested {
		noun := "runs"
		if u.Runs == 1 {
			noun = "run"
		}
		parts = append(parts, fmt.Sprintf("%d %s (%s)", u.Runs, noun, u.Reason))
	}
	return strings.Join(parts, ", ")
}

// count records runs that were not tested for a reason, or were tested if the reason is empty.
func (c *Coverage) count(reason string, runs int) {
	core := c.core()
	core.Count(reason, runs)
	c.set(core)
}

func (c *Coverage) merge(other Coverage) {
	core := c.core()
	core.Merge(other.core())
	c.set(core)
}

// core returns the coverage in the form that both planners share.
func (c Coverage) core() experiment.Coverage {
	core := experiment.Coverage{Tested: c.Tested}
	for _, u := range c.Untested {
		core.Untested = append(core.Untested, experiment.Untested(u))
	}
	return core
}

func (c *Coverage) set(core experiment.Coverage) {
	*c = Coverage{Tested: core.Tested}
	for _, u := range core.Untested {
		c.Untested = append(c.Untested, Untested(u))
	}
}

// exhausted reports whether the search must stop, because too many runs have hit the event limit
// or the event budget is used up.
func (c Coverage) exhausted() bool {
	return slices.ContainsFunc(c.Untested, func(u Untested) bool {
		return u.Reason == reasonUnfinished && u.Runs >= maxUnfinished || u.Reason == reasonOverBudget
	})
}

// failure turns the error of a run into a reason. It drops the stack trace that follows a panic.
func failure(err error) string {
	if errors.Is(err, errTooManyEvents) {
		return reasonTooLong
	}
	line, _, _ := strings.Cut(err.Error(), "\n")
	return reasonFailed + line
}

var reasons = map[experiment.Flaw]string{
	experiment.Unfinished: reasonUnfinished, experiment.FaultMissed: reasonMissed, experiment.NoContender: reasonNoContender,
}

// whyUntested returns why a run without a violation proves nothing, or "" if it is a valid test.
func whyUntested(r *trial.Result) string {
	contended, unserved := contention(r.History)
	run := experiment.Run{Unfinished: r.History.Stopped == history.Bound, Missed: len(r.Missed) > 0, Contended: contended}
	if run.Flaw() == experiment.NoFlaw && unserved {
		return reasonNoHolder
	}
	return reasons[run.Flaw()]
}

// contention reports whether two clients competed in h, and whether a lock was requested but never held.
func contention(h *history.History) (contended, unserved bool) {
	var first string
	var requested, held bool
	for i := range h.Events {
		var client string
		switch e := &h.Events[i]; {
		case e.Kind == history.Believe:
			held = true
		case e.Kind == history.Call && e.Verb == history.Acquire:
			client, requested = e.Who, true
		case e.Kind == history.Write || e.Kind == history.Effect: // A workload may have no lock.
			client = e.Peer
		}
		if first == "" {
			first = client
		}
		contended = contended || client != "" && client != first
		if contended && held {
			break
		}
	}
	return contended, requested && !held
}
