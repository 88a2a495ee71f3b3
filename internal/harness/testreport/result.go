// Package testreport decides the result of a program's test, and writes it as
// text, HTML, JSON, JUnit XML and SARIF.
package testreport

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/tell"
)

// Status is the one-word result.
type Status string

// The results. A bug outweighs a gap.
const (
	Pass         Status = "pass"
	Fail         Status = "fail"
	Inconclusive Status = "inconclusive"
)

// Result is a test's outcome. Its JSON form is the output of --format json.
type Result struct {
	Version   int           `json:"version"`
	Status    Status        `json:"result"`
	Program   string        `json:"program"`
	Lock      findings.Lock `json:"lock"`
	Findings  []Finding     `json:"findings"`
	Faults    []Fault       `json:"faults"`
	Crash     *Crash        `json:"crash,omitempty"`
	NotTested []runner.Gap  `json:"not_tested"`
	Runs      int           `json:"runs"`
	Completed int           `json:"completed"`
	// Interleavings counts the runs in which two operations were interleaved, and Operations names the requests that were raced.
	Interleavings int      `json:"interleavings"`
	Operations    []string `json:"operations,omitempty"`
	// Collection is nil unless one was raced.
	Collection *findings.Collection `json:"collection,omitempty"`
	// Search is nil unless there was a random one.
	Search *Search `json:"search,omitempty"`
	// Unmet says why a requirement of --require is not met, unless it is empty.
	Unmet string `json:"unmet_requirement,omitempty"`
	// LockMap is nil if the report has none.
	LockMap *LockMap `json:"lock_map,omitempty"`

	// Examples holds the runs that --show can name, in the order of the text.
	Examples []Example `json:"-"`
	// damaged holds the data that faults can overwrite.
	damaged []string
	// table holds the faults that do harm.
	table    experiment.Table
	recovery string
	// workUnseen means that nothing shows what the program does under its lock.
	workUnseen bool
	// name is what the summary calls the program.
	name string
}

// Finding is a bug in the program.
type Finding struct {
	Rule  string      `json:"rule"`
	Level rules.Level `json:"level"`
	// Verdict is the one that it breaks, or that a lint puts at risk. The shards of earlier releases have none.
	Verdict judge.Verdict `json:"verdict,omitempty"`
	guest.Site
	// Library is the line of an installed package that has sent the blamed request, if the user's line sends others too.
	Library *guest.Site `json:"library,omitempty"`
	// Program is the one that runs that line, if the test has several.
	Program string `json:"program,omitempty"`
	// Allowed means that the user has accepted the rule's findings.
	Allowed  bool              `json:"allowed"`
	Message  string            `json:"message"`
	Detail   string            `json:"detail"`
	Fix      string            `json:"fix"`
	Replay   string            `json:"replay"`
	Related  *findings.Related `json:"related,omitempty"`
	Callers  []guest.Site      `json:"callers,omitempty"`
	Timeline []findings.Step   `json:"timeline"`
	// Race is the evidence of a wrong outcome.
	Race *findings.Race `json:"race,omitempty"`
	// Picture is nil unless it is a race between operations.
	Picture *findings.Picture `json:"picture,omitempty"`
	// Limit means that it is no bug: a fault breaks what the user requires, as it would with any such lock.
	Limit bool `json:"limit_of_design,omitempty"`

	// inherent is that of its rule.
	inherent bool
	// lint means that its run has done no harm.
	lint bool
	// faultless means that its run needs no fault.
	faultless bool
	// harmed is [findings.Finding.Harmed].
	harmed []string
	// requests names those of its race if other routes share its line, and is otherwise empty.
	requests string
}

func (f *Finding) fails() bool { return f.Level == rules.Error && !f.Allowed }

// Crash is the first crash of the program.
type Crash struct {
	Runs   int      `json:"runs"`
	Faults []string `json:"faults"`
	Output []string `json:"output"`
	Replay string   `json:"replay"`

	cause   string
	telling bool
}

// crashID is the ID of the example that shows the crash.
const crashID = "crash"

// Example is a run that shows a finding, a row of the table or a crash.
type Example struct {
	// ID is the argument of --show.
	ID            string
	Title, Replay string
	Case          runner.Case
}

