//go:build corpus && linux

package corpus

// ruleKinds says what the findings of each rule claim. A rule that is not here finds no bug of the corpus.
var ruleKinds = map[string]kind{
	"overlap-without-fault": twoHolders,
	"works-without-lock":    unlockedWork,
	"lost-update":           lostUpdate,
	"releases-foreign-lock": foreignRelease,
	"never-expires":         neverExpires,
	"release-not-sent":      strandedLock,
	"implausible-ttl":       excessiveTTL,
	"ignores-lost-lock":     hiddenLoss,
	"overlap-after-fault":   twoHolders,
	"stale-write":           lostUpdate,
	"extra-writes":          repeatedEffect,
	"repeated-effect":       repeatedEffect,
	"stalled-waiter":        stalledWaiter,
	"crashes-after-release": spuriousFailure,
	"stranded-lock":         strandedLock,
	"no-recovery":           strandedLock,
}

// state is what simrun test now says about a bug. Exactly one of foundBy and miss is set.
type state struct {
	// foundBy holds the rules that describe the bug and are errors only on the buggy version.
	foundBy []string
	// miss is the reason for a known miss.
	miss         string
	buggy, fixed answer
}

// answer is what simrun test says about one version. With foundBy, its maps cover every rule that reports an error.
type answer struct {
	result result
	// alsoTrue holds the evidence for each true error that does not describe the reported bug.
	alsoTrue map[string]string
	// falseAlarms holds the reason why each of these errors is not true.
	falseAlarms map[string]string
}

type result string

const (
	pass         result = "pass"
	fail         result = "fail"
	inconclusive result = "inconclusive"
	timedOut     result = "timed out"
)

const (
	watchWithoutMulti = "The release sends WATCH, GET and DEL without MULTI, so a pause before the DEL makes it delete the next lock."
	silentRenewal     = "The renewal thread learns that the lock is gone, and the library never tells the with block."
	dyingRenewal      = "One error reply ends the renewal thread, and the with block works on past the TTL."
	checkedByClock    = "The release reads the clock and then sends a plain DEL, and a late GETSET replaces the winner's timestamp."
	sharedPermit      = "The jobs share one identifier, so the first release removes the permit under which the other still writes."
)

var states = map[string]state{
	"redis-py-415": {
		foundBy: []string{"releases-foreign-lock"},
		buggy: answer{result: fail, alsoTrue: map[string]string{
			"renews-foreign-lock": "Of two waiters that both see an expired timestamp, the later GETSET replaces that of the winner.",
			"stranded-lock":       "That waiter then polls for the timestamp that it has written itself.",
		}},
		fixed: answer{result: pass},
	},
	"redis-py-416": {
		foundBy: []string{"releases-foreign-lock"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"redis-py-621": {
		foundBy: []string{"works-without-lock"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"redis-py-1031": {
		foundBy: []string{"releases-foreign-lock"},
		buggy: answer{result: fail, alsoTrue: map[string]string{
			"never-expires": "The acquire is SETNX and then PEXPIRE: https://github.com/redis/redis-py/issues/554",
		}},
		fixed: answer{result: pass},
	},
	"redis-py-4258": {
		miss:  "it looks like a program that does not retry a failed release, which is correct",
		buggy: answer{result: pass},
		fixed: answer{result: pass},
	},
	"python-redis-lock-35": {
		miss: "the waiter's crash is shown, but it looks like an ordinary timeout",
		buggy: answer{result: fail, alsoTrue: map[string]string{
			"ignores-lost-lock":   silentRenewal,
			"overlap-after-fault": dyingRenewal,
			"renews-foreign-lock": "The renewal is SET XX without an owner check, so after a pause it overwrites the next holder's key.",
		}},
		fixed: answer{result: fail, alsoTrue: map[string]string{"ignores-lost-lock": silentRenewal, "overlap-after-fault": dyingRenewal}},
	},
	"python-redis-lock-71": {
		foundBy: []string{"stalled-waiter"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"sherlock-66": {
		foundBy: []string{"works-without-lock"},
		buggy: answer{result: fail, alsoTrue: map[string]string{
			"crashes-after-release": "The first renewal has released the lock, so the second is refused, and the block ends with an exception.",
		}},
		fixed: answer{result: pass},
	},
	"beaker-164": {
		foundBy: []string{"never-expires"},
		buggy:   answer{result: fail, alsoTrue: map[string]string{"releases-foreign-lock": watchWithoutMulti}},
		fixed:   answer{result: fail, alsoTrue: map[string]string{"releases-foreign-lock": watchWithoutMulti}},
	},
	"celery-once-7": {
		foundBy: []string{"overlap-without-fault"},
		buggy:   answer{result: fail},
		fixed: answer{result: fail, alsoTrue: map[string]string{
			"releases-foreign-lock": "clear_lock is a plain DEL, so a task that outlasts the TTL deletes the next task's lock.",
		}},
	},
	"walrus-110": {
		foundBy: []string{"stalled-waiter"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"redlock-3": {
		foundBy: []string{"works-without-lock"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"portalocker-4.0.0": {
		miss:  "inconclusive: its lock is a subscription, counted with `PUBSUB NUMSUB`",
		buggy: answer{result: inconclusive},
		fixed: answer{result: inconclusive},
	},
	"node-redlock-2": {
		foundBy: []string{"implausible-ttl"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"redis-lock-4": {
		foundBy: []string{"stranded-lock"},
		buggy:   answer{result: fail, alsoTrue: map[string]string{"releases-foreign-lock": checkedByClock}},
		fixed:   answer{result: fail, alsoTrue: map[string]string{"releases-foreign-lock": checkedByClock}},
	},
	"redis-semaphore-175": {
		foundBy: []string{"ignores-lost-lock"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"redis-semaphore-205": {
		foundBy: []string{"crashes-after-release"},
		buggy: answer{result: fail, alsoTrue: map[string]string{
			"releases-foreign-lock": sharedPermit,
			"renews-after-release":  "As in the fixed version, no release stops the first acquire's timer.",
		}},
		fixed: answer{result: fail, alsoTrue: map[string]string{
			"releases-foreign-lock": sharedPermit,
			"renews-after-release":  "The second acquire replaces the handle of the first one's timer, so no release stops that.",
		}},
	},
	"shedlock-105": {
		foundBy: []string{"never-expires"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"spring-integration-8699": {
		foundBy: []string{"releases-foreign-lock"},
		buggy:   answer{result: fail},
		fixed:   answer{result: pass},
	},
	"redisson-2172": {
		miss:  "inconclusive: the acquire leaves no key, and the crash at the release is shown",
		buggy: answer{result: inconclusive},
		fixed: answer{result: pass},
	},
	"redisson-4197": {
		miss:  "no waiter is timed so that the release falls just before its last attempt",
		buggy: answer{result: pass},
		fixed: answer{result: pass},
	},
	"redisson-4818": {
		miss:  "the long TTL is only a warning, which the first use gets in both versions",
		buggy: answer{result: pass},
		fixed: answer{result: pass},
	},
}
