package judge

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/interpret"
	"locksim/internal/testing/logtest"
)

func verdictsOn(h *history.History) check.Verdicts { return Verdicts(check.Read(h)) }

// TestJudge: what is wrong is certain where it is so in every order of things that the log allows, and
// possible where it is in one. All is in milliseconds.
func TestJudge(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	const w1 = "0 w1 invoke acquire; 10 w1 ok acquire; "
	const both = w1 + "500 w2 invoke acquire; 510 w2 ok acquire; "
	const good, late = "kept exclusive none ok", "broken overlapping none ok"
	for _, c := range []struct {
		name, log         string
		r                 interpret.Reading
		certain, possible string
	}{
		{"one after the other", w1 + "400 w1 invoke release; 410 w1 ok release; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{}, good, good},
		// w1 begins to give it back at 400, and w2 has it at 510. Clocks that are 120 ms apart hide that w2 had it first.
		{"clocks that could hide it", w1 + "400 w1 invoke release; 410 w1 ok release; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{Clocks: 120 * ms}, good, late},
		{"clocks that could not", w1 + "400 w1 invoke release; 410 w1 ok release; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{Clocks: 100 * ms}, good, good},
		// Both have it for 90 ms.
		{"two at once", both + "600 w1 invoke release; 610 w1 ok release", interpret.Reading{}, late, late},
		{"two at once by clocks that are good enough", both + "600 w1 invoke release; 610 w1 ok release", interpret.Reading{Clocks: 80 * ms}, late, late},
		{"two at once, or not", both + "600 w1 invoke release; 610 w1 ok release", interpret.Reading{Clocks: 100 * ms}, good, late},
		{"at the same instant", w1 + "510 w2 invoke acquire; 510 w1 invoke release; 510 w2 ok acquire; 520 w1 ok release", interpret.Reading{}, good, good},
		{"it had expired", both + "600 w1 invoke release; 610 w1 fail release", interpret.Reading{Term: 500 * ms}, "kept overlapping none ok", "kept overlapping none ok"},
		{"a line has its own term", "0 w1 invoke acquire; 10 w1 ok acquire term=500ms; 500 w2 invoke acquire; 510 w2 ok acquire; 600 w1 invoke release; 610 w1 fail release", interpret.Reading{}, "kept overlapping none ok", "kept overlapping none ok"},
		{"prolonged", "0 w1 invoke acquire; 10 w1 ok acquire; 300 w1 invoke extend; 310 w1 ok extend; 510 w2 invoke acquire; 520 w2 ok acquire; 600 w1 invoke release; 610 w1 fail release", interpret.Reading{Term: 400 * ms}, late, late},
		{"a release that failed", w1 + "400 w1 invoke release; 410 w1 fail release; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{}, "broken exclusive none ok", "broken exclusive none ok"},
		{"a release that may have failed", w1 + "400 w1 invoke release; 410 w1 fail release; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{Effective: true}, good, good},
		{"a release without an answer", w1 + "400 w1 invoke release; 410 w1 info release; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{}, good, good},
		{"twice taken, once released", w1 + "20 w1 invoke acquire; 30 w1 ok acquire; 400 w1 invoke release; 410 w1 ok release; 500 w2 invoke acquire; 510 w2 ok acquire; 600 w1 invoke release; 610 w1 ok release", interpret.Reading{Counts: true}, late, late},
		{"twice taken, and once is enough", w1 + "20 w1 invoke acquire; 30 w1 ok acquire; 400 w1 invoke release; 410 w1 ok release; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{}, good, good},
		{"two locks", "0 w1 invoke acquire lock=a; 10 w1 ok acquire lock=a; 500 w2 invoke acquire lock=b; 510 w2 ok acquire lock=b", interpret.Reading{}, good, good},
		{"released by another process of the owner", "0 w1 invoke acquire owner=x; 10 w1 ok acquire owner=x; 400 w3 invoke release owner=x; 410 w3 ok release owner=x; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{}, good, good},
		{"began before the log", "0 w1 invoke release; 10 w1 ok release; 500 w2 invoke acquire; 510 w2 ok acquire", interpret.Reading{}, good, good},
		{"a write too late", both + "520 w2 invoke write; 530 w2 ok write; 540 w1 invoke write; 550 w1 ok write", interpret.Reading{Term: 400 * ms}, "kept overlapping damaged ok", "kept overlapping damaged ok"},
		{"two writes at the same time", both + "520 w2 invoke write; 525 w1 invoke write; 530 w2 ok write; 550 w1 ok write", interpret.Reading{Term: 400 * ms}, "kept overlapping none ok", "kept overlapping damaged ok"},
		{"a write without an answer", both + "520 w2 invoke write; 530 w2 ok write; 540 w1 invoke write; 550 w1 info write", interpret.Reading{Term: 400 * ms}, "kept overlapping none ok", "kept overlapping none ok"},
		{"lost between a read and a write", "0 w1 invoke read; 10 w1 ok read; 20 w2 invoke write; 30 w2 ok write; 40 w1 invoke write; 50 w1 ok write", interpret.Reading{}, "none none damaged ok", "none none damaged ok"},
		{"read and written in turn", "0 w1 invoke read; 10 w1 ok read; 20 w1 invoke write; 30 w1 ok write; 40 w2 invoke write; 50 w2 ok write", interpret.Reading{}, "none none none ok", "none none none ok"},
		{"only how it ended", "10 w1 ok acquire; 400 w1 ok release; 510 w2 ok acquire", interpret.Reading{}, good, good},
		{"only how it ended, and two at once", "10 w1 ok acquire; 510 w2 ok acquire; 600 w1 ok release", interpret.Reading{}, late, late},
		{"who extends it has had it", "10 w1 ok extend; 510 w2 ok acquire; 600 w1 ok release", interpret.Reading{}, late, late},
		{"told that it is lost, and stopped", "10 w1 ok acquire; 500 w1 fail extend; 510 w2 ok acquire; 600 w2 ok release; 700 w1 ok acquire; 800 w1 ok release", interpret.Reading{Term: 400 * ms}, good, good},
		{"died, and came back", "10 w1 ok acquire; 100 w1 info exit; 510 w2 ok acquire; 600 w2 ok release; 700 w1 ok acquire; 800 w1 ok release", interpret.Reading{Term: 400 * ms}, good, good},
		{"taken by another in between", "10 w1 ok acquire; 510 w2 ok acquire; 600 w2 ok release; 700 w1 ok acquire; 800 w1 ok release", interpret.Reading{Term: 400 * ms}, "kept overlapping none ok", "kept overlapping none ok"},
		{"a hold shorter than the clock's resolution, inside another", "0 w1 ok acquire; 500 w2 ok acquire; 500 w2 ok release; 900 w1 ok release", interpret.Reading{}, late, late},
		{"several such holds at a handover", "0 w1 ok acquire; 500 w2 ok acquire; 500 w2 ok release; 500 w1 ok release; 500 w3 ok acquire; 900 w3 ok release", interpret.Reading{}, good, good},
		{"a renewal has the TTL of its grant", "0 w1 ok acquire term=100ms; 50 w1 ok extend; 60 w1 ok exit; 200 w2 ok acquire", interpret.Reading{}, good, good},
		{"who waits when it ends", w1 + "500 w1 invoke release; 510 w1 ok release; 600 w2 invoke acquire", interpret.Reading{}, "kept exclusive none unknown", "kept exclusive none unknown"},
	} {
		l := logtest.Log(t, c.log)
		says := func(worst bool) string {
			c.r.Worst = worst
			v := verdictsOn(logtest.History(l, c.r))
			return fmt.Sprint(v.Promise.Status, " ", v.Belief.Status, " ", v.Damage.Status, " ", v.Progress.Status)
		}
		require.Equal(t, c.certain, says(false), "%s: certain", c.name)
		require.Equal(t, c.possible, says(true), "%s: possible", c.name)
	}
}

// TestPublic: histories that others hold for right or wrong. The first are the controls of
// kahunakv/kahuna-jepsen (test/kahuna/workload/lock_test.clj), with a lease of 10 s. The last is the end
// of Knossos's data/mutex/bad/etcd.edn, in milliseconds: for its authors a release that failed was not
// done, so 0 gets a lock that 3 has.
func TestPublic(t *testing.T) {
	t.Parallel()
	lease := interpret.Reading{Term: 10 * time.Second}
	for _, c := range []struct {
		name, log string
		r         interpret.Reading
		want      check.Status
	}{
		{"an overlap", "0 A invoke acquire; 1000 A ok acquire; 2000 B invoke acquire; 3000 B ok acquire", lease, check.Broken},
		{"explained by expiry", "0 A invoke acquire; 1000 A ok acquire; 11000 B invoke acquire; 12000 B ok acquire", lease, check.Kept},
		{"a token that goes back", "0 A invoke acquire; 1000 A ok acquire token=5; 1100 A invoke release; 1200 A ok release; 2000 B invoke acquire; 3000 B ok acquire token=3", lease, check.Broken},
		{"a token used again by another", "0 A invoke acquire; 1000 A ok acquire token=5; 1100 A invoke release; 1200 A ok release; 2000 B invoke acquire; 3000 B ok acquire token=5", lease, check.Broken},
		{"the same holder again", "0 A invoke acquire; 1000 A ok acquire token=5; 2000 A invoke acquire; 3000 A ok acquire token=5", lease, check.Kept},
		{"at the same time", "0 A invoke acquire; 500 B invoke acquire; 1000 B ok acquire token=4; 1100 B invoke release; 1200 B ok release; 3000 A ok acquire token=5", lease, check.Kept},
		{"etcd", "29000 3 invoke acquire; 29001 0 invoke acquire; 29421 3 ok acquire; 29589 3 invoke release; 32085 0 ok acquire; 32094 3 fail release", interpret.Reading{}, check.Broken},
	} {
		v := verdictsOn(logtest.History(logtest.Log(t, c.log), c.r))
		require.Equal(t, c.want, v.Promise.Status, c.name)
	}
}
