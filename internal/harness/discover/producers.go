package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

const (
	// productionTime is how long a producer may take, and producerIdle ends one that waits for more requests.
	productionTime, producerIdle = time.Minute, 2 * time.Second
)

// producer is an operation that runs before all others, to leave a job in a queue or a row in a table.
type producer struct {
	// name is the [runner.Target.Producer], and title that of its program.
	name, title string
	// isPrelude means that every caller of that program does as much.
	isPrelude bool
	// twice is the name of one that does the operation again, or "" if that is no request.
	twice string
}

// producersOf returns those of a program's operations that write something and come to an end, and when all of them have.
func (d *discovery) producersOf(p process.Program) (all []*producer, end time.Duration) {
	roles := d.rolesOf(p)
	if p.Prelude > 0 {
		roles = slices.Insert(roles, 0, &role{program: p})
	}
	for _, r := range roles {
		x := r.alone()
		x.Prelude, x.Trigger, x.Probe, x.Idle = len(x.Requests), process.AtStart, false, producerIdle
		found := &producer{name: x.Name(), title: p.Title, isPrelude: p.Prelude > 0 && len(r.positions) == 0}
		if len(x.Requests) > 0 {
			x.Again = runner.Hop
			found.twice = x.Name()
		}
		run := d.produce(found.name)
		last := lastNew(run.SetupRequests, func(q *evidence.Request) bool { return q.Has(evidence.Write) }) // A timer's writes go on.
		if run.Err == nil && last > d.Program.After && (len(x.Requests) > 0 || run.Setup[len(run.Setup)-1].Ended.Happened()) {
			all, end = append(all, found), max(end, last.Truncate(time.Second)+time.Second+producerIdle)
		}
	}
	return all, end
}

// produce runs only the set-up and a producer.
func (d *discovery) produce(name string) *runner.Run {
	target := d.Target
	target.Producer = name
	return d.Simulate(&target, runner.Case{Horizon: d.Program.After + productionTime}, runner.MaxEvents/10)
}

// enqueuesAgain reports whether a second caller of a producer adds a second job to some queues.
func (d *discovery) enqueuesAgain(x *producer, queues evidence.Patterns) bool {
	count := func(name string) (jobs int) {
		for _, q := range d.produce(name).SetupRequests {
			if q.AddsJob(queues) {
				jobs++
			}
		}
		return jobs
	}
	return x.twice != "" && count(x.twice) > count(x.name)
}