// Options say how a report is read.
type Options struct {
	// Program is the path of the program.
	Program string
	// Command is its whole command line, if the user has given one.
	Command []string
	// Allow names the rules whose findings do not fail the test.
	Allow []string
	// RequireDataSafe fails the test unless the data is safe under every fault.
	RequireDataSafe bool
	// Replay returns the command that shows an example.
	Replay func(id string) string
	// ReplayCase is Replay for an example that a case of the random search has found. It may be nil if there was no search.
	ReplayCase func(number int, id string) string
}

// New returns the result of a complete report.
func New(report *findings.Report, o Options) *Result {
	report = WithRelativePaths(report)
	r := &Result{Version: 1, Status: Pass, Program: Relative(o.Program), name: o.name(), Lock: report.Lock,
		Findings: []Finding{}, Faults: []Fault{},
		NotTested: append([]runner.Gap{}, report.NotTested()...), Runs: report.Runs, Completed: report.Runs - report.Incomplete,
		Interleavings: report.Interleavings, Operations: report.Operations, Collection: report.Collection, Search: searchOf(report.Search)}
	if n := len(report.Rivals); n > 0 {
		r.name += " and " + tell.Count(n, "rival")
	}
	example := func(id, title string, x findings.Example) string {
		replay := o.Replay(id)
		if x.Random > 0 {
			replay = o.ReplayCase(x.Random, id)
		}
		r.Examples = append(r.Examples, Example{id, title, replay, x.Case})
		return replay
	}
	for _, rule := range rules.All() {
		for i, found := range report.FindingsOf(rule.Name) {
			id := rule.Name
			if site := found.Site(); found.Random > 0 { // Its replay has other findings to count.
				id += strings.TrimSuffix(fmt.Sprintf("/%s:%d/%s", filepath.Base(site.File), site.Line, found.Handler), "/")
			} else if i > 0 {
				id += "/" + strconv.Itoa(i+1)
			}
			f := newFinding(rule, found, o)
			f.Replay = example(id, f.headline()+" ["+rule.Name+"]. "+f.Detail, found.Example)
			r.Findings = append(r.Findings, f)
		}
	}
	r.addFaults(report, example)
	r.damaged = report.DamagedData()
	r.addLockMap(report)
	if c := report.Crash; c != nil {
		r.Crash = &Crash{c.Runs, c.Case.Faults.Lines(), c.Output, example(crashID, "The program crashes", c.Example), c.Cause, c.Telling}
		if report.Lock.TTL == 0 {
			r.Crash.cause = withoutTTL.Replace(c.Cause)
		}
	}
	if report.Stuck {
		r.recovery = "After a holder was killed, the next client did not always get the lock."
	} else if report.Recovery > 0 && !isUnprovenInAPass(report, experiment.Kill.Test.ID) {
		r.recovery = "A dead holder blocks the next client for at most " + rules.Duration(report.Recovery) + "."
		if slices.ContainsFunc(report.Gaps, func(g runner.Gap) bool { return g.Assumption == evidence.MachineSurvives }) {
			r.recovery = strings.TrimSuffix(r.recovery, ".") + " (if " + evidence.MachineSurvives + ")."
		}
		if r.count(func(f *Finding) bool { return f.fails() && f.Verdict != judge.Damage }) > 0 {
			r.recovery = strings.TrimSuffix(r.recovery, ".") + ", unless a bug extends that."
		} else if slices.ContainsFunc(report.Rows, hasUnfinishedKill) {
			r.recovery = strings.TrimSuffix(r.recovery, ".") + ", in the runs that have finished."
		}
	}
	if o.RequireDataSafe {
		r.Unmet = r.whyDataIsNotSafe(report)
		if r.Search.hasDamage() {
			r.Unmet = cmp.Or(r.Unmet, "the random search has damaged the data")
		}
	}
	if r.count((*Finding).fails) > 0 || r.Unmet != "" {
		r.Status = Fail
	} else if slices.ContainsFunc(r.NotTested, func(g runner.Gap) bool { return g.Blocking }) {
		r.Status = Inconclusive
	}
	return r
}

