package discover

import (
	"net/http"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// The user names the programs of a deployment, but not what each is. A first look tells: one that answers the
// service's requests is another release of it, and one that does more after another's operation gets its work from that.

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

// onlyOf returns a discovery of one program, which starts after a producer unless its name is "".
func (d *discovery) onlyOf(p process.Program, producer string) *discovery {
	p.Trigger = process.AtStart
	only := &discovery{Profile: &Profile{Target: d.Leading(p)}, Runner: d.Runner, ctx: d.ctx}
	only.Producer, only.TriggerDelay = producer, 0
	return only
}

// look runs one program until it has shown its work.
func (d *discovery) look(p process.Program, producer string) *runner.Run {
	return d.onlyOf(p, producer).observe(0, 0)
}

// ask runs one program for long enough to answer its requests.
func (d *discovery) ask(p process.Program) *runner.Run {
	p.Idle = producerIdle
	c := runner.Case{Starts: []time.Duration{0}, Horizon: p.After + productionTime}
	return d.Simulate(&d.onlyOf(p, "").Target, c, runner.MaxEvents/100)
}

// tryOut gives a rival the spelling of the database's URL that it needs, and the service's requests if it does any work for them.
func (d *discovery) tryOut(rival *process.Program) {
	asked := *rival
	inherits := len(asked.Requests) == 0 && len(d.Program.Requests) > 0
	if inherits {
		asked.Requests, asked.Prelude = d.Program.Requests, d.Program.Prelude
	}
	if d.OtherURL == "" && !inherits {
		return
	}
	r := d.withEitherURL(&asked, func() *runner.Run {
		r := d.ask(asked)
		if d.OtherURL != "" && r.Err == nil && len(r.Requests) == 0 { // It may connect only at its first tick.
			return d.look(asked, "")
		}
		return r
	})
	// One that fails on a request knows its route, and its role then reports that. A health endpoint may answer any path, but only reads.
	knows := func(x *evidence.Exchange) bool {
		works := slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return x.Spans(q) && q.Has(evidence.Write, evidence.Grant) })
		return works && x.Status != http.StatusNotFound || x.Status == http.StatusInternalServerError
	}
	rival.Env = asked.Env
	if slices.ContainsFunc(r.Exchanges, knows) {
		*rival = asked
	}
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
			roles, seen = append(roles, &role{program: p, producer: x, repetitive: onlyRepeats(r)}), append(seen, r.Log)
			needsJob = needsJob || takesAnything(r) && !takesAnything(alone)
		}
	}
	changesData := func(q *evidence.Request) bool {
		return q.WritesData() && !q.Has(evidence.Remove) && !slices.ContainsFunc(q.Effects, isConditionalGrant)
	}
	if len(roles) > 0 && (needsJob || !slices.ContainsFunc(alone.Requests, changesData)) {
		return roles
	}
	return slices.Insert(roles, 0, &role{program: p, repetitive: onlyRepeats(alone)})
}

func isConditionalGrant(e evidence.Effect) bool {
	return e.Kind == evidence.Grant && e.Claim.Conditional
}

func takesAnything(r *runner.Run) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.TakesJob(evidence.Patterns{"*"}) })
}
