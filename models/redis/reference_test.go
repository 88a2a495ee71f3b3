package redis

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/testing/thorough"
	"locksim/sim"
)

// reference is Redis in a few lines: a table with absolute dates in whole
// milliseconds, a key over when now > date, deleted when it is touched, and,
// for its append-only file, a copy of the table after each change.
type reference struct {
	table  map[string]entry
	copies []map[string]entry
	policy Persistence
	synced int   // how many of the copies
	second int64 // of the wall clock, at the last sync
}

type entry struct {
	value string
	date  int64 // never, for a key without an expiry
}

// do is the answer to a command at a wall clock of now milliseconds.
func (r *reference) do(line string, now int64) string {
	r.sync(now)
	defer r.sync(now)
	f := strings.Fields(line)
	name, key, value, date := f[0], f[1], "", int64(never)
	if len(f) > 2 {
		value = f[2]
	}
	if ms, err := strconv.ParseInt(f[len(f)-1], 10, 64); err == nil {
		date = now + ms
	}
	put := func(e entry) {
		if r.table[key] = e; e == (entry{}) {
			delete(r.table, key)
		}
		r.copies = append(r.copies, maps.Clone(r.table))
	}
	if e, ok := r.table[key]; ok && now > e.date {
		put(entry{})
	}
	e, held := r.table[key]
	mine := held && (e.value == value || name == "DEL" || name == "DELEX" && e.value == f[3])
	switch name {
	case "GET":
		if !held {
			return "$-1"
		}
		return "$" + e.value
	case "PTTL":
		switch {
		case !held:
			return ":-2"
		case e.date == never:
			return ":-1"
		}
		return fmt.Sprint(":", e.date-now)
	case "INCR":
		n, _ := strconv.Atoi(e.value)
		put(entry{strconv.Itoa(n + 1), never})
		return fmt.Sprint(":", n+1)
	case "SET":
		if held && len(f) > 3 && f[3] == "NX" {
			return "$-1"
		}
		put(entry{value, date})
		return "+OK"
	case "set-or-expire":
		mine = mine || !held
	}
	switch {
	case !mine:
		return ":0"
	case strings.HasSuffix(name, "expire"):
		put(entry{value, date})
	default:
		put(entry{})
	}
	return ":1"
}

// sync is what happens to the file of everysec at a wall clock of now milliseconds.
func (r *reference) sync(now int64) {
	if len(r.copies) > r.synced && now/1000 > r.second {
		r.synced, r.second = len(r.copies), now/1000
	}
}

func (r *reference) crash(how string, now int64) {
	r.sync(now)
	switch {
	case r.policy == None:
		r.copies = nil
	case r.policy == EverySec && how == "POWER":
		r.copies = r.copies[:r.synced]
	}
	r.synced, r.second = len(r.copies), now/1000
	r.table = map[string]entry{}
	if n := len(r.copies); n > 0 {
		r.table = maps.Clone(r.copies[n-1])
	}
}

// lines draws a script for act. Durations are few and small, so that boundaries are met.
func lines() *rapid.Generator[[]string] {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) string {
		pick := func(words ...string) string { return rapid.SampledFrom(words).Draw(t, "word") }
		line := pick(
			"SET K V NX PX T", "SET K V NX PX T", "SET K V NX PX T", "SET K V NX", "SET K V", "GET K", "DEL K", "DELEX K IFEQ V", "INCR n",
			"PTTL K", "PTTL K", "compare-delete K V", "compare-expire K V T", "set-or-expire K V T", "STEP J", "RATE R", "KILL", "POWER",
			"WAIT W", "WAIT W", "WAIT W", "WAIT W", "WAIT W", "WAIT W", "WAIT W", "WAIT W",
		)
		return strings.NewReplacer(
			" K", " "+pick("k", "k", "l"), " V", " "+pick("a", "b"), " T", " "+pick("1", "2", "500", "2000"),
			" W", " "+pick("1ns", "999.999µs", "1ms", "2ms", "3.000001ms", "499ms", "1s"),
			" J", " "+pick("1ms", "-1ms", "500µs", "1s", "-1s", "-1h"), " R", " "+pick("0", "100000000", "-100000000", "200000"),
		).Replace(line)
	}), 1, 90)
}

// The node answers as the reference does, whatever its clock does and whenever it
// crashes.
func TestNodeAgainstReference(t *testing.T) {
	w := sim.New()
	defer w.Close()
	thorough.Check(t, func(t *rapid.T) {
		script := lines().Draw(t, "script")
		ref := &reference{table: map[string]entry{}}
		ref.policy = rapid.SampledFrom([]Persistence{None, EverySec, Always}).Draw(t, "persistence")
		w.Reset(sim.Config{})
		n := openNode(w, "r1", Config{Persistence: ref.policy}, nil)
		n.server.BeforeStep(nil) // the reference deletes nothing unasked; see TestExpiryUnasked
		var got, want []string
		w.Go("c1", func(p *sim.Process) {
			for _, line := range script {
				now := n.now()
				said := act(p, n, line)
				switch what, _, _ := strings.Cut(line, " "); what {
				case "STEP", "RATE":
				case "WAIT":
					ref.sync(n.now())
				case "KILL", "POWER":
					ref.crash(what, now)
				default:
					got, want = append(got, line+"  "+said), append(want, line+"  "+ref.do(line, now))
				}
			}
		})
		require.NoError(t, w.Run())
		require.Equal(t, want, got)
	})
}
