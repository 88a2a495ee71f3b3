package trial_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/clock"
	"locksim/faults"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/lease"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/sim"
	"locksim/trial"
)

func TestScriptText(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, canonical string }{
		{"until 1s; acquire; work 1s; write doc; release", ""},
		{"acquire every 100ms", "acquire"},
		{"acquire a every 50ms jitter 20ms;release a", "acquire a every 50ms jitter 20ms; release a"},
		{"acquire jitter 1s", ""},
		{"try b; extend b; look b; release b", ""},
		{"try anyway; try b anyway", ""},
		{"acquire a; try  b", "acquire a; try b"},
		{" claim  doc ;read doc;mint doc", "claim doc; read doc; mint doc"},
		{"do mailer invoice-1", ""},
		{"release retry 1s; release b retry 1500ms", "release retry 1s; release b retry 1.5s"},
		{"once doc; write doc; write doc blind; write doc as draft; write doc blind as blind; write doc and b; write doc and b blind as x", ""},
		{"work 90s", "work 1m30s"},
		{"watch every 3s", ""},
		{"watch every 3s times 5", ""},
		{"watch every 3s times 1 main ignore", ""},
		{"watch b every 3300ms main ignore; check; check b", "watch b every 3.3s main ignore; check; check b"},
		{"watch every 3s quit", ""},
	} {
		s, err := trial.ParseScript(c.text)
		require.NoError(t, err)
		if c.canonical == "" {
			c.canonical = c.text
		}
		require.Equal(t, c.canonical, s.String())
	}
}

func TestScriptErrors(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, says string }{
		{"", `step 1, "": there is nothing: want one of until, acquire, try, extend, watch, look, check, work, once, read, write, claim, mint, do, program, release`},
		{"acquire; fly", `step 2, "fly": no verb "fly": want one of until, acquire, try, extend, watch, look, check, work, once, read, write, claim, mint, do, program, release`},
		{"work", `step 1, "work": there is "" after work: want a duration such as 1s, not negative`},
		{"work -1s", `step 1, "work -1s": there is "-1s" after work: want a duration such as 1s, not negative`},
		{"write", `step 1, "write": want a resource, such as write doc`},
		{"write doc deaf", `step 1, "write doc deaf": there is "deaf" after it: want the end of the step`},
		{"write doc and", `step 1, "write doc and": there is "" after and: want another resource`},
		{"write doc and doc", `step 1, "write doc and doc": there is "doc" after and: want another resource`},
		{"write doc as", `step 1, "write doc as": there is nothing after as: want a value`},
		{"write doc as a b", `step 1, "write doc as a b": there is "b" after it: want the end of the step`},
		{"read doc blind", `step 1, "read doc blind": there is "blind" after it: want the end of the step`},
		{"do mailer", `step 1, "do mailer": want a resource and an effect, such as do mailer invoice-1`},
		{"release a b", `step 1, "release a b": there is "b" after it: want the end of the step`},
		{"release retry", `step 1, "release retry": there is "" after retry: want a duration such as 1s, not negative`},
		{"release retry 0s", `step 1, "release retry 0s": retry 0s: want more than 0s`},
		{"acquire retry 1s", `step 1, "acquire retry 1s": there is "retry" after it: want the end of the step`},
		{"acquire every soon", `step 1, "acquire every soon": there is "soon" after every: want a duration such as 1s, not negative`},
		{"watch", `step 1, "watch": want a renewal interval, such as watch every 3s`},
		{"watch every 0s", `step 1, "watch every 0s": every 0s: want more than 0s`},
		{"watch every 3s times", `step 1, "watch every 3s times": there is "" after times: want a number such as 3, at least 1`},
		{"watch every 3s times 0", `step 1, "watch every 3s times 0": there is "0" after times: want a number such as 3, at least 1`},
		{"watch every 3s main times 2", `step 1, "watch every 3s main times 2": there is "times" after it: want the end of the step`},
		{"watch every 3s ignore quit", `step 1, "watch every 3s ignore quit": there is "quit" after it: want the end of the step`},
		{"watch every 3s loudly", `step 1, "watch every 3s loudly": there is "loudly" after it: want the end of the step`},
		{"try anyway b", `step 1, "try anyway b": there is "b" after it: want the end of the step`},
		{"acquire b anyway", `step 1, "acquire b anyway": there is "anyway" after it: want the end of the step`},
		{"acquire anyway", `step 1, "acquire anyway": there is "anyway" after it: want the end of the step`},
		{"try every 1s", `step 1, "try every 1s": there is "every" after it: want the end of the step`},
	} {
		_, err := trial.ParseScript(c.text)
		require.EqualError(t, err, c.says)
	}
}

