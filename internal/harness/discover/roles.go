package discover

import (
	"cmp"
	"maps"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// Operations that are raced need not use the same lock, or any. Each is discovered by itself, as a role that the faults are
// planned for. What the roles have shown is then joined into one profile, which can interleave any two.

// learnRoles is [discovery.learn] for a program with several raced operations.
func (d *discovery) learnRoles() (testable bool, err error) {
	var roles []*discovery
	for position := d.Program.Prelude; position < len(d.Program.Requests); position++ {
		role, err := d.learnRole(position, len(roles) > 0)
		if err != nil || d.ctx.Err() != nil {
			return false, err
		}
		if d.report.WantedServer != "" || role.Solo == nil || role.Solo.Err != nil || role.Solo.IsDistorted() {
			return false, nil // Its gaps say why.
		}
		roles = append(roles, role)
	}
	if len(d.found.Roles) == 0 {
		d.report.AddGap(runner.Gap{What: "the operations of --race", Blocking: true, Output: responsesOf(roles[0].Solo),
			Reason: "none of them takes a lock or writes data when it runs alone"})
		return false, nil
	}
	d.join(roles)
	var solos []*runner.Run
	for _, role := range roles {
		solos = append(solos, role.Solo)
	}
	d.newSeries(d.Solo.Case.Starts[0], solos...)
	for i := range roles {
		d.Operations = append(d.Operations, d.observeOperation([]int{d.Program.Prelude + i}, nil))
	}
	d.studyPairs(d.Operations)
	for _, role := range d.found.Roles { // What any operation does under a lock is protected in all.
		role.Baseline.Spec, role.otherRoles = d.Baseline.Spec, solos
	}
	d.describeOutcome()
	return true, nil
}

// learnRole discovers the program with only one of its operations.
func (d *discovery) learnRole(position int, repeatable bool) (*discovery, error) {
	target, options, report := d.Target, d.Options, &findings.Report{}
	prelude := target.Program.Requests[:target.Program.Prelude]
	target.Program.Requests, target.Role = append(slices.Clip(prelude), target.Program.Requests[position]), position-len(prelude)+1
	options.Preview = nil
	role := newDiscovery(d.ctx, target, options, report)
	defer role.Close()
	role.raced, role.repeatable, role.found.Finished = true, repeatable, true
	testable, err := role.learn()
	if testable {
		d.found.Roles = append(d.found.Roles, role.Profile)
		d.found.ToJudge = append(d.found.ToJudge, role.found.ToJudge...)
	} else {
		d.found.ToCount = append(d.found.ToCount, role.found.ToJudge...)
	}
	d.found.ToCount = append(d.found.ToCount, role.found.ToCount...)
	d.Spent.Add(role.Spent)
	d.report.Merge(report)
	d.report.Fingerprint += report.Fingerprint
	d.report.WantedServer = cmp.Or(d.report.WantedServer, report.WantedServer)
	d.report.Lock.Join(report.Lock)
	d.report.Roles = append(d.report.Roles, role.Program.Name())
	return role, err
}

// join makes the profile that of the first role with a lock, with the options and the samples of all.
func (d *discovery) join(roles []*discovery) {
	hasLock := func(role *discovery) bool { return len(role.Solo.Holds) > 0 }
	isTested := func(role *discovery) bool { return slices.Contains(d.found.Roles, role.Profile) }
	first := roles[max(slices.IndexFunc(roles, hasLock), slices.IndexFunc(roles, isTested))]
	requests := d.Program.Requests
	*d.Profile, d.shift, d.ungated, d.raced = *first.snapshot(), first.shift, map[string]bool{}, true
	d.Joint = true
	o, b := &d.Program.Options, d.Baseline
	d.Role, o.Requests, o.Helpers, d.Program.Shortcuts = 0, requests, nil, process.Shortcuts{}
	b.Protected, b.Spec.Background, d.samples.Finite = map[string]bool{}, map[string]bool{}, true
	isData := evidence.Patterns{}
	for _, key := range d.report.Lock.Data {
		isData = append(isData, evidence.Family(key))
	}
	for _, role := range roles {
		own := &role.Program.Options
		o.Unmarked, o.Idle, o.Probe = o.Unmarked || own.Unmarked, max(o.Idle, own.Idle), o.Probe && own.Probe
		o.Protocol, o.Lock, b.LockKeys = union(o.Protocol, own.Protocol), union(o.Lock, own.Lock), union(b.LockKeys, role.Baseline.LockKeys)
		o.Helpers = union(o.Helpers, own.Helpers)
		b.Lease, b.Work, d.Tail = max(b.Lease, role.Baseline.Lease), max(b.Work, role.Baseline.Work), max(d.Tail, role.Tail)
		d.TriggerDelay, d.shift = max(d.TriggerDelay, role.TriggerDelay), min(d.shift, cmp.Or(role.shift, d.shift))
		maps.Copy(b.Spec.Background, role.Baseline.Spec.Background)
		maps.Copy(d.ungated, role.ungated)
		if hasLock(role) {
			maps.Copy(b.Protected, role.Baseline.Protected)
		}
		d.samples.Solo, d.samples.Serial = append(d.samples.Solo, role.samples.Solo...), append(d.samples.Serial, role.samples.Serial...)
		d.samples.Varied = append(d.samples.Varied, role.samples.Varied...)
		d.samples.Finite = d.samples.Finite && (role.samples.Finite || !isTested(role))
	}
	if o.Unmarked {
		o.Lock = union(o.Lock, b.LockKeys)
	}
	o.Helpers = slices.DeleteFunc(o.Helpers, func(family string) bool { return slices.Contains(isData, family) || b.LockKeys.Match(family) })
}

func union[S ~[]string](list, more S) S {
	for _, item := range more {
		list = AddOnce(list, item)
	}
	return list
}
