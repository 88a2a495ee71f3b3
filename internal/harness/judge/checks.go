package judge

import (
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// This file is about the user's own statements of what is right.

// BrokenInvariant is a check of the user's that has failed after the run.
type BrokenInvariant struct{ evidence.Invariant }

// FailedCheck is a check program of the user's that has exited with an error after the run.
type FailedCheck struct {
	Process *evidence.Process
	// LastWrite is the last write to something that it has read, or nil.
	LastWrite *evidence.Request
}

// Verdict implements [Fact].
func (BrokenInvariant) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (FailedCheck) Verdict() Verdict { return Damage }

func (c *assessment) judgeChecks() {
	// What the user requires fails the test even if it is a limit of the design, unless a server has lost the data.
	byDesign := func(h Harm) bool { return h.Blame == Limit && (is[Overlap](h) || h.damagesData()) }
	add := func(fact Fact, lost bool, at evidence.Moment) {
		harm := Harm{Fact: fact, Blame: Bug, At: at, Required: !lost}
		if lost || c.harms.has(byDesign) && !c.harms.hasBug(anyHarm) {
			harm.Blame = Limit
		}
		c.harms = append(c.harms, harm)
	}
	for _, invariant := range c.BrokenInvariants {
		add(BrokenInvariant{invariant}, c.losesCommits(), invariant.Moment)
	}
	for _, p := range c.Checks {
		if p.Exit.Code != 0 && c.WhyUnchecked(p) == "" {
			add(FailedCheck{p, c.lastCheckedWrite()}, c.losesCheckedData() || c.losesCommits(), p.Ended)
		}
	}
}

// WhyUnchecked says why the exit of a check program tells nothing about the data, or is "".
func (run *Run) WhyUnchecked(check *evidence.Process) string {
	switch {
	case !check.Ended.Happened():
		return "it does not exit"
	case !slices.ContainsFunc(run.CheckRequests, func(q *evidence.Request) bool { return len(q.Effects) > 0 }):
		return "it reads nothing from the servers"
	case check.Exit.Code != 0 && slices.ContainsFunc(run.CheckRequests, run.failsCheck):
		return "a server does not answer it"
	}
	return ""
}

// failsCheck reports whether a check has missed the answer to a request. A driver does not wait for that to its goodbye.
func (run *Run) failsCheck(q *evidence.Request) bool {
	readsThere := func(other *evidence.Request) bool { return other.Server == q.Server && len(other.Effects) > 0 }
	return q.Abandoned.Happened() && !(q.Abandoned.At == q.Sent.At && slices.ContainsFunc(run.CheckRequests, readsThere))
}

// OutlivesConnection reports whether a request takes effect after a reset has reached only its sender.
func (run *Run) OutlivesConnection(q *evidence.Request) bool {
	return !run.onlyFaults(func(e history.Event, a fault.Action) bool {
		resetsSender := a.Mode == fault.ClientEnd && a.Target == q.Client && a.Peer == q.Server
		return !resetsSender || e.At <= q.Sent.At || q.Executed.At < e.At
	})
}

// losesCheckedData reports whether a fault may have destroyed what the checks have read, whatever the program does.
func (run *Run) losesCheckedData() bool {
	isVolatile := func(server string) bool { return !slices.Contains(run.Durable, server) }
	destroys := func(a fault.Action) bool { return DestroysData(a) && isVolatile(a.Target) }
	return run.HasFault(destroys) && slices.ContainsFunc(run.CheckRequests, func(q *evidence.Request) bool { return isVolatile(q.Server) })
}

// DestroysData reports whether a server that keeps its data in memory can lose some to a fault.
func DestroysData(a fault.Action) bool {
	return a.Kind.CrashesServer() || a.Kind == fault.KindTakeover || a.Kind == fault.KindFill
}

// lastCheckedWrite returns the last write of a copy to a key or a table that a check has read, or nil.
func (run *Run) lastCheckedWrite() *evidence.Request {
	read := map[string]bool{}
	for _, q := range run.CheckRequests {
		for _, e := range q.Effects {
			read[e.Key] = true
		}
	}
	for _, w := range slices.Backward(run.writes(run.Log)) {
		if table, _, _ := strings.Cut(w.Key, "/"); read[w.Key] || read[table] {
			return w.Request
		}
	}
	return nil
}
