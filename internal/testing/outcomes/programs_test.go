//go:build outcomes

package outcomes

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

// bug is a program with the finding that describes its bug.
type bug struct {
	arguments string
	level     rules.Level
	rule      string
	// line is a part of the line to blame, and detail a part of the explanation.
	line, detail string
}

const (
	flagSchema  = " --postgres integer-flag/schema.sql"
	claimSchema = " --postgres unique-claim/schema.sql --once *"
	// A bug and its twin get the narrowest profile that reveals the bug, which is everyday unless they name one.
	everyday, pauses = "--profile everyday ", " --profile pauses"
	// Most bugs show under plain contention, which comes first, and some once the holder has been killed.
	first, killed = "--budget 1 ", "--budget 5 "
)

var bugs = []bug{
	{"reentrant-owner/bug.mjs", rules.Error, "overlap-without-fault", "redis.enter(", "lock:points"},
	{"lock-order/bug.mjs", rules.Error, "deadlock", "redis.set(key", "lock:account:bob"},
	{"daily-job/bug.mjs", rules.Warning, "reruns-periodic-job", "redis.eval(RELEASE", "24 h"},
	{"daily-job/bug.mjs --once *", rules.Error, "repeated-effect", "fetch(", "mail.internal"},
	{"idempotency-key/bug.py", rules.Error, "repeated-effect", "urlopen(", "payouts"},
	{"idempotency-key/bug.py --once *", rules.Error, "repeated-effect", "urlopen(", "payouts"},
	{"key-case/bug.py", rules.Error, "lost-update", "db.lock(", "lock:credit:An@Example.com"},
	{"heartbeat-dies/buggy.py", rules.Error, "overlap-after-fault", "db.eval(OWNED % \"'expire'", "lock:scan"},
	{"release-forgotten/buggy.js", rules.Warning, "refused-by-own-lock", "db.set(key", "lock:page"},
	{"grant-after-giving-up/buggy.js", rules.Error, "stranded-lock", "db.set('lock:mail'", "never releases"},
	{"integer-flag/buggy.js" + flagSchema, rules.Error, "overlap-without-fault", "SET is_locked = 1", "lease:job_lock/1"},
	{"waiter-behind-dead-key/buggy.py", rules.Error, "never-expires", `db.set("lock:job"`, "no TTL"},
	{"random-key/buggy.py", rules.Error, "lost-update", "lock.acquire(", ":stock, and"},
	{"key-name/buggy.py", rules.Error, "lost-update", "store.get(", "before it has the lock"},
	{"unique-claim/buggy.js" + claimSchema, rules.Error, "repeated-effect", "fetch(", "mail/statements"},
}

// budgets holds, by folder, a budget that finds the bug.
var budgets = map[string]string{
	"reentrant-owner": first, "lock-order": first, "key-case": first, "integer-flag": first, "random-key": first, "key-name": first,
	"unique-claim": first, "daily-job": killed, "waiter-behind-dead-key": killed,
}

func budgetOf(arguments string) string {
	folder, _, _ := strings.Cut(arguments, "/")
	return budgets[folder]
}

var correct = []string{
	"reentrant-owner/good.mjs",
	"lock-order/good.mjs",
	"daily-job/good.mjs --once *",
	"key-case/good.py",
	"heartbeat-dies/correct.py",
	"release-forgotten/correct.js",
	"grant-after-giving-up/correct.js",
	"integer-flag/correct.js" + flagSchema,
	"waiter-behind-dead-key/correct.py",
	"random-key/fixed.py",
	"key-name/fixed.py",
	"unique-claim/fixed.js" + claimSchema,
	"fail-open/fixed.py",
	"throttle-then-lock/fixed.py",
	"busy-exception/fixed.py",
	"correct/back-off.py",
	"correct/cache-fill.py",
	"correct/cooldown.py",
	"correct/each-in-turn.py",
	"correct/heartbeat.py",
	"correct/hourly-bucket.py",
	"correct/id-in-body.py",
	"correct/metrics-counters.py",
	"correct/status-key.py",
	"correct/throttle-loop.py",
	"correct/token-cache.py",
	"correct/watch-retry.py" + pauses,
}

