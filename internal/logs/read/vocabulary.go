package read

import (
	"slices"
	"strings"
)

// stems is a list of word parts in lower case. Every skipped line is tested against some, for which
// regular expressions are far too slow.
type stems []string

func (s stems) occurIn(lower string) bool {
	return slices.ContainsFunc(s, func(stem string) bool { return strings.Contains(lower, stem) })
}

var (
	// reportedGrant is how a sentence says that a lock was granted.
	reportedGrant = stems{
		"acquired", "granted", "obtained", "took over", "taken over", "took lock", "took the", "got ", "stole", "claimed", "grabbed",
	}
	// grantStems and lockTopics occur in the names of events that may be grants, unless notAGrant does.
	grantStems = stems{
		"acquir", "grant", "obtain", "take", "took", "got", "locked", "stole", "steal", "claim", "grab", "seiz", "won", "elect", "promot",
	}
	lockTopics = stems{"lease", "leader", "leading", "mutex", "master", "primary", "owner", "critical", "hold"}
	notAGrant  = stems{
		"wait", "retry", "retrie", "backoff", "poll", "contend", "content", "conflict", "busy", "blocked", "skip", "reject", "deadlock",
		"fail", "error", "timeout", "expir", "request", "attempt", "queue", "stats", "status", "metric", "config", "connect",
		"standby", "follower", "unlock", "releas", "acquiring", "not_",
	}
	// successStems overrule notAGrant, as in "lock_acquired_after_retry".
	successStems = stems{"acquired", "granted", "obtained", "succe", "_ok"}
	denials      = stems{"not acquired", "not obtained", "not granted", "not be ", "already", "by another"}
	writeStems   = stems{"writ", "wrote"}
	// changeStems are writes only beside a fencing token. Alone, they are in every service's log.
	changeStems    = stems{"updat", "sav", "insert", "upsert", "commit", "persist", "stor", "delet", "appli", "apply"}
	waitStems      = stems{"wait", "attempt", "request", "acquir", "try", "block", "queue"}
	releaseStems   = stems{"releas", "unlock", "freed"}
	requestStems   = stems{"waiting", "request", "got ", "obtained"}
	operationStems = stems{"acquir", "releas", "renew", "extend", "write", "wrote"}
	successWords   = []string{"ok", "success", "succeeded", "true"}
)

// suspicion is what an unknown event name sounds like.
type suspicion uint8

const (
	harmless suspicion = iota
	unclear
	likelyGrant
	likelyWrite
)

func classify(name string) suspicion {
	lower := strings.ToLower(name)
	switch {
	case notAGrant.occurIn(lower) && !successStems.occurIn(lower):
		return harmless
	case grantStems.occurIn(lower) || lockTopics.occurIn(lower) || mentionsLock(splitWords(name)):
		return likelyGrant
	case writeStems.occurIn(lower):
		return likelyWrite
	}
	return unclear
}

// reportsGrant reports whether a sentence says that something was acquired.
func reportsGrant(lower string) bool { return reportedGrant.occurIn(lower) && !denials.occurIn(lower) }

// withoutLoggerNames removes words such as "billing.locks:" and "lock.go:12", which are on every line
// of a module whatever it says.
func withoutLoggerNames(lower string) string {
	if !strings.Contains(lower, ".") {
		return lower
	}
	return strings.Join(slices.DeleteFunc(strings.Fields(lower), func(word string) bool {
		return strings.Contains(strings.TrimRight(word, "."), ".") && !strings.Contains(word, "=") && !reportedGrant.occurIn(word)
	}), " ")
}

// splitWords returns text in lower case, with "_" between the words of camelCase: DBLockTTL gives db_lock_ttl.
func splitWords(text string) string {
	isUpper := func(i int) bool { return 'A' <= text[i] && text[i] <= 'Z' }
	isLower := func(i int) bool { return i < len(text) && 'a' <= text[i] && text[i] <= 'z' }
	var words strings.Builder
	start := 0
	for i := 1; i < len(text); i++ {
		if isUpper(i) && (isLower(i-1) || isUpper(i-1) && isLower(i+1)) {
			words.WriteString(text[start:i] + "_")
			start = i
		}
	}
	if start == 0 {
		return strings.ToLower(text)
	}
	return strings.ToLower(words.String() + text[start:])
}

// mentionsLock reports whether the result of splitWords has the word "lock", unlike "block" and "account_locked".
func mentionsLock(words string) bool {
	for {
		before, after, found := strings.Cut(words, "lock")
		if !found || before == "" {
			return found
		}
		endsOtherWord := strings.HasSuffix(before, "b") || strings.HasSuffix(before, "c")
		startsOtherWord := strings.HasPrefix(after, "ed") || strings.HasPrefix(after, "out")
		if !endsOtherWord && !startsOtherWord {
			return true
		}
		words = after
	}
}
