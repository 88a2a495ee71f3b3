package trial_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/clock"
	"locksim/faults"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/redis"
	"locksim/models/sql"
	"locksim/sim"
	"locksim/trial"
)

// blameCase is a correct lock plus exactly one defect or fault. In its texts, A, B and C stand for
// the clients.
type blameCase struct {
	name    string
	system  models.System
	scripts []string
	// schedule is the fault, or the harmless delay that exposes the defect.
	schedule string
	// correct is the system without the defect. If it is nil, the control drops the schedule instead.
	correct models.System
	culprit string
}

// blameCases builds every case for a TTL and a moment within the first half of it.
func blameCases(ttl, moment time.Duration) []blameCase {
	f := fmt.Sprintf
	// B asks in the middle of A's lease.
	contend := []string{f("acquire; work %s; release", ttl*9/10), f("until %s; try; work 50ms; release", moment+100*time.Millisecond)}
	// A's release arrives during B's lease, and C asks after that.
	handOver := []string{"acquire; release", f("until %s; try; work %s; release", ttl+20*time.Millisecond, ttl*9/10), f("until %s; try; work 50ms; release", ttl+moment+100*time.Millisecond)}
	delayed := f("before A.release#1 delay A>r1 %s", ttl+moment)
	race := []string{"try; work 100ms; release", "until 1ms; try; work 100ms; release"}
	at := func(fault string) string { return f("at %s %s", moment, fault) }
	plain := redis.SetNX{TTL: ttl}
	return []blameCase{
		{"restart", plain, contend, at("restart r1 kill"), nil, "service r1"},
		{"clock jump", plain, contend, at(f("clock-step r1 +%s", ttl)), nil, "service r1"},
		{"failover", redis.SetNX{TTL: ttl, Replicas: 1, Lag: ttl}, contend, at("failover r1>r2"), nil, "service r2"},
		{"SQL failover", sql.Lease{TTL: ttl, Standby: true, Lag: ttl}, contend, at("failover db>db2"), nil, "service db2"},
		{"pause", plain, []string{contend[0], handOver[2]}, at(f("pause A gc %s", 2*ttl)), nil, "holder A"},
		{"plain DEL", redis.SetNX{TTL: ttl, Release: redis.PlainDel}, handOver, delayed, plain, "recipe A"},
		{"plain PEXPIRE", redis.SetNX{TTL: ttl, Extend: redis.PlainPExpire}, []string{"acquire; extend", handOver[1]},
			f("before A.extend#1 delay A>r1 %s", ttl+moment), plain, "recipe A"},
		{"own lock, clock jump", silentLock{ttl: ttl}, contend, at(f("clock-step r1 +%s", ttl)), nil, "service r1"},
		{"own lock, late release", silentLock{ttl: ttl, noOwnerCheck: true}, handOver, delayed, silentLock{ttl: ttl}, "recipe A"},
		{"own lock, paused release", silentLock{ttl: ttl, noOwnerCheck: true}, handOver,
			f("before A.send#2 pause A gc %s", ttl+moment), silentLock{ttl: ttl}, "recipe A"},
		{"own lock, check then set", silentLock{ttl: ttl, checkThenSet: true}, race, "", silentLock{ttl: ttl}, "recipe B"},
	}
}

// culprits runs the case with the given client names and returns everyone who is blamed, with the
// names mapped back to A, B and C.
func (c blameCase) culprits(t *rapid.T, runner *trial.Runner, names []string, bystanders ...trial.Client) []string {
	spec := trial.Spec{System: c.system, Latency: sim.Every(time.Millisecond)}
	spec.Schedule = faults.MustParse(strings.NewReplacer("A", names[0], "B", names[1]).Replace(c.schedule))
	spec.Cast.Clients = bystanders
	for i, script := range c.scripts {
		spec.Cast.Clients = append(spec.Cast.Clients, trial.Client{Name: names[i], Script: trial.MustScript(script)})
	}
	r, err := runner.Run(&spec)
	require.NoError(t, err)
	require.Empty(t, r.Missed)
	var blamed []string
	for _, charge := range r.Charges() {
		if charge.Blame == "" {
			continue
		}
		who := charge.Who
		if i := slices.Index(names, who); i >= 0 {
			who = "ABC"[i : i+1]
		}
		blamed = append(blamed, string(charge.Blame)+" "+who)
	}
	return blamed
}