// specs draws any spec that has a text.
func specs() *rapid.Generator[trial.Spec] {
	durations := rapid.Custom(func(t *rapid.T) time.Duration {
		return time.Duration(rapid.IntRange(0, 100_000).Draw(t, "µs")) * time.Microsecond
	})
	return rapid.Custom(func(t *rapid.T) trial.Spec {
		s := trial.Spec{
			Seed:    rapid.Uint64().Draw(t, "seed"),
			Horizon: durations.Draw(t, "horizon"),
			Bound:   rapid.IntRange(0, 1000).Draw(t, "bound"),
			System: rapid.SampledFrom([]models.System{
				nil,
				&lease.Ideal{TTL: durations.Draw(t, "ttl"), Tokens: rapid.Bool().Draw(t, "tokens"), Clock: clock.Wall},
				&redis.SetNX{Release: redis.PlainDel, Persistence: redis.EverySec},
				&redis.Redlock{Drift: durations.Draw(t, "drift"), Sends: redis.Parallel, Order: map[string][]string{"c2": {"r5", "r4"}}},
			}).Draw(t, "system"),
			Schedule: schedules().Draw(t, "schedule"),
		}
		for i := range rapid.IntRange(1, 3).Draw(t, "clients") {
			line := rapid.SampledFrom(trial.MustScript(
				"until 1s; acquire; acquire b every 2s jitter 3ms; try; try anyway; try b anyway; work 0s; once doc; read doc; write doc; write doc blind as x; write doc and other; claim doc; mint doc; do doc x; program ./cmd/worker; look; check b; watch b every 3s times 4 main ignore; extend b; try {date+7h}; release; release b retry 1s"))
			s.Cast.Clients = append(s.Cast.Clients, trial.Client{
				Name: fmt.Sprint("c", i), Script: rapid.SliceOfN(line, 1, 5).Draw(t, "script"),
			})
		}
		s.Cast.Resources = rapid.SampledFrom([][]models.Resource{
			nil,
			{&resource.Store{Called: "doc", Check: resource.Compare}},
			{&resource.Mailer{Called: "doc", Idempotent: true}, &resource.Store{Called: "other"}},
		}).Draw(t, "resources")
		if rapid.Bool().Draw(t, "latency") {
			s.Latency = sim.Latency{
				Default: rapid.SliceOfN(durations, 1, 3).Draw(t, "default"),
				Links:   map[string][]time.Duration{"c1>r1": {1}, "r1>c1": {2, 3}},
			}
		}
		return s
	})
}

func schedules() *rapid.Generator[[]faults.Fault] {
	lines := faults.MustParse(`
		at 0s               clock-step r3 +11s
		at 1m0.5s           clock-rate r3 -200ppm
		before c1.write#1   pause c1 gc 14s
		after c1/renew.send#12  partition c1|r4,r5 12s
		at 500ms            restart r3 power-loss 1s`)
	return rapid.SliceOfN(rapid.SampledFrom(lines), 0, 4)
}

// TestSpecPrintParsePrint: what is printed reads back as the same spec, and
// prints the same.
func TestSpecPrintParsePrint(t *testing.T) {
	t.Parallel()
	thorough.Check(t, func(t *rapid.T) {
		spec := specs().Draw(t, "spec")
		text, err := spec.Text()
		require.NoError(t, err)
		back, err := trial.Parse(text)
		require.NoError(t, err, text)
		again, err := back.Text()
		require.NoError(t, err)
		require.Equal(t, text, again)
		require.Equal(t, spec.System, back.System)
		require.Equal(t, spec.Schedule.String(), back.Schedule.String())
		require.Equal(t, spec.Cast.Clients, back.Cast.Clients)
		require.Equal(t, spec.Latency, back.Latency)
	})
}

func TestSpecText(t *testing.T) {
	t.Parallel()
	spec := trial.Spec{
		System:   redis.SetNX{TTL: 10 * time.Second},
		Cast:     trial.Writers(2, resource.Plain("doc")),
		Schedule: faults.MustParse("before c1.write#1  pause c1 gc 14s"),
		Latency:  sim.Every(time.Millisecond),
		Seed:     1,
	}
	text, err := spec.Text()
	require.NoError(t, err)
	require.Equal(t, `system:
  redis:
    ttl: 10s
clients:
  c1: until 1s; acquire; work 1s; write doc; release
  c2: until 3s; acquire; work 1s; write doc; work 500ms; release
resources:
- store:
    name: doc
schedule: |
  before c1.write#1  pause c1 gc 14s
latency:
  default: [1ms]
seed: 1
`, text)
}

