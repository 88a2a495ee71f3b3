// Package rules finds bugs in a user's lock code. Each rule is a pure function
// of one recorded run. Rules look at effects on the server and never at command
// text, so they hold for scripts, hashes and unknown libraries.
package rules

import (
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

// Rule is one kind of bug.
type Rule struct {
	Name  string
	Level Level
	// Summary states the bug, and Fix its usual remedy.
	Summary, Fix string
	check        func(*Run) []Violation
}

// The names of the rules that other packages refer to.
const (
	OverlapWithoutFault = "overlap-without-fault"
	ReleasesForeignLock = "releases-foreign-lock"
	OutlivesLease       = "outlives-lease"
)

// All returns the rules, in the order in which findings are reported.
func All() []Rule {
	return []Rule{
		{"works-without-lock", Error, "the program works without holding the lock",
			"treat an error, a timeout and a refusal alike as \"not acquired\", and finish all writes before the release.",
			worksWithoutLock},
		{OverlapWithoutFault, Error, "two clients hold the lock without any fault",
			"acquire in one atomic step (SET NX PX, or a conditional UPDATE), and make the TTL outlast the work or renew it. Check the TTL's unit.",
			overlapWithoutFault},
		{ReleasesForeignLock, Error, "deletes another client's lock",
			"use a unique token, and compare and delete in one atomic step (a Lua script, DELEX IFEQ, or WHERE owner = $1).",
			releasesForeignLock},
		{"renews-foreign-lock", Error, "renews another client's lock",
			"use a unique token, and compare and renew in one atomic step (a Lua script, SET IFEQ, or WHERE owner = $1).",
			renewsForeignLock},
		{"never-expires", Error, "a dead client can block the lock for ever",
			"set the key and its TTL in one command (SET NX PX), and keep the TTL in every later write.",
			neverExpires},
		{"ignores-lost-lock", Error, "writes go on after the lock is lost",
			"cancel the work when a renewal is refused. After a renewal error, retry or cancel.",
			ignoresLostLock},
		{OutlivesLease, Error, "the holder works on after its lease is over",
			"end the work as soon as the client library gives up the lease, and before any release.",
			outlivesLease},
		{"shared-session", Error, "two mutexes share a session and do not exclude each other",
			"give each contender a session of its own, or take a local mutex first.",
			sharedSession},
		{"release-not-sent", Error, "the release does not free the lock",
			"release with the key and token of the acquire, and with a context that is not cancelled (context.WithoutCancel).",
			releaseNotSent},
		{"renews-after-release", Error, "renewal goes on after the release",
			"stop the renewal loop before the release, also when the release fails.",
			renewsAfterRelease},
		{"releases-on-wrong-connection", Error, "the release uses another connection than the acquire",
			"take one connection out of the pool and keep it from acquire to release, or use a lock that ends with the transaction.",
			releasesOnWrongConnection},
		{"works-after-reconnect", Error, "work goes on after the lock's connection is lost",
			"do the protected work on the connection that holds the lock, and stop when that connection fails.",
			worksAfterReconnect},
		{"expires-by-client-clock", Error, "a client's clock decides when the lease expires",
			"compute and compare the expiry on the server (now() in SQL), and pass only the duration.",
			expiresByClientClock},
		{"lost-update", Error, "a write overwrites an update that it has not seen",
			"read under the lock or with SELECT ... FOR UPDATE, compute the value in the UPDATE, or check a version in its WHERE clause.",
			lostUpdate},
		{"breaks-invariant", Error, "the data breaks your invariant",
			"make related writes in one transaction, and let the database check each of them (a version, a fencing token or a constraint).",
			breaksInvariant},
		{"expired-on-arrival", Warning, "acquire can return an expired lock",
			"read a monotonic clock before each attempt, and stop the work once the TTL has passed since then.",
			expiredOnArrival},
		{"implausible-ttl", Warning, "the TTL is far longer than the work",
			"check the TTL's unit (EX takes seconds, PX milliseconds), or use a short TTL and renew it.",
			implausibleTTL},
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
	// Until is the moment by which the run has shown the violation.
	Until evidence.Moment
}

// Check returns the violations of all rules in a run.
func Check(run *Run) []Violation {
	var all []Violation
	for _, rule := range All() {
		for _, v := range rule.check(run) {
			v.Rule = rule
			all = append(all, v)
		}
	}
	return all
}
