package trial_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/check"
	"locksim/faults"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/sim"
	"locksim/tell"
	"locksim/trial"
)

// worded is the lock that many programs write: SET doc locked NX PX 10000, and a plain DEL. It
// never looks at the value, so that it works the same whatever that is.
type worded struct {
	word  string // the value of all keys; "" for one of its own for each attempt
	nodes int    // of which it wants a majority; 0 for one server
	renew string // the command that extends: PEXPIRE, or SET
	keeps redis.Persistence
}

const wordedTerm = 10 * time.Second

func (l worded) Open(w *sim.World) (models.Lock, error) {
	lock := &wordedLock{worded: l}
	for i := range max(1, l.nodes) {
		s, err := redis.Open(w, fmt.Sprint("r", i+1), redis.Config{Persistence: l.keeps})
		if err != nil {
			return nil, err
		}
		lock.servers = append(lock.servers, s)
	}
	return lock, nil
}

type wordedLock struct {
	worded
	servers  []*sim.Server
	attempts int
}

func (l *wordedLock) Acquire(p *sim.Process, key string) (models.Grant, error) {
	l.attempts++
	g := models.Grant{Term: wordedTerm, Allowance: wordedTerm/2000 + time.Millisecond, Value: l.word}
	if g.Value == "" {
		g.Value = fmt.Sprint("v", l.attempts)
	}
	var err error
	g.Votes, err = l.all(p, models.ErrHeld, "SET", key, g.Value, "NX", "PX", "10000")
	if err == models.ErrHeld && len(g.Votes) > 0 {
		_ = l.Release(p, key, g)
	}
	return g, err
}

func (l *wordedLock) Extend(p *sim.Process, key string, g models.Grant) (models.Grant, error) {
	command := []string{"PEXPIRE", key, "10000"}
	if l.renew == "SET" {
		command = []string{"SET", key, g.Value, "XX", "PX", "10000"}
	}
	votes, err := l.all(p, models.ErrNotHeld, command...)
	return models.Grant{Term: g.Term, Allowance: g.Allowance, Votes: votes}, err
}

func (l *wordedLock) Release(p *sim.Process, key string, g models.Grant) error {
	_, err := l.all(p, models.ErrNotHeld, "DEL", key)
	return err
}

// all sends a command to each server, and says no where fewer than a majority say yes.
func (l *wordedLock) all(p *sim.Process, no error, command ...string) (votes []string, err error) {
	for _, s := range l.servers {
		reply, failed := redis.Call(p, s, 50*time.Millisecond, command...)
		switch {
		case failed != nil:
			err = failed
		case reply.Yes():
			votes = append(votes, s.Name())
		}
	}
	switch {
	case len(votes) > len(l.servers)/2:
		return votes, nil
	case err == nil:
		return votes, no
	}
	return votes, err
}

// told is all that is said of a run.
func told(t *testing.T, spec trial.Spec) (check.Verdicts, string) {
	t.Helper()
	r, err := trial.Run(spec)
	require.NoError(t, err)
	var b bytes.Buffer
	require.NoError(t, tell.Timeline(&b, r.History, tell.Options{}))
	return r.Verdicts, b.String()
}

// Who pauses for too long, and then deletes what it takes for its key, is to blame for all that comes
// of it: as in the scenario plain-del, where each key has a value of its own.
func TestAPlainDelOfOneValueForAll(t *testing.T) {
	t.Parallel()
	r := trial.Test(t, trial.Spec{
		System: worded{word: "locked"},
		Cast: cast(client("c1", "until 1s; acquire every 100ms; work 1s; release"),
			client("c2", "until 3s; acquire every 100ms; work 5s; release"), client("c3", "until 12500ms; acquire every 100ms; work 1s; release")),
		Schedule: faults.MustParse("before c1.release#1  pause c1 gc 10s"),
		Latency:  sim.Every(time.Millisecond),
	})
	for i, kind := range []string{check.ConfirmedAfterLoss, check.DoubleGrant, check.LostLease} {
		b := r.Promise.Breaches[i]
		require.Equal(t, []any{kind, check.Recipe, "c1"}, []any{b.Kind, b.Blame, b.Who})
	}
	require.Len(t, r.Promise.Breaches, 3)
	require.Equal(t, []string{check.WrongRelease}, kinds(r))
	require.Equal(t, "c1", r.Damage.Events[0].Client)
}

// Whether all keys have one value or each its own: who never looks at it does the same, and is
// blamed for the same.
func TestOneValueForAll(t *testing.T) {
	t.Parallel()
	thorough.Check(t, func(r *rapid.T) {
		draw := func(of ...string) string { return rapid.SampledFrom(of).Draw(r, "draw") }
		l := worded{nodes: rapid.SampledFrom([]int{0, 3}).Draw(r, "nodes"), renew: draw("PEXPIRE", "SET")}
		if l.renew == "PEXPIRE" { // else a crash may bring back what another lock of the same client had there
			l.keeps = rapid.SampledFrom([]redis.Persistence{redis.None, redis.EverySec, redis.Snapshot}).Draw(r, "keeps")
		}
		var schedule strings.Builder
		for range rapid.IntRange(0, 3).Draw(r, "faults") {
			fmt.Fprintf(&schedule, "at %dms  %s\n", rapid.IntRange(0, 25_000).Draw(r, "at"), draw(
				"pause c1 gc 10s", "pause c1 gc 14s", "pause c2 gc 12s", "pause c1 thread 12s", "lose-reply r1>c1", "lose-reply r1>c2", "drop c1>r1",
				"delay c1>r1 10s", "delay r1>c1 40ms", "duplicate c1>r1 11s", "restart r1 power-loss", "restart r1 kill", "clock-step r1 +11s", "partition c1|r1 4s",
			))
		}
		var clients []trial.Client
		for i := range 3 {
			script := fmt.Sprintf("until %ds; acquire every 100ms; %s; work %ds; write doc; %s; release", 2*i, draw("watch every 3s", "watch every 3s ignore", "extend", "work 1s"),
				rapid.IntRange(1, 12).Draw(r, "work"), draw("work 1s", "extend", "acquire", "acquire b; work 2s; release b"))
			clients = append(clients, client(fmt.Sprint("c", i+1), script+"; "+script))
		}
		spec := trial.Spec{System: l, Cast: cast(clients...), Schedule: faults.MustParse(schedule.String()), Latency: sim.Every(time.Millisecond), Horizon: time.Minute}
		spec.Cast.Resources = []models.Resource{resource.Plain("doc")}
		want, story := told(t, spec)
		l.word = "locked"
		spec.System = l
		got, same := told(t, spec)
		require.Equal(r, story, same)
		require.Equal(r, want, got)
	})
}
