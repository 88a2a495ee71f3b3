package discover

import (
	"slices"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// Two programs that have nothing to do with each other pass every race. That usually means a wrong ID, or a row that is not due.

// describeUnraced rules out a pass if some program has nothing at stake with any other.
func (d *discovery) describeUnraced(roles []*role) {
	d.describeSubscribers(roles)
	for _, t := range d.LeadUps() {
		d.report.AddGap(leadUpGap(t, "beside a --rival it is not repeated"))
	}
	raced := map[string]bool{}
	for _, p := range append([]*Profile{d.Profile}, d.found.Fed...) {
		for _, first := range p.Operations {
			for _, second := range p.Operations {
				if first.Program != second.Program && !(raced[first.Program] && raced[second.Program]) && d.affects(p, first, second) {
					raced[first.Program], raced[second.Program] = true, true
				}
			}
		}
	}
	programs := d.Programs()
	if len(raced) == 0 { // The gaps of the rivals say it all.
		programs = d.Others
	}
	for _, p := range programs {
		if !raced[p.Title] {
			d.report.AddGap(unracedGap(rolesTitled(p.Title, roles)))
		}
	}
}

// LeadUps returns the requests of the prelude that create something for the operations.
func (s *Profile) LeadUps() (all []httpfile.Template) {
	for position := range s.Program.Prelude {
		if t := s.Template(position); t.Used && !t.Login && !t.IsSafe() {
			all = append(all, t)
		}
	}
	return all
}

func leadUpGap(t httpfile.Template, reason string) runner.Gap {
	return runner.Gap{What: "races and faults in " + t.Title(), Faults: evidence.Races, Assumption: "the preparing requests have no race",
		Reason: "each caller sends it before the operations, and " + reason + "; test it in a file without the requests that use its response"}
}

const raceWith = "a race with "

// noteContention takes that back for two programs that contend on aged data.
func (d *discovery) noteContention(first, second Operation) {
	if first.Program != second.Program {
		d.report.Gaps = slices.DeleteFunc(d.report.Gaps, func(g runner.Gap) bool {
			return g.What == raceWith+first.Program || g.What == raceWith+second.Program
		})
	}
}

// describeSubscribers rules out a pass if a program gets some work only if it is running already.
// Its roles begin after their producers, so none of them has that work.
func (d *discovery) describeSubscribers(roles []*role) {
	for _, first := range d.Operations {
		own := rolesTitled(first.Program, roles)
		isUnknown := func(q *evidence.Request) bool {
			return q.Client == runner.ClientName(0) && q.WritesData() && first.Alone.FirstLike(q) == nil &&
				!slices.ContainsFunc(own, func(r *role) bool { return r.Solo.FirstLike(q) != nil })
		}
		reactsTo := func(second Operation) bool {
			if second.Program == first.Program {
				return false
			}
			r := d.inSeries(d.Profile, first.StepsOn(0), second.StepsOn(1))
			return r.IsWhole() && slices.ContainsFunc(r.Requests, isUnknown)
		}
		if len(first.Positions) == 0 && slices.ContainsFunc(d.Operations, reactsTo) {
			d.report.AddGap(runner.Gap{What: "the messages for " + first.Program, Blocking: true,
				Reason: "it gets none that were sent before its start; create its queue or consumer group with --setup. Pub/sub cannot be raced"})
		}
	}
}

func (d *discovery) inSeries(p *Profile, first, second []runner.Step) *runner.Run {
	return p.Series.Run(d.Runner, p.Series.Case(slices.Concat(first, second), p.Series.Slot))
}

// affects reports whether two operations contend for something, or the second does other work after the first than alone.
func (d *discovery) affects(p *Profile, first, second Operation) bool {
	spec := &d.Baseline.Spec
	if r := d.inSeries(p, first.StepsOn(0), second.StepsOn(1)); r.IsWhole() && spec.Trace(r.Log).ProgramsContend() {
		return true
	}
	r, client := d.inSeries(p, first.StepsOn(1), second.StepsOn(0)), runner.ClientName(0) // It is the same caller as when it is alone.
	return r.IsWhole() && !slices.Equal(spec.Trace(r.Log).WorkOf(client), spec.Trace(second.Alone.Log).WorkOf(client))
}

// unracedGap explains why the program of some roles has not been raced.
func unracedGap(roles []*role) runner.Gap {
	last := roles[len(roles)-1]
	gap := runner.Gap{What: raceWith + last.program.Title, Blocking: true, Output: last.Solo.Processes[0].Output,
		Reason: "it writes no data, alone or after the other programs; give it something that is due, with the schema or --setup"}
	if slices.ContainsFunc(roles, func(r *role) bool { return slices.ContainsFunc(r.Solo.Requests, (*evidence.Request).WritesData) }) {
		gap.Reason = "it writes nothing that another program uses, and their order changes nothing; let them work on the same record"
	}
	return gap
}

// describeSkippedChecks reports the races in which the user's own checks do not run.
func (d *discovery) describeSkippedChecks() {
	hasInvariants := slices.ContainsFunc(d.Databases(), func(db database.Resource) bool { return len(db.Setup().Invariants) > 0 })
	if len(d.found.Fed) > 0 && (len(d.Checks) > 0 || hasInvariants) {
		d.report.AddGap(runner.Gap{What: "--check and --invariant where a job meets the next request",
			Reason: "an extra request has made that job, and they might count it"})
	}
}
