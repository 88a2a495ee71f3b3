package discover

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/trial"
)

// A collection is all the requests that a user has. Each is tried alone (prerequisites.go). Those that change anything are
// discovered as roles, and the pairs that conflict are raced (pairs.go).

// FewOperations is the number of operations up to which nothing is left out to save time.
const FewOperations = 12

// entry is a request of a collection.
type entry struct {
	httpfile.Template
	position int
	// attempt is its best so far, and bare the one without the requests that it needs only for their data.
	attempt
	bare attempt
	// tried holds the entries that have not brought it any further, and hasHelped means that it has brought another.
	tried     []*entry
	hasHelped bool
	// otherLogin is nil unless it has taken the place of the one that the file gives it.
	otherLogin *entry
	// worksLater means that it has nothing to do until its data has aged.
	worksLater bool
	// rank is its place in the order in which the entries were found to work, from 1, or 0 if it is skipped.
	rank int
	// role is nil unless it changes anything.
	role *role
}

// collection is one while it is discovered.
type collection struct {
	*discovery
	// entries holds the distinct requests, and byPosition the entry of each request after the prelude.
	entries    []*entry
	byPosition map[int]*entry
	// working holds those that work, by their rank.
	working []*entry
	// base holds the positions that the prelude needs.
	base []int
}

// learnCollection is [discovery.learn] for a collection.
func (d *discovery) learnCollection() (testable bool, err error) {
	d.enter(Starting)
	d.assumeRequestTrigger()
	var first *runner.Run
	d.whileRivalBoots(func() { first = d.askAlone(d.Program.Prelude, nil) })
	switch {
	case errors.Is(first.Err, trial.ErrSpec):
		return false, first.Err
	case d.reconsiders(first):
		return false, ErrReconsidered
	case !isServing(first):
		d.Program.Requests = d.Program.Requests[:d.Program.Prelude+1]
		d.report.AddGap(runner.Gap{What: "the collection", Reason: "the service does not get as far as its first request", Blocking: true})
		_, err := d.learn() // Its gaps say why.
		return false, err
	}
	d.enter(Trying)
	d.schedulePreparation(first)
	d.learnBackground(d.askAlone(d.Program.Prelude, nil))
	c := &collection{discovery: d}
	c.tryAll()
	if d.reconsiders(first) { // Some route may need another runtime.
		return false, ErrReconsidered
	}
	if i := slices.IndexFunc(c.entries, c.lacksDatabase); i >= 0 {
		d.report.WantedServer = c.entries[i].run.WantedServer
		d.describeFirstCause(c.entries[i].run)
		return false, nil
	}
	d.enter(Learning)
	roles, err := c.learnRoles()
	if err != nil || d.ctx.Err() != nil {
		return false, err
	}
	c.describe()
	if !d.joinRoles(roles) {
		return false, nil
	}
	if c.isLarge() {
		d.report.AddGap(runner.Gap{What: "most races within one copy",
			Reason: "in a large collection, only a request that gets faults meets itself there; the search of --for tries the others"})
		d.rationFaults()
	}
	d.enter(Pairing)
	c.studyConflicts()
	d.shareSpec(roles)
	d.listLockedData(roles)
	return true, nil
}

func (c *collection) isLarge() bool { return len(c.entries) > FewOperations }

// listLockedData narrows the data of the report to that of the roles with a lock, if they have any.
func (d *discovery) listLockedData(roles []*role) {
	var data []string
	for _, r := range roles {
		if r.hasLock() {
			data = union(data, r.report.Lock.Data)
		}
	}
	if len(data) > 0 && len(d.Program.Data) == 0 {
		d.report.Lock.Data = data
	}
}

// isServing reports whether the program of a run has booted, and got through its prelude.
func isServing(r *runner.Run) bool {
	return len(r.Exchanges) > 0 && !r.Exchanges[0].HTTP2 && !slices.ContainsFunc(r.Preludes, isRefusal)
}

func isRefusal(x *evidence.Exchange) bool { return !x.Accepted() || x.Lacks != "" }

func (c *collection) lacksDatabase(e *entry) bool {
	return e.run != nil && e.run.WantedServer != "" && len(c.Databases()) == 0
}

// schedulePreparation leaves time for one between the boots, which may reset the data, and the triggers.
func (d *discovery) schedulePreparation(first *runner.Run) {
	ready := runner.UsualBoot(max(2, d.Clients-1)) + firstReady(first) - d.Program.After
	ready = ready.Truncate(time.Second) + time.Second
	d.Preparer = d.Program
	d.Preparer.Setup, d.Preparer.Prelude, d.Preparer.Due = true, 0, ready-runner.PreparerBoot
	d.TriggerDelay = max(d.TriggerDelay, ready+2*runner.PreparationTime+2*process.Lingering)
}

func firstReady(r *runner.Run) time.Duration { return r.Processes[0].Listened.At + process.WarmUp }