func TestBlameByConstruction(t *testing.T) {
	t.Parallel()
	for i, named := range blameCases(time.Second, time.Second) {
		t.Run(named.name, func(t *testing.T) {
			runner := trial.NewRunner()
			defer runner.Close()
			thorough.Check(t, func(t *rapid.T) {
				ttl := rapid.IntRange(1000, 20_000).Draw(t, "TTL in ms")
				moment := time.Duration(rapid.IntRange(60, ttl/2).Draw(t, "moment in ms")) * time.Millisecond
				c := blameCases(time.Duration(ttl)*time.Millisecond, moment)[i]
				usual := []string{"c1", "c2", "c3"}

				blamed := c.culprits(t, runner, usual)
				require.Equal(t, []string{c.culprit}, slices.Compact(slices.Clone(blamed)))

				renamed := rapid.Permutation([]string{"c1", "c10", "alpha", "zulu"}).Draw(t, "names")[:3]
				require.Equal(t, blamed, c.culprits(t, runner, renamed), "after renaming the clients")

				// The bystander holds its lock too briefly, and too late, for the fault to affect it.
				start := moment + time.Duration(rapid.IntRange(1, 2*ttl).Draw(t, "bystander's start in ms"))*time.Millisecond
				bystander := trial.Client{Name: "other", Script: trial.MustScript(fmt.Sprintf("until %s; try job2; release job2", start))}
				require.Equal(t, blamed, c.culprits(t, runner, usual, bystander), "with an unrelated lock")

				if c.correct == nil {
					c.schedule = ""
				} else {
					c.system = c.correct
				}
				require.Empty(t, c.culprits(t, runner, usual), "the control")
			})
		})
	}
}

// silentLock is a lease as a user would write it: its server records nothing about its keys.
type silentLock struct {
	ttl                        time.Duration
	noOwnerCheck, checkThenSet bool

	server *sim.Server
	rows   map[string]silentRow
}

type silentRow struct {
	owner   string
	expires time.Duration
}

type silentRequest struct{ verb, key string }

func (l silentLock) Open(w *sim.World) (models.Lock, error) {
	l.rows = map[string]silentRow{}
	l.server = w.Server("r1", &l)
	return &l, nil
}

func (l *silentLock) Serve(s *sim.Server, r sim.Request) {
	q, now := r.Body.(silentRequest), s.Now(clock.Wall)
	ok := l.rows[q.key].expires < now
	switch q.verb {
	case "set":
		if ok = ok || l.checkThenSet; ok {
			l.rows[q.key] = silentRow{r.From(), now + l.ttl}
		}
	case "delete":
		if ok = !ok && (l.noOwnerCheck || l.rows[q.key].owner == r.From()); ok {
			delete(l.rows, q.key)
		}
	}
	r.Reply(ok)
}

func (l *silentLock) call(p *sim.Process, verb, key string, refusal error) error {
	ok, err := sim.Call[bool](p, l.server, silentRequest{verb, key}, 50*time.Millisecond)
	if err == nil && !ok {
		return refusal
	}
	return err
}

func (l *silentLock) Acquire(p *sim.Process, key string) (models.Grant, error) {
	if l.checkThenSet {
		if err := l.call(p, "is free", key, models.ErrHeld); err != nil {
			return models.Grant{}, err
		}
	}
	return models.Grant{Term: l.ttl}, l.call(p, "set", key, models.ErrHeld)
}

func (l *silentLock) Release(p *sim.Process, key string, _ models.Grant) error {
	return l.call(p, "delete", key, models.ErrNotHeld)
}
