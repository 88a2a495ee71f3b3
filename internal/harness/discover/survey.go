package discover

import (
	"net/http"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// The user names the programs of a deployment, but not what each is. A first look tells: one that answers the
// service's requests is another release of it, and one that does more after another's operation gets its work from that.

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

// survey returns the roles of all programs.
func (d *discovery) survey() (roles []*role, err error) {
	d.enter(Starting)
	programs := d.Programs()
	for i := range programs {
		programs[i].After, programs[i].Protocol = d.Program.After, d.Program.Protocol
		if i > 0 {
			d.tryOut(&programs[i])
		}
	}
	var producers []*producer
	after := d.Program.After
	for _, p := range programs {
		if slices.ContainsFunc(programs, func(other process.Program) bool { return other.Title != p.Title && len(other.Requests) == 0 }) {
			more, end := d.producersOf(p)
			producers, after = append(producers, more...), max(after, end)
		}
	}
	if d.Reconsider != nil && d.ctx.Err() == nil && d.Reconsider(true) {
		return nil, ErrReconsidered
	}
	for _, p := range programs {
		p.After = after
		roles = append(roles, d.rolesAfter(p, producers)...)
	}
	if !slices.ContainsFunc(roles, func(r *role) bool { return r.producer != nil }) { // The boots so far can be used again.
		for _, r := range roles {
			r.program.After = d.Program.After
		}
	}
	return roles, nil
}

// look runs one program alone, after a producer unless its name is "".
func (d *discovery) look(p process.Program, producer string) *runner.Run {
	if len(p.Requests) > 0 {
		p.Idle = producerIdle
	}
	alone := &discovery{Profile: &Profile{Target: d.Leading(p)}, Runner: d.Runner, ctx: d.ctx}
	alone.Producer, alone.TriggerDelay = producer, 0
	alone.Program.Trigger = process.AtStart
	return alone.observe(0, 0)
}

// tryOut gives a rival the spelling of the database's URL that it needs, and the service's requests if it does any work for them.
func (d *discovery) tryOut(rival *process.Program) {
	asked := *rival
	inherits := len(asked.Requests) == 0
	if inherits {
		asked.Requests, asked.Prelude = d.Program.Requests, d.Program.Prelude
	}
	if d.OtherURL == "" && (!inherits || len(asked.Requests) == 0) {
		return
	}
	r := d.withEitherURL(&asked, func() *runner.Run { return d.look(asked, "") })
	// One that fails on a request knows its route, and its role then reports that. A health endpoint may answer any path.
	knows := func(x *evidence.Exchange) bool {
		works := slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return x.Spans(q) && len(q.Effects) > 0 })
		return works && x.Status != http.StatusNotFound || x.Status == http.StatusInternalServerError
	}
	rival.Env = asked.Env
	if slices.ContainsFunc(r.Exchanges, knows) {
		*rival = asked
	}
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
		last, seen := d.Program.After, map[string]bool{}
		for _, q := range run.SetupRequests {
			if q.Has(evidence.Write) && !seen[q.Signature()] { // A timer's writes go on.
				last, seen[q.Signature()] = max(last, q.Executed.At), true
			}
		}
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

// rolesAfter returns the roles of a program. One without requests has another for each producer that gives it new work.
func (d *discovery) rolesAfter(p process.Program, producers []*producer) []*role {
	producers = slices.DeleteFunc(slices.Clone(producers), func(x *producer) bool { return x.title == p.Title })
	if len(p.Requests) > 0 || len(producers) == 0 {
		return d.rolesOf(p)
	}
	alone := d.look(p, "")
	var roles []*role
	seen, needsJob := []*evidence.Log{alone.Log}, false
	for _, x := range producers {
		if r := d.look(p, x.name); hasOtherSteps(r.Log, seen...) {
			roles, seen = append(roles, &role{program: p, producer: x}), append(seen, r.Log)
			needsJob = needsJob || takesAnything(r) && !takesAnything(alone)
		}
	}
	changesData := func(q *evidence.Request) bool {
		return q.WritesData() && !q.Has(evidence.Remove) && !slices.ContainsFunc(q.Effects, isConditionalGrant)
	}
	if len(roles) > 0 && (needsJob || !slices.ContainsFunc(alone.Requests, changesData)) {
		return roles
	}
	return append(d.rolesOf(p), roles...)
}

func isConditionalGrant(e evidence.Effect) bool {
	return e.Kind == evidence.Grant && e.Claim.Conditional
}

func takesAnything(r *runner.Run) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.TakesJob(evidence.Patterns{"*"}) })
}

// runsInCopies reports whether a role is also tested against copies of itself. A job without a lock may well be deployed
// once, and two workers can only meet if there are two jobs.
func (d *discovery) runsInCopies(r *role) bool {
	reason := ""
	switch isFed := r.producer != nil && len(r.Program.Jobs) > 0; {
	case r.serves() || r.program.Title == d.Program.Title && !isFed:
		return true
	case !r.hasLock():
		reason = "it takes no lock, so it is taken to run once; if it does not, test it by itself"
	case isFed && !d.enqueuesAgain(r.producer, r.Program.Jobs):
		reason = r.producer.title + " enqueues its job only once; to deliver it twice, test the worker by itself with --setup"
	default:
		return true
	}
	d.report.AddGap(runner.Gap{What: "two copies of " + r.program.Title, Reason: reason})
	return false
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

// describeRival puts the title of a rival on its blocking gaps, and adds one if a program has nothing to race with.
func (d *discovery) describeRival(r *role) {
	if len(d.Others) == 0 {
		return
	}
	for _, run := range r.found.ToJudge {
		if run.Err != nil {
			r.report.AddGap(findings.FailureGap(run))
		}
	}
	if solo := r.Solo; solo != nil && solo.Err == nil && !r.serves() {
		r.describeExit()
		if !slices.ContainsFunc(solo.Requests, (*evidence.Request).WritesData) && !r.sharesLockWith(d.report.Lock) {
			r.report.AddGap(runner.Gap{What: "the work", Blocking: true, Output: solo.Processes[0].Output,
				Reason: "it writes no data, alone or after the other programs; give it something to do with the schema or --setup"})
		}
	}
	for i, gap := range r.report.Gaps {
		if gap.Blocking {
			r.report.Gaps[i].What += " (" + r.program.Title + ")"
		}
	}
}

// sharesLockWith reports whether a role takes a lock that an earlier one has, or is the first to take any.
func (r *role) sharesLockWith(earlier findings.Lock) bool {
	return r.hasLock() && (r.Role == 1 || slices.ContainsFunc(earlier.Keys, r.Baseline.LockKeys.Match))
}