// learnRoles discovers the requests that change anything. One whose runs cannot be compared is left out, and rules out a pass.
func (c *collection) learnRoles() (roles []*role, err error) {
	changing := slices.DeleteFunc(slices.Clone(c.working), func(e *entry) bool { return !e.changes() })
	slices.SortFunc(changing, func(a, b *entry) int { return a.position - b.position })
	errs := make([]error, len(changing))
	learn := func(beside *discovery, i int) {
		e := changing[i]
		e.role = &role{program: c.Program, positions: []int{e.position}, preparation: c.preparationOf(e.needs)}
		errs[i] = beside.learnRole(e.role, i+1, i > 0)
	}
	c.each(min(1, len(changing)), learn) // The others use its boots.
	c.each(len(changing)-1, func(beside *discovery, i int) { learn(beside, i+1) })
	if err := cmp.Or(errs...); err != nil || c.ctx.Err() != nil {
		return nil, err
	}
	for _, e := range changing {
		r := e.role
		r.nameInGaps(e.Title())
		c.addRole(r)
		if r.isUsable() && len(r.Solo.Exchanges) > 0 && (!r.testable || r.samples.Finite) {
			roles = append(roles, r)
			continue
		}
		e.rank, e.problem = 0, "its runs fail or have no end, so they cannot be compared"
	}
	c.working = slices.DeleteFunc(c.working, func(e *entry) bool { return e.rank == 0 })
	return roles, nil
}

// describe lists the requests that are skipped. If they are half of those that ask for a change, a pass would say little.
func (c *collection) describe() {
	summary, unsafe, skipped := &findings.Collection{Skipped: []string{}}, 0, []string(nil)
	count := func(gap runner.Gap) {
		summary.Requests++
		isUnsafe := !httpfile.IsSafe(gap.What)
		if isUnsafe {
			unsafe++
		}
		if gap.Reason == "" {
			return
		}
		for n, title := 2, gap.What; slices.Contains(summary.Skipped, gap.What); n++ { // They differ in a body or a header.
			gap.What = fmt.Sprintf("%s (%d)", title, n)
		}
		c.report.AddGap(gap)
		summary.Skipped = append(summary.Skipped, gap.What)
		if isUnsafe {
			skipped = append(skipped, strings.Join(append([]string{gap.What + ": " + gap.Reason}, gap.Output...), ": "))
		}
	}
	var empty []string
	for _, e := range c.entries {
		if e.rank == 0 && e.role == nil && slices.ContainsFunc(c.LeadUps(), func(t httpfile.Template) bool { return t.Wire == e.Wire }) {
			c.report.AddGap(leadUpGap(e.Template, "a repeat does not work"))
			continue
		}
		gap := runner.Gap{What: e.Title()}
		if e.rank == 0 {
			gap.Reason, gap.Output, gap.Blocking = e.problem, e.output, e.role != nil || !e.IsSafe() && e.run != nil && e.run.IsDistorted()
		}
		if names := c.emptyVariablesOf(e); len(names) > 0 {
			gap.Reason += "; " + askForValues(names)
			if !e.IsSafe() {
				empty = union(empty, names)
			}
		}
		if e.rank > 0 && e.otherLogin != nil {
			c.report.AddGap(runner.Gap{What: e.Title() + " with its own login",
				Reason: "it is not let in, so it is tested after " + c.numberedTitle(e.otherLogin)})
		}
		count(gap)
	}
	for _, q := range c.Collection.Unread {
		if gap := (runner.Gap{What: q.Request, Reason: q.Reason}); q.Foreign {
			c.report.AddGap(gap)
		} else {
			count(gap)
		}
	}
	if n := len(skipped); n > 0 && 2*n >= unsafe {
		const shown = 4
		advice := "correct their values, set their variables with --env, or create their accounts and data with --setup"
		if len(empty) > 0 {
			advice = askForValues(empty)
		}
		c.report.Gaps = slices.Insert(c.report.Gaps, 0, runner.Gap{What: fmt.Sprintf("%d of the %d requests that ask for a change", n, unsafe),
			Reason: "they do not work alone; " + advice, Output: skipped[:min(n, shown)], Blocking: true})
	}
	c.report.AddGap(runner.Gap{What: "other requests and other values", Reason: "only those of the collection are sent, two at a time"})
	c.report.Collection, c.report.Preparer = summary, c.Preparer.Name()
}

// emptyVariablesOf returns those that may be why the service has refused an entry.
func (c *collection) emptyVariablesOf(e *entry) []string {
	i := e.position - c.Program.Prelude
	if e.rank > 0 || e.role != nil || e.exchange() == nil || i >= len(c.Collection.Empty) {
		return nil
	}
	return c.Collection.Empty[i]
}

func askForValues(variables []string) string {
	verb := "is"
	if len(variables) > 1 {
		verb = "are"
	}
	names, flags := strings.Join(variables, "}}, {{"), strings.Join(variables, "=VALUE --env ")
	return fmt.Sprintf("{{%s}} %s empty: want --env %s=VALUE", names, verb, flags)
}

// numberedTitle tells an entry from the others with its title.
func (c *collection) numberedTitle(e *entry) string {
	namesakes := slices.DeleteFunc(slices.Clone(c.entries), func(other *entry) bool { return other.Title() != e.Title() })
	if len(namesakes) == 1 {
		return e.Title()
	}
	return fmt.Sprintf("%s (%d of %d)", e.Title(), slices.Index(namesakes, e)+1, len(namesakes))
}

// withAnyID returns the pattern of a lock's key, if that has an ID which the preparation of a run has generated. Another
// preparation gives it another.
func withAnyID(r *runner.Run, key string) (pattern string, found bool) {
	pattern = key
	for _, id := range r.PreparedIDs {
		pattern = strings.ReplaceAll(pattern, id, "*")
	}
	return pattern, pattern != key && pattern != "*"
}
