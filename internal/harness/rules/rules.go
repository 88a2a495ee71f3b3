// Package rules names the bugs in a user's lock code. Package judge has decided what harm a run has
// done, and a rule gives such a harm its name, its line and its fix. A few rules are lints, which
// report a habit that has done no harm yet.
//
// Each rule has a file of its name, and a test file with planted bugs and their correct twins. To add a
// rule, write both, list them in [All] and in rules_test.go, and run go test ./docs -update.
package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

// Level says whether a finding fails a test.
type Level string

// The levels.
const (
	Error   Level = "error"
	Warning Level = "warning"
)

// Rule is one kind of bug. Its texts are plain text.
type Rule struct {
	// Name is how --allow, --show and the reports refer to the rule.
	Name  string
	Level Level
	// Summary states the bug in a few words, as the message of a finding.
	Summary string
	// Doc says exactly when the rule is broken, and then what it accepts. Blank
	// lines separate its paragraphs.
	Doc string
	// Causes lists the mistakes that typically break it.
	Causes []string
	// Fix is the usual remedy. A lock's [evidence.Traits] may have a better one.
	Fix string

	// Inherent marks a warning that holds for nearly every lease, and so is a limit more than a bug.
	Inherent bool

	// explain is nil for a rule that is only a lint.
	explain explainer
	// lint returns the places of a run that put the verdict risks at risk. It is nil for most rules.
	lint  func(*judge.Run) []Violation
	risks judge.Verdict
}

// explainer returns the violation that a fact is an instance of, or nil if the fact is for another rule.
type explainer func(*judge.Run, judge.Fact) *Violation

// naming returns the explainer for the facts of one type.
func naming[F judge.Fact](explain func(*judge.Run, F) *Violation) explainer {
	return func(run *judge.Run, fact judge.Fact) *Violation {
		if f, ok := fact.(F); ok {
			return explain(run, f)
		}
		return nil
	}
}

func (first explainer) or(second explainer) explainer {
	return func(run *judge.Run, fact judge.Fact) *Violation { return cmp.Or(first(run, fact), second(run, fact)) }
}

// The names of the rules that other packages refer to.
const (
	OverlapWithoutFault  = "overlap-without-fault"
	ReleasesForeignLock  = "releases-foreign-lock"
	OverlapAfterFault    = "overlap-after-fault"
	StaleWrite           = "stale-write"
	OutlivesLease        = "outlives-lease"
	FailsUnderContention = "fails-under-contention"
)

// All returns the rules, in the order in which they are asked to name a harm, and findings are reported.
func All() []Rule {
	return []Rule{
		worksWithoutLock,
		overlapWithoutFault,
		releasesForeignLock,
		renewsForeignLock,
		neverExpires,
		ignoresLostLock,
		outlivesLease,
		sharedSession,
		releaseNotSent,
		renewsAfterRelease,
		releasesOnWrongConnection,
		worksAfterReconnect,
		expiresByClientClock,
		tokenBeforeGrant,
		lostUpdate,
		extraWrites,
		strandedLock,
		deadlock,
		stalledWaiter,
		noRecovery,
		crashesAfterRelease,
		releasesWithoutLock,
		breaksInvariant,
		overlapAfterFault,
		staleWrite,
		acceptsTwice,
		repeatedEffect,
		notSerializable,
		failsUnderContention,
		rerunsPeriodicJob,
		refusedByOwnLock,
		expiredOnArrival,
		implausibleTTL,
	}
}

// Index returns the position of a rule in [All], or an error that lists the rules.
func Index(name string) (int, error) {
	var names []string
	for _, rule := range All() {
		names = append(names, rule.Name)
	}
	if i := slices.Index(names, name); i >= 0 {
		return i, nil
	}
	return 0, fmt.Errorf("no rule %q: want one of %s", name, strings.Join(names, ", "))
}

// Violation is one place in a run where a rule is broken.
type Violation struct {
	Rule Rule
	// Verdict is the one that it breaks, or that a lint puts at risk.
	Verdict judge.Verdict
	// Lint means that it stands for no harm.
	Lint bool
	// Mechanism is the same for the violations of several rules that have one cause, or is empty.
	Mechanism string
	// Detail says what happened, as a sentence.
	Detail string
	// Request or else Marker is the code to blame.
	Request *evidence.Request
	Marker  *evidence.Marker
	// Related is another request that the reader needs to see, or nil, and Relation says what it is.
	Related  *evidence.Request
	Relation string
	// Keys names the keys other than the lock and its data that the timeline has to show.
	Keys []string
	// Race is the evidence of a wrong outcome, or nil.
	Race *Race
	// Scene is set for a wrong outcome and for a lost update.
	Scene *Scene
	// Limit means that it breaks what the user requires, as it would in any program with such a lock.
	Limit bool
	// Level and Fix replace those of the rule, unless they are empty.
	Level Level
	Fix   string
	// Until is the moment by which the run has shown the violation.
	Until evidence.Moment
	// Since ends the part of the run that has only led up to it, or is zero.
	Since evidence.Moment
}

// Explain returns a violation for each harm of a run that is the program's own, and those of the lints.
// A bug is an error, and a harm that may be intended a warning.
func Explain(run *judge.Run, harms judge.Harms) []Violation {
	unnamed := slices.DeleteFunc(slices.Clone(harms), func(h judge.Harm) bool { return !h.IsFinding() })
	var all []Violation
	for _, rule := range All() {
		if rule.explain != nil {
			unnamed = slices.DeleteFunc(unnamed, func(h judge.Harm) bool {
				v := rule.explain(run, h.Fact)
				if v != nil {
					all = append(all, v.of(rule, h))
				}
				return v != nil
			})
		}
		if rule.lint != nil {
			for _, v := range rule.lint(run) {
				v.Rule, v.Verdict, v.Level, v.Lint = rule, rule.risks, cmp.Or(v.Level, rule.Level), true
				all = append(all, v)
			}
		}
	}
	if len(unnamed) > 0 { // A harm without a name would pass for safe.
		panic(fmt.Sprintf("no rule explains a %T", unnamed[0].Fact))
	}
	return all
}

// of returns the violation with the ruling on its harm.
func (v Violation) of(rule Rule, h judge.Harm) Violation {
	v.Rule, v.Verdict, v.Level, v.Until, v.Limit = rule, h.Verdict(), Error, cmp.Or(v.Until, h.At), h.Blame == judge.Limit
	switch {
	case h.Delay > 0:
		v.Level = Warning
		v.Detail += fmt.Sprintf(" It needs a pause of %s, so it is only a warning.", Duration(h.Delay))
	case h.Blame == judge.Unknown:
		v.Level = Warning
	case v.Limit:
		v.Detail += " A fault has taken the lock from its holder, which no client can prevent."
	}
	return v
}
