package discover

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// Programs differ in how long they take to get to their work: a request is handled at once, and a timer may fire a minute
// after the start. In a joint profile, each is triggered so much earlier that a start time means the same for all.

// studyPrograms is [discovery.studyOperations] for several programs: once as they are, and once after each producer.
func (d *discovery) studyPrograms(roles []*role) {
	start := d.alignPrograms(roles)
	var solos []*runner.Run
	// atWork holds a run of each program without requests in which that has something to do.
	atWork := map[string]*runner.Run{}
	for _, r := range roles {
		solo := r.Solo
		if !r.serves() {
			solo = d.observeOnce(r, start)
			atWork[r.program.Title] = solo
		}
		solos = append(solos, solo)
	}
	programs := d.Programs()
	for i, p := range programs {
		if len(p.Jobs) > 0 && len(p.Requests) == 0 { // Another operation may add a job at any time.
			programs[i].Idle = 0
		}
	}
	d.Program, d.Others = programs[0], programs[1:]
	study := func(producer string) {
		d.Producer = producer
		d.newSeries(start, solos...)
		d.studyOperations(roles)
		for i, o := range d.Operations {
			d.Operations[i].Rival = cmp.Or(atWork[o.Program], o.Rival)
		}
	}
	for _, r := range roles {
		x := r.producer
		if x != nil && !x.isPrelude && !slices.ContainsFunc(d.found.Fed, func(p *Profile) bool { return p.Producer == x.name }) {
			study(x.name)
			d.found.Fed = append(d.found.Fed, new(*d.Profile))
		}
	}
	study("")
	for _, p := range d.Others {
		d.report.Rivals = append(d.report.Rivals, p.Name())
	}
	d.describeUnraced(roles)
	d.describeSkippedChecks()
}

// alignPrograms sets the triggers and the leads, so that the work of each program begins the same time after its start time.
// It returns the usual start time, before which any program can get to any point of its work.
func (d *discovery) alignPrograms(roles []*role) (start time.Duration) {
	programs := d.Programs()
	d.TriggerDelay, d.HeadStart, d.FirstBoots = max(d.TriggerDelay, runner.FirstHeadway), 0, &runner.FirstBoots{}
	for _, r := range roles {
		start = max(start, r.Baseline.Work)
	}
	for i := range programs {
		p, r := &programs[i], leaderOf(rolesTitled(programs[i].Title, roles))
		ready := r.TriggerDelay
		switch {
		case !r.serves():
			lastWrite := r.learnRounds(p)
			if p.Tick != "" && lastWrite > p.Period-judge.Jitter {
				// Its data has to age until it is due, and may be as young as a prelude.
				ready += (lastWrite + p.Period).Truncate(time.Second) + runner.FirstHeadway
			} else {
				start = max(start, lastWrite)
			}
		case p.Trigger != process.OnRequest:
			p.Trigger = process.OnRequest
			ready = runner.UsualBoot(2) + r.Solo.Exchanges[0].Sent.At - r.Solo.Case.Starts[0] - p.After
		}
		d.TriggerDelay = max(d.TriggerDelay, ready+p.Lead)
	}
	start = start.Truncate(time.Second) + time.Second
	// The clock of a scheduled program is right if that has the usual start time.
	if i := slices.IndexFunc(programs, func(p process.Program) bool { return p.Scheduled }); i >= 0 {
		p := programs[i]
		d.TriggerDelay += p.Period - (start+d.TriggerDelay-p.Lead)%p.Period
	}
	d.Program, d.Others = programs[0], programs[1:]
	return start
}

// observeOnce runs the process of a role as an operation of the joint profile, and notes if that does not come to an end.
func (d *discovery) observeOnce(r *role, start time.Duration) *runner.Run {
	target := d.Target
	target.Producer = r.Producer
	c := runner.Case{}.WithClient(0, r.program.Title, start)
	length := d.Titled(r.program.Title).Period
	end, ends := endOfWork(r.Solo, &r.Program)
	if ends {
		length = end
	}
	c.Horizon = d.Program.After + d.TriggerDelay + start + 3*length + r.Program.Idle + d.Tail
	run := d.Simulate(&target, c, runner.MaxEvents)
	last, _ := endOfWork(run, &r.Program)
	if stops := run.Quiet || length > 0 && run.End-last > length; !ends && !stops && r.testable {
		d.samples.Finite = false
		d.report.AddGap(runner.Gap{What: "the outcome of a race with " + r.program.Title, Blocking: len(d.Checks) == 0,
			Reason: "its work has neither an end nor regular rounds; name a command that does one round, or say what is right with --check"})
	}
	return run
}
