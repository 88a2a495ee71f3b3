package trial_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/internal/testing/meet"
	"locksim/models"
	"locksim/models/redis"
	"locksim/sim"
)

// takeoverLock deletes the record of a dead holder before it sets its own key. The first client to
// acquire leaves such a record behind.
type takeoverLock struct {
	// atomic makes the deletion conditional. firstDies ends the first client's acquire there.
	atomic, firstDies bool

	server *sim.Server
	seeded bool
}

func (l takeoverLock) Open(w *sim.World) (models.Lock, error) {
	var err error
	l.server, err = redis.Open(w, "r1", redis.Config{})
	return &l, err
}

func (l *takeoverLock) call(p *sim.Process, command ...string) redis.Reply {
	reply, err := redis.Call(p, l.server, time.Second, command...)
	if err != nil {
		panic(err) // No test loses a message.
	}
	return reply
}

func (l *takeoverLock) Acquire(p *sim.Process, key string) (models.Grant, error) {
	if !l.seeded {
		l.seeded = true
		l.call(p, "SET", key, "dead")
		if l.firstDies {
			return models.Grant{}, sim.ErrTimeout
		}
	}
	switch stale := l.call(p, "GET", key).Label() == "dead"; {
	case stale && l.atomic:
		l.call(p, "DELEX", key, "IFEQ", "dead")
	case stale:
		l.call(p, "DEL", key)
	}
	if !l.call(p, "SET", key, p.Name(), "NX", "PX", "10000").Yes() {
		return models.Grant{}, models.ErrHeld
	}
	return models.Grant{Term: 10 * time.Second, Value: p.Name(), Votes: []string{"r1"}}, nil
}

func (l *takeoverLock) Release(p *sim.Process, key string, g models.Grant) error {
	if !l.call(p, "DELEX", key, "IFEQ", g.Value).Yes() {
		return models.ErrNotHeld
	}
	return nil
}

func TestRacyTakeoverBlamesTheLateDelete(t *testing.T) {
	t.Parallel()
	const work, pause = "until 1s; try; work 1s; release", "before c2.send#2 pause c2 gc 100ms"
	for _, scripts := range [][]string{{work, work}, {work, work, "try; release"}} {
		lock := takeoverLock{firstDies: len(scripts) == 3}
		r := meet.Test(t, lock, pause, scripts...)
		require.Len(t, r.Damage.Events, 1)
		for _, c := range []check.Charge{r.Promise.Breaches[0].Charge, r.Belief.Windows[0].Charge, r.Damage.Events[0].Charge} {
			require.Equal(t, []any{check.Recipe, "c2"}, []any{c.Blame, c.Who})
		}

		lock.atomic = true
		r = meet.Test(t, lock, pause, scripts...)
		require.Equal(t, []check.Status{check.Kept, check.Exclusive, check.None}, []check.Status{r.Promise.Status, r.Belief.Status, r.Damage.Status})
	}
}
