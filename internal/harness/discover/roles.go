package discover

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// Operations that are raced need not use the same lock, or any, and need not be of one program. Each is discovered by itself, as a
// role that the faults are planned for. What the roles have shown is then joined into one profile, which can interleave any two.

// role is an operation while it is discovered.
type role struct {
	// program has all its requests, and positions holds those of the operation.
	program   process.Program
	positions []int
	// producer gives it its work, unless it is nil.
	producer *producer
	// preparation comes before each of its runs.
	preparation runner.Preparation
	// repetitive means that a long look has shown no more of it than a first one.
	repetitive bool
	// The discovery is nil until it has been made. testable is its result.
	*discovery
	testable bool
}

// rolesOf returns one role for each raced request of a program, or else one for all that it does.
func (d *discovery) rolesOf(program process.Program) (roles []*role) {
	var all []int
	for position := program.Prelude; position < len(program.Requests); position++ {
		all, roles = append(all, position), append(roles, &role{program: program, positions: []int{position}})
	}
	if d.racesRequestsOf(program) {
		return roles
	}
	return []*role{{program: program, positions: all}}
}

func (d *discovery) racesRequestsOf(program process.Program) bool {
	return d.Raced && slices.Equal(program.Requests, d.Program.Requests)
}

// alone returns the program without the requests of other operations.
func (r *role) alone() process.Program {
	program := r.program
	program.Requests = slices.Clip(program.Requests[:program.Prelude])
	for _, position := range r.positions {
		program.Requests = append(program.Requests, r.program.Requests[position])
	}
	return program
}

func (r *role) hasLock() bool { return len(r.Solo.Holds) > 0 }

func (r *role) serves() bool { return r.Baseline.Spec.Serves }

// failsToStart reports whether a job has exited with an error before it has done anything.
func (r *role) failsToStart() bool {
	return !r.testable && !r.serves() && r.program.Title != "" && r.Solo.Processes[0].Exit.Code != 0
}

// isUsable reports whether its solo run shows what it does in production.
func (r *role) isUsable() bool {
	return r.Solo != nil && r.Solo.Err == nil && !r.Solo.IsDistorted() && !r.failsToStart()
}

// learnRoles is [discovery.learn] for several raced operations, or several programs.
func (d *discovery) learnRoles() (testable bool, err error) {
	roles := d.rolesOf(d.Program)
	if len(d.Others) > 0 {
		roles, err = d.survey()
	}
	if err != nil {
		return false, err
	}
	for i, r := range roles {
		repeatable := slices.ContainsFunc(roles[:i], func(earlier *role) bool { return earlier.program.Title == r.program.Title })
		if err := d.learnRole(r, i+1, repeatable); err != nil || d.ctx.Err() != nil {
			return false, err
		}
		d.addRole(r)
		if d.report.WantedServer != "" || !r.isUsable() {
			return false, nil // Its gaps say why.
		}
	}
	if !d.joinRoles(roles) {
		return false, nil
	}
	if len(d.Others) > 0 {
		d.studyPrograms(roles)
	} else {
		d.newSeries(d.Solo.Case.Starts[0], d.otherRoles...)
		d.studyOperations(roles)
	}
	d.shareSpec(roles)
	return true, nil
}

// joinRoles makes the joint profile, and reports whether there is anything to test.
func (d *discovery) joinRoles(roles []*role) bool {
	d.dropUnmatchedPatterns(roles)
	if !slices.ContainsFunc(roles, func(r *role) bool { return r.testable }) {
		gap := runner.Gap{What: "the operations of --race or --rival", Blocking: true,
			Reason: "none of them takes a lock or writes data when it runs alone"}
		if len(roles) > 0 {
			gap.Output = responsesOf(roles[0].Solo)
		}
		d.report.AddGap(gap)
		return false
	}
	d.join(roles)
	for _, r := range roles {
		d.otherRoles = append(d.otherRoles, r.Solo)
	}
	return true
}

// shareSpec tells each role what the joint profile has learned: what any operation does under a lock is protected in all.
func (d *discovery) shareSpec(roles []*role) {
	for _, r := range roles {
		r.otherRoles = d.otherRoles
		if r.serves() && (d.Baseline.Spec.Finite() || len(d.Others) == 0) {
			r.Baseline.Spec = d.Baseline.Spec
		}
	}
	d.describeOutcome()
}

// studyOperations runs the operations of some roles alone and in pairs.
func (d *discovery) studyOperations(roles []*role) {
	d.Operations = nil
	for _, r := range roles {
		isKnown := func(o Operation) bool { return o.Program == r.program.Title && slices.Equal(o.Positions, r.positions) }
		if !slices.ContainsFunc(d.Operations, isKnown) {
			d.Operations = append(d.Operations, d.observeOperation(r.program.Title, r.positions, nil))
		}
	}
	d.studyPairs(d.Operations)
}

// learnRole discovers a program with only one of its operations.
func (d *discovery) learnRole(r *role, number int, repeatable bool) (err error) {
	target, options, report := d.Leading(r.alone()), d.Options, &findings.Report{}
	target.Role, target.Raced, options.Preview = number, d.racesRequestsOf(r.program), nil
	target.Preparation = r.preparation
	if r.producer != nil {
		target.Producer, target.Once = r.producer.name, nil // Each copy gets the job.
	}
	r.discovery = newDiscovery(d.ctx, target, options, report)
	defer r.Close()
	r.raced, r.repeatable, r.found.Finished = true, repeatable, true
	r.skipsLongLook = r.repetitive
	r.testable, err = r.learn()
	return err
}

// addRole adds what the discovery of a role has found to the result.
func (d *discovery) addRole(r *role) {
	report := r.report
	if r.testable && d.runsInCopies(r) {
		d.found.Roles = append(d.found.Roles, r.Profile)
		d.found.ToJudge = append(d.found.ToJudge, r.found.ToJudge...)
	} else {
		d.found.ToCount = append(d.found.ToCount, r.found.ToJudge...)
	}
	d.found.ToCount = append(d.found.ToCount, r.found.ToCount...)
	d.describeRival(r)
	d.Spent.Add(r.Spent)
	d.report.Merge(report)
	d.report.Fingerprint += report.Fingerprint
	d.report.WantedServer = cmp.Or(d.report.WantedServer, report.WantedServer)
	d.report.Lock.Join(report.Lock)
	d.report.Roles = append(d.report.Roles, r.Program.Name())
}

// dropUnmatchedPatterns takes back the complaint that --once or --data matches nothing, if it does in some role.
func (d *discovery) dropUnmatchedPatterns(roles []*role) {
	isAboutOnce := func(g runner.Gap) bool { return g.Reason == noDeclaredEffect }
	complains := slices.ContainsFunc(d.report.Gaps, isAboutOnce)
	d.report.Gaps = slices.DeleteFunc(d.report.Gaps, func(g runner.Gap) bool {
		return isAboutOnce(g) || len(d.report.Lock.Data) > 0 && strings.HasPrefix(g.Reason, noDeclaredData)
	})
	if complains {
		d.describeOnce(func(pattern string) bool {
			return slices.ContainsFunc(roles, func(r *role) bool { return r.Baseline.HasEffect(r.Solo.Log, pattern) })
		})
	}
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

// describeRival reports how a role has failed, and puts the title of its program on its blocking gaps.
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
	}
	r.nameInGaps(r.program.Title)
}

func (r *role) nameInGaps(title string) {
	for i, gap := range r.report.Gaps {
		if gap.Blocking {
			r.report.Gaps[i].What += " (" + title + ")"
		}
	}
}
