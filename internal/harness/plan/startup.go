package plan

import (
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// addStartUp lets the first rival boot while c1 holds the lock, which no other run of a service does.
func (p *collector) addStartUp() {
	hold, rival := p.Solo.Holds[0], p.Contenders[0]
	if !p.SharesBoots() || len(p.Preparation.Shared) > 0 { // A preparation follows the boots.
		return
	}
	if !rival.Processes[0].Listened.Happened() { // A job boots in every run.
		return
	}
	// A start-up that clears stale locks may look for them at any time until it is ready.
	length := rival.Processes[0].Listened.At - p.Program.After - runner.SecondBoot + process.WarmUp
	acquiring := hold.From.At - p.Program.After - p.TriggerDelay - p.Solo.Case.Starts[0]
	earliest := p.Solo.Processes[0].Listened.At - p.Program.After + process.WarmUp + acquiring + runner.Hop
	boot := max(runner.SecondBoot, earliest)
	pause := fault.Pause("c1", fault.GC, min(length, p.Lease/2))
	c := p.Solo.Case.With(runner.FirstGrant.Do(pause))
	c.Boots = []time.Duration{0, boot}
	c.Starts = []time.Duration{boot - runner.Hop - acquiring - p.TriggerDelay, boot - p.TriggerDelay}
	c.Horizon = p.Program.After + boot + length + acquiring + 2*p.Tail
	p.experiments = append(p.experiments, Experiment{Class: experiment.ShortPause, Counts: (*runner.Run).DamagesData,
		run: func(w *tester) { w.Try(c) }})
}

// addFailedStartUp lets the lock's servers fail while c1 boots, and recover before its trigger. A program
// that finds no server at start-up may decide to do without the lock for good.
func (p *collector) addFailedStartUp() {
	ready := p.BeforeTrigger(p.Solo.Case, 0)
	atStartUp := func(q *evidence.Request) bool { return q.Sent.At < ready && slices.Contains(p.LockServers, q.Server) }
	i := slices.IndexFunc(p.Solo.Requests, atStartUp)
	if i < 0 || !p.allows(experiment.ErrorOutage) {
		return
	}
	c, hold, first := p.Solo.Case, p.Solo.Holds[0], p.Solo.Requests[i]
	for _, server := range p.LockServers {
		c = c.With(fault.Before("c1", "request", first.Number).Do(fault.ErrorReply(server, "c1", ready-first.Sent.At)))
	}
	c = p.WithRivals(c, hold.Lock, p.Solo.Lead(hold.Lock)+runner.ContentionOffset)
	p.experiments = append(p.experiments, Experiment{run: func(w *tester) { w.Try(c) }})
}
