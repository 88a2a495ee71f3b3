package search

import (
	"fmt"
	"strings"
	"time"

	"locksim/models"
	"locksim/models/resource"
	"locksim/sim"
	"locksim/trial"
)

// Use is how a lock is used: what the question "what breaks it?" is about.
type Use struct {
	System models.System
	// Program is what both clients run, with the lock that it brings; nil for clients that use the
	// lock of System, whose servers are all that a program needs.
	Program trial.Program
	// Store is what the holder changes: an object called "doc".
	Store resource.Store
	// Renew is how often the holder extends the lock; 0: it does not, or the lock does by
	// itself.
	Renew time.Duration
	// Stops: a renewal without an answer ends the work. Otherwise the next one comes as
	// usual, and only the answer that the lock is lost ends it.
	Stops bool
	// Repeats is how often the clients' library asks again by itself where a request was not
	// answered.
	Repeats int
	// Work is how long the work takes; 0: as long as the question needs.
	Work time.Duration
	// Away is for how long a server that restarts is kept away.
	Away time.Duration

	// phase is how long after the start the holder comes: servers that count in ticks, and
	// clients that look every so often, see it at another moment of theirs.
	phase time.Duration
}

// renewing is the step of a script that renews.
func (u *Use) renewing() string {
	switch {
	case u.Renew == 0:
		return ""
	case u.Stops:
		return fmt.Sprintf("; watch every %s", u.Renew)
	}
	return fmt.Sprintf("; watch every %s again", u.Renew)
}

// beat is how often the holder writes: out of step with what happens each second. In a long
// term it writes so often.
const (
	beat  = 700 * time.Millisecond
	often = 86
)

// first is when the holder asks: a fault at 0 s comes before.
func (u *Use) first() time.Duration { return time.Millisecond + u.phase }

// holder takes the lock, and reads, works and writes
// so many rounds, for each so long. No value is written twice, or a store that compares
// values is fooled.
func (u *Use) holder(rounds int, each, retry time.Duration, start burst) trial.Script {
	var b strings.Builder
	fmt.Fprintf(&b, "until %s; acquire every %s%s", u.first(), retry, u.renewing())
	for i := range rounds {
		work := each
		if i < start.rounds {
			work = start.each
		}
		fmt.Fprintf(&b, "; read doc; work %s; write doc as a%d", work, i)
	}
	return trial.MustScript(b.String() + "; release")
}

// What the other client does once it has the lock: it writes at once and goes on; or it has
// read, and computes while the first one wakes.
var (
	atOnce = trial.MustScript("read doc; write doc as b; read doc; work 300ms; write doc as b0; read doc; work 300ms; write doc as b1; " +
		"read doc; work 300ms; write doc as b2; read doc; work 300ms; write doc as b3; work 2s; release")
	computing = trial.MustScript("read doc; work 8s; write doc as b; release")
)

// busy is somebody who uses the same servers for another lock.
var busy = trial.MustScript("try other")

// other asks from an instant on, with a wait after each refusal.
func other(from, every time.Duration, then trial.Script) trial.Script {
	return append(trial.Script{{Verb: "until", For: from}, {Verb: "acquire", Key: trial.DefaultKey, Every: every}}, then...)
}

// Pair is the run of a program's two processes, of which one begins half a second after the other:
// one for [Search].
func (u *Use) Pair() trial.Spec {
	s := u.spec(trial.MustScript("until 1ms"), trial.MustScript("until 500ms"))
	s.Horizon = 3 * time.Minute
	return s
}

// spec is the two of them. A program comes when they would.
func (u *Use) spec(holder, other trial.Script) trial.Spec {
	spec := trial.Spec{
		System: u.System,
		Cast: trial.Cast{
			Resources: []models.Resource{u.Store},
			Repeats:   u.Repeats,
			Clients:   []trial.Client{{Name: "c1", Script: holder}, {Name: "c2", Script: other}},
		},
		Latency: sim.Every(time.Millisecond),
		Linger:  12 * time.Second,
	}
	u.workload().install(&spec, u.Store.Called)
	return spec
}
