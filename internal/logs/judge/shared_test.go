package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"locksim/check"
	"locksim/internal/logs/interpret"
	"locksim/internal/testing/logtest"
)

func TestSharedLocks(t *testing.T) {
	const clean, violated = "kept exclusive none ok", "broken overlapping none ok"
	words := strings.NewReplacer("READ", "ok acquire mode=read", "WRITE", "ok acquire mode=write", "PERMIT", "ok acquire permits=2", "DONE", "ok release")
	for _, c := range []struct{ name, log, want string }{
		{"two readers, then a writer", "0 a READ; 1 b READ; 2 a DONE; 3 b DONE; 4 w WRITE; 5 w DONE", clean},
		{"a writer beside a reader", "0 a READ; 1 b READ; 2 b DONE; 4 w WRITE; 5 w DONE", violated},
		{"a reader beside a writer", "0 w WRITE; 1 a READ; 2 a DONE", violated},
		{"a reader outlives its lease", "0 a READ term=2ms; 4 w WRITE; 5 w DONE", "kept overlapping none ok"},
		{"readers share a token", "0 a READ token=1; 1 b READ token=1; 2 a DONE", clean},
		{"an upgrade", "0 a READ; 1 a WRITE; 2 a DONE; 3 a DONE; 4 w WRITE; 5 w DONE", clean},
		{"an upgrade beside a reader", "0 a READ; 1 b READ; 2 a WRITE; 3 a DONE", violated},
		{"a downgrade", "0 a WRITE; 1 a READ; 2 a DONE mode=write; 3 b READ; 4 a DONE; 5 b DONE; 6 w WRITE; 7 w DONE", clean},
		{"two permits", "0 a PERMIT; 1 b PERMIT; 2 a DONE; 3 c PERMIT; 4 b DONE; 5 c DONE", clean},
		{"one too many", "0 a PERMIT; 1 b PERMIT; 3 c PERMIT; 4 b DONE", violated},
		{"one process takes both permits", "0 a PERMIT; 1 a PERMIT; 2 a DONE; 3 a DONE; 4 b PERMIT; 5 c PERMIT; 6 b DONE", clean},
		{"and another gets a third", "0 a PERMIT; 1 a PERMIT; 2 b PERMIT; 3 b DONE", "broken exclusive none ok"},
		{"holders write in any order", "0 a PERMIT; 1 b PERMIT; 2 b ok write; 3 a ok write", clean},
		{"but not after their lease", "0 a PERMIT term=1ms; 1 b PERMIT; 2 b ok write; 3 a ok write", "kept exclusive damaged ok"},
		{"readers can lose updates", "0 a READ; 1 b READ; 2 a ok read; 3 b ok write; 4 a ok write", "kept exclusive damaged ok"},
		{"two upgrades deadlock", "0 a READ; 1 b READ; 2 a invoke acquire; 3 b invoke acquire", "kept exclusive none deadlocked"},
		{"one upgrade only waits", "0 a READ; 1 b READ; 2 a invoke acquire", clean},
		{"readers do not block readers", "0 a READ lock=x; 1 b READ lock=y; 2 a invoke acquire lock=y mode=read; 3 b invoke acquire lock=x mode=read", clean},
		{"a running holder will free a permit", "0 a PERMIT; 1 b PERMIT; 2 a invoke acquire permits=2", clean},
		{"all holders want another permit", "0 a PERMIT; 1 b PERMIT; 2 a invoke acquire permits=2; 3 b invoke acquire permits=2", "kept exclusive none deadlocked"},
	} {
		h := logtest.History(logtest.Log(t, words.Replace(c.log)), interpret.Reading{})
		v := verdictsOn(h)
		assert.Equal(t, c.want, fmt.Sprint(v.Promise.Status, " ", v.Belief.Status, " ", v.Damage.Status, " ", v.Progress.Status), c.name)
		assert.Equal(t, v.Promise.Status, check.Porcupine(h, 10_000), c.name)
	}
}

// Every process keeps its lock, so the overlap lasts from the second grant to just after the last.
func TestManyHoldersKeepTheExactTotal(t *testing.T) {
	lines := make([]string, 3000)
	for i := range lines {
		lines[i] = fmt.Sprintf("%d w%d ok acquire term=1ms", i, i)
	}
	belief := verdictsOn(logtest.History(logtest.Log(t, strings.Join(lines, ";")), interpret.Reading{})).Belief
	assert.Equal(t, 2998*time.Millisecond+time.Nanosecond, belief.Total)
	assert.Less(t, len(belief.Windows), 500)
}