func TestSpecTextErrors(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, text, says string }{
		{"unknown field", "clients: {c1: acquire}\nsede: 1\n", `unknown field "sede"`},
		{"unknown system", "system: {raft: {}}\nclients: {c1: acquire}\n", `no system "raft": want one of lease, redis, redlock`},
		{"unknown option", "system: {lease: {tll: 1s}}\nclients: {c1: acquire}\n", `line 1, column 18: system lease: tll: unknown field "tll": want one of ttl, tokens, clock`},
		{"duration without a unit", "system: {redis: {ttl: 10}}\nclients: {c1: acquire}\n", "line 1, column 18: system redis: ttl: want a duration such as 10s"},
		{"no duration", "system: {redis: {ttl: soon}}\nclients: {c1: acquire}\n", "line 1, column 18: system redis: ttl: want a duration such as 10s"},
		{"zero for the default", "system: {redis: {ttl: 0s}}\nclients: {c1: acquire}\n", "line 1, column 18: system redis: ttl: want more than 0"},
		{"neither true nor false", "system: {redis: {deadline: often}}\nclients: {c1: acquire}\n", "line 1, column 18: system redis: deadline: want true or false"},
		{"fraction", "system: {redis: {replicas: 1.5}}\nclients: {c1: acquire}\n", "line 1, column 18: system redis: replicas: want a whole number"},
		{"list of faults", "clients: {c1: acquire}\nschedule: [at 1s kill c1]\n", "line 2, column 11: schedule: want text with a fault on each line"},
		{"unknown resource", "resources: [{disk: {name: doc}}]\nclients: {c1: acquire}\n", `no resource "disk": want one of store, mailer`},
		{"two systems", "system: {lease: {}, redlock: {}}\nclients: {c1: acquire}\n", "system: there are 2 names: want one"},
		{"script", "clients: {c1: fly}\n", `line 1, column 11: client c1: step 1, "fly"`},
		{"schedule", "clients: {c1: acquire}\nschedule: at noon kill c1\n", "line 2, column 14: there is \"noon\": want an instant"},
		{"schedule in a block", "clients: {c1: acquire}\nschedule: |\n  at 1s  kill c1\n\n  at noon  kill c1\n", "line 5, column 6: there is \"noon\""},
		{"delay", "clients: {c1: acquire}\nlatency: {default: [1ms, soon]}\n", "line 2, column 26: there is \"soon\": want a duration such as 1ms, or a span such as 1ms..5ms"},
		{"tag in place of a list", "resources: !!float 1\n", "line 1, column 12: there is a tag, !!float: want none"},
		{"tag in place of a latency", "latency:\n  default: !!str 1ms\n", "line 2, column 12: there is a tag, !!str: want none"},
		{"tag within", "clients: {c1: !mine acquire}\n", "line 1, column 15: there is a tag, !mine: want none"},
		{"seed with a fraction", "seed: 1.5\n", "line 1, column 7: want a whole number, 0 or more"},
		{"negative seed", "seed: -1\n", "line 1, column 7: want a whole number, 0 or more"},
		{"bound with a fraction", "bound: 2.5\n", "line 1, column 8: want a whole number"},
		{"word", "system: {redlock: {sends: by-post}}\nclients: {c1: acquire}\n", "by-post"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := trial.Parse(c.text)
			require.ErrorContains(t, err, c.says)
		})
	}
	spec := trial.Spec{System: own{}, Cast: cast(client("c1", "acquire"))}
	_, err := spec.Text()
	require.EqualError(t, err, "trial_test.own is not in the catalog, so it has no text form")
}

// TestAWordOfAMegabyte is not said again whole.
func TestAWordOfAMegabyte(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"WORD: 1", "system: {WORD: {}}", "system: {lease: {WORD: 1}}", "system: {redlock: {sends: WORD}}", "system: {lease: {ttl: WORD}}",
		"resources: [{WORD: {}}]", "resources: !WORD []", "clients: {WORD: fly}", "clients: {c1: WORD}", "clients: {c1: work WORD}",
		"clients: {c1: try a WORD}", "clients: {c1: write doc as a WORD}", "clients: {c1: until 1s+WORD}", "clients: {c1..WORD: try}",
		"clients: {WORD: try, WORD: try}", "latency: {default: [WORD]}", "seed: WORD", "horizon: WORD",
		"schedule: WORD", "schedule: at WORD", "schedule: at 1s WORD", "schedule: at 1s kill c1 WORD", "schedule: WORD: 1",
	} {
		_, err := trial.Parse(strings.ReplaceAll(text, "WORD", strings.Repeat("x", 1<<17)))
		require.Error(t, err, text)
		require.Less(t, len(err.Error()), 2000, text)
	}
}

// FuzzParse: whatever the text, it is a spec that reads back from its own text, or an error.
func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"resources: !!float 1", "latency: {default: !!str 1ms}", "resources: &a [*a]", "clients: {? [a]: x}", "clients: {<<: {c1: try}}", "- 1", "--- \n---\n", "latency: {links: {c1>r1: [1ms..2ms]}}",
		"system: {lease: {ttl: 1s}}\nclients:\n  c1: until 1s; acquire; release\nresources:\n- store: {name: doc}\nschedule: |\n  at 1s  delay c1>r1 0ms\nseed: 3",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		spec, err := trial.Parse(text)
		if err != nil {
			return
		}
		canonical, err := spec.Text()
		require.NoError(t, err)
		_, err = trial.Parse(canonical)
		require.NoError(t, err, canonical)
	})
}

// own is a system that no catalog knows.
type own struct{ models.System }

func TestParseCapsTheBound(t *testing.T) {
	t.Parallel()
	spec, err := trial.Parse("system: {redis: {}}\nclients: {c1: acquire}\nbound: 2000000000")
	require.NoError(t, err)
	require.Equal(t, 5_000_000, spec.Bound)
}