func newFinding(rule rules.Rule, found findings.Finding, o Options) Finding {
	f := Finding{Rule: rule.Name, Level: cmp.Or(found.Level, rule.Level), Site: guest.Site{File: Relative(o.Program)}, Allowed: slices.Contains(o.Allow, rule.Name),
		Message: rule.Summary, Detail: found.Detail, Fix: cmp.Or(found.Fix, rule.Fix), Timeline: found.Timeline, inherent: rule.Inherent,
		Verdict: found.Verdict, lint: found.Lint, Race: found.Race, Limit: found.Limit, Program: found.Program,
		Library: relativeSite(found.Library), Picture: found.Picture, harmed: found.Harmed, faultless: len(found.Case.Faults) == 0}
	requests := strings.Join(found.Requests, " and ")
	if len(found.Requests) == 1 {
		requests += " and itself"
	}
	if requests != "" {
		f.Detail += " The race is between " + requests + "."
	}
	if found.Handler != "" {
		f.requests = requests
	}
	if found.Related != nil {
		f.Related = new(*found.Related)
		f.Related.File = Relative(f.Related.File)
	}
	for i, site := range found.Stack {
		if site.File = Relative(site.File); i == 0 {
			f.Site = site
		} else {
			f.Callers = append(f.Callers, site)
		}
	}
	return f
}

func (r *Result) count(matches func(*Finding) bool) (n int) {
	for i := range r.Findings {
		if matches(&r.Findings[i]) {
			n++
		}
	}
	return n
}

// Summary says in a few words what the status means.
func (r *Result) Summary() string {
	summary := "no bug found in " + r.name
	count := func(matches func(*Finding) bool) int {
		return len(slices.DeleteFunc(r.bugs(), func(b bug) bool { return !matches(b[0]) }))
	}
	switch bugs := count(func(f *Finding) bool { return f.fails() && !f.Limit }); {
	case bugs > 0:
		summary = tell.Count(bugs, "bug") + " in " + r.name
	case count((*Finding).fails) > 0:
		summary = "your check of " + r.name + " fails, by a limit of the design"
	case r.Status == Fail:
		summary = "the data of " + r.name + " is not known to be safe"
	case r.Status == Inconclusive:
		summary = r.name + " could not be fully tested"
	case r.workUnseen:
		summary = "no bug found in the lock commands of " + r.name + "; its work is invisible"
	}
	if n := r.count(func(f *Finding) bool { return f.Allowed }); n > 0 {
		summary += ", apart from " + tell.Count(n, "allowed finding")
	}
	if n := count(func(f *Finding) bool { return f.Level == rules.Warning && !f.Allowed }); n > 0 {
		summary += "; " + tell.Count(n, "warning")
	}
	if c := r.Collection; c != nil && len(c.Skipped) > 0 {
		summary += fmt.Sprintf("; %d of %d requests skipped", len(c.Skipped), c.Requests)
	}
	return summary
}

// Caveat lists what would keep the test from passing, even if it had found no bug.
func (r *Result) Caveat() string {
	var gaps []string
	for _, gap := range r.NotTested {
		if gap.Blocking {
			gaps = append(gaps, "Not tested: "+gap.What+" ("+gap.Reason+").")
		}
	}
	return strings.Join(gaps, " ")
}

// sourceLine is a line of the program.
type sourceLine struct {
	Number int
	Text   string
}

// sourceOf returns a line of code with some on each side. There are none if the file is not
// there, as when shards are merged elsewhere.
func sourceOf(site guest.Site, around int) (quoted []sourceLine) {
	text, err := os.ReadFile(site.File)
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if err != nil || site.Line < 1 || site.Line > len(lines) {
		return nil
	}
	for n := max(1, site.Line-around); n <= min(len(lines), site.Line+around); n++ {
		quoted = append(quoted, sourceLine{n, strings.TrimRight(lines[n-1], "\r")})
	}
	return quoted
}

// headline is the finding in the format of a compiler's message.
func (f *Finding) headline() string { return f.where() + ": " + f.label() + ": " + f.Message }

func (f *Finding) where() string {
	if f.Line > 0 {
		return f.Site.String()
	}
	return f.File
}

func (f *Finding) label() string {
	if f.Allowed {
		return "allowed"
	}
	return string(f.Level)
}
