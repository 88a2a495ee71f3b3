// Package rules finds bugs in a user's lock code. Each rule is a pure function
// of one recorded run. Rules look at effects on the server and never at command
// text, so they hold for scripts, hashes and unknown libraries.
//
// Outcomes decide, and rules explain: harm that is no limit of the design is a
// finding even if only a fallback rule describes it.
//
// Each rule has a file of its name, with its declaration and its check, and a
// test file with planted bugs and their correct twins. To add a rule, write both,
// list them in [All] and in rules_test.go, and run go test ./docs -update.
package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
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

	// fallback marks a rule for harm that no other error explains.
	fallback bool
	// check returns the violations in a run, without their Rule.
	check func(*Run) []Violation
}

// The names of the rules that other packages refer to.
const (
	OverlapWithoutFault = "overlap-without-fault"
	ReleasesForeignLock = "releases-foreign-lock"
	OverlapAfterFault   = "overlap-after-fault"
	StaleWrite          = "stale-write"
	RepeatedEffect      = "repeated-effect"
	OutlivesLease       = "outlives-lease"
)

// All returns the rules, in the order in which findings are reported.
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
		crashesAfterRelease,
		breaksInvariant,
		overlapAfterFault,
		staleWrite,
		acceptsTwice,
		repeatedEffect,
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
	// Level and Fix replace those of the rule, unless they are empty.
	Level Level
	Fix   string
	// Until is the moment by which the run has shown the violation.
	Until evidence.Moment
}

// Check returns the violations of all rules in a run.
func Check(run *Run) []Violation {
	var all []Violation
	for _, rule := range All() {
		if rule.fallback && slices.ContainsFunc(all, func(v Violation) bool { return v.Level == Error }) {
			continue
		}
		for _, v := range rule.check(run) {
			v.Rule, v.Level = rule, cmp.Or(v.Level, rule.Level)
			all = append(all, v)
		}
	}
	return all
}