// secondOfTheirKind holds the programs that are left to the pinned checks, each for a cheaper one that is like it.
var secondOfTheirKind = []string{
	"idempotency-key/bug.py", "idempotency-key/bug.py --once *", // unique-claim
	"reentrant-owner/bug.mjs", "reentrant-owner/good.mjs", // integer-flag
	"daily-job/bug.mjs", "daily-job/bug.mjs --once *", "daily-job/good.mjs --once *", // unique-claim
	"key-case/bug.py", "key-case/good.py", // random-key
	"correct/token-cache.py",      // correct/cache-fill.py
	"correct/throttle-loop.py",    // throttle-then-lock/fixed.py
	"correct/back-off.py",         // lock-order/good.mjs
	"correct/each-in-turn.py",     // correct/hourly-bucket.py
	"correct/heartbeat.py",        // correct/status-key.py
	"correct/cooldown.py",         // throttle-then-lock/fixed.py
	"correct/metrics-counters.py", // correct/hourly-bucket.py
}

// testedWithFlags holds the correct programs that pass in flags_test.go.
var testedWithFlags = []string{"correct/smoothed-duration.py", "flags/digest.py", "flags/guarded.py", "idempotency-key/good.py"}

// undecidable holds programs whose requests cannot show whether they are correct, with what a result
// has to say unless it is a failure. A failure has to say how to settle it.
var undecidable = map[string]string{
	"fail-open/buggy.py":        "its work is invisible",
	"correct/quiet-cooldown.py": "writes to no simulated server",
	"correct/shared-memory.mjs": "logs no markers",
}

func TestBugsAreFound(t *testing.T) {
	t.Parallel()
	for _, b := range bugs {
		t.Run(b.arguments, func(t *testing.T) {
			if slices.Contains(secondOfTheirKind, b.arguments) {
				pinned.Only(t)
			}
			t.Parallel()
			budget := ""
			if b.level == rules.Error { // A warning needs a verdict.
				budget = budgetOf(b.arguments)
			}
			r := simruntest.Result(t, "--fail-fast "+budget+everyday+b.arguments)
			want := map[rules.Level]testreport.Status{rules.Error: testreport.Fail, rules.Warning: testreport.Pass}[b.level]
			require.Equal(t, want, r.Status, simruntest.Describe(r))
			found := simruntest.RequireFinding(t, r, b.rule, b.line)
			require.Equal(t, b.level, found.Level)
			require.Contains(t, found.Detail, b.detail)
		})
	}
}

// withProfile selects the faults for a correct program, which are all of them under LOCKSIM_PINNED. The last flag counts.
func withProfile(arguments string) string {
	if pinned.On() {
		return arguments + " --profile anything"
	}
	return everyday + arguments
}

func TestCorrectProgramsPass(t *testing.T) {
	t.Parallel()
	for _, arguments := range correct {
		t.Run(arguments, func(t *testing.T) {
			t.Parallel()
			if slices.Contains(secondOfTheirKind, arguments) {
				pinned.Only(t)
			}
			simruntest.RequireTwin(t, simruntest.Result(t, withProfile(arguments)))
		})
	}
}

func TestUndecidableProgramsGetAdvice(t *testing.T) {
	t.Parallel()
	for program, caveat := range undecidable {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := simruntest.Run(t, withProfile(program)+" --verbose")
			text := strings.Join(strings.Fields(stdout), " ")
			if code == simruntest.Fail {
				require.Regexp(t, "--allow|--ignore-data", text)
				return
			}
			require.Contains(t, []int{simruntest.Pass, simruntest.Inconclusive}, code, stderr)
			require.Contains(t, text, caveat)
			if strings.Contains(text, "its work is invisible") {
				require.NotContains(t, text, "Not affected")
			}
		})
	}
}

func TestEveryProgramHasAnAnswer(t *testing.T) {
	answered := map[string]bool{lostClose: true}
	for _, program := range testedWithFlags {
		answered[program] = true
	}
	for _, b := range bugs {
		answered[strings.Fields(b.arguments)[0]] = true
	}
	for _, arguments := range correct {
		answered[strings.Fields(arguments)[0]] = true
	}
	paths, err := filepath.Glob("testdata/*/*")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		program := strings.TrimPrefix(path, "testdata/")
		if slices.Contains(testedByTheJudge, filepath.Dir(program)) {
			continue
		}
		if !strings.HasPrefix(program, "node_modules/") && !strings.HasSuffix(program, ".sql") && !strings.HasSuffix(program, "__pycache__") {
			require.True(t, answered[program] || undecidable[program] != "", program)
		}
	}
}

const lostClose = "lost-close/worker.js"

// The close is lost in the partition. TCP sends it again, and the server then frees the session's lock.
func TestCloseDuringAPartitionEndsTheSession(t *testing.T) {
	t.Parallel()
	result := simruntest.Result(t, lostClose+" --postgres integer-flag/schema.sql --profile cuts")
	require.True(t, slices.ContainsFunc(result.Faults, func(f testreport.Fault) bool { return f.ID == "partition" && f.TwoHolders }))
}
