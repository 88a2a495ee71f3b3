package explore_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/tell"
)

func targetOf(program guesttest.Program) explore.Target {
	return explore.Target{Program: process.Program{Path: "job", Runtime: program}, System: redis.SetNX{},
		Resources: []models.Resource{resource.Plain("doc")}, OtherTraffic: true}
}

// outcome is a result with its text, which a failing test logs.
type outcome struct {
	*testreport.Result
	text string
}

func outcomeOf(t *testing.T, report *explore.Report) outcome {
	result := testreport.New(report, testreport.Options{Program: "job", Replay: func(id string) string { return id }})
	var text strings.Builder
	require.NoError(t, result.WriteText(&text, tell.Options{}))
	t.Log(&text)
	return outcome{result, strings.Join(strings.Fields(text.String()), " ")}
}

func test(t *testing.T, program guesttest.Program, changes ...func(*explore.Target)) outcome {
	target := targetOf(program)
	for _, change := range changes {
		change(&target)
	}
	report, err := explore.Test(t.Context(), target, explore.Options{})
	require.NoError(t, err)
	return outcomeOf(t, report)
}

func on(system models.System) func(*explore.Target) {
	return func(t *explore.Target) { t.System = system }
}

func (o outcome) rules(level rules.Level) (names []string) {
	for _, f := range o.Findings {
		if f.Level == level {
			names = append(names, f.Rule)
		}
	}
	return slices.Compact(names)
}

func (o outcome) fault(t *testing.T, id string) testreport.Fault {
	i := slices.IndexFunc(o.Faults, func(f testreport.Fault) bool { return f.ID == id })
	require.GreaterOrEqual(t, i, 0, "%s was not tested", id)
	return o.Faults[i]
}

// requireBug requires that one rule is broken, first at the line with a comment.
func (o outcome) requireBug(t *testing.T, rule, comment string) {
	require.Equal(t, testreport.Fail, o.Status)
	require.Equal(t, []string{rule}, o.rules(rules.Error))
	source, err := os.ReadFile(o.Findings[0].File)
	require.NoError(t, err)
	require.Contains(t, strings.Split(string(source), "\n")[o.Findings[0].Line-1], comment)
}

func TestCorrectRecipesPass(t *testing.T) {
	t.Parallel()
	for name, r := range correct {
		for _, r.unmarked = range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				o := test(t, r.run)
				require.Equal(t, testreport.Pass, o.Status)
				require.Equal(t, explore.Lock{Keys: []string{key}, Data: []string{"http://doc"}, TTL: 10 * time.Second, Inferred: r.unmarked}, o.Lock)
				require.True(t, o.fault(t, "restart").TwoHolders)
				require.Equal(t, "overwritten", o.fault(t, "pause").Data)
				for _, harmless := range []string{"contention", "short-pause", "kill", "reset", "lost-reply", "sigterm"} {
					require.Zero(t, o.fault(t, harmless).Row, harmless)
				}
			})
		}
	}
}

func TestPlantedBugsAreFoundAtTheirLines(t *testing.T) {
	t.Parallel()
	for name, bug := range planted {
		t.Run(name, func(t *testing.T) { test(t, bug.run).requireBug(t, bug.rule, "BUG "+name) })
	}
}

func TestPlantedBugsAreFoundWithoutMarkers(t *testing.T) {
	t.Parallel()
	needMarkers := []string{"no release", "wrong token", "leaked renewal", "one permit too many"}
	for name, bug := range planted {
		if bug.unmarked = true; !slices.Contains(needMarkers, name) {
			t.Run(name, func(t *testing.T) { require.Equal(t, bug.rule, test(t, bug.run).Findings[0].Rule) })
		}
	}
}

func TestContenderIsAlignedWithEveryShape(t *testing.T) {
	t.Parallel()
	shapes := map[string]func(recipe) guesttest.Program{
		"ticker": func(r recipe) guesttest.Program {
			return func(p proc) {
				for {
					p.Sleep(7 * time.Second)
					r.run(p)
				}
			}
		},
		"at half past": func(r recipe) guesttest.Program {
			return func(p proc) {
				for {
					p.Sleep(time.Hour - (p.Wall()+30*time.Minute)%time.Hour)
					r.run(p)
				}
			}
		},
		"random delay": func(r recipe) guesttest.Program {
			return func(p proc) {
				delay := []byte{0}
				p.Random(delay)
				p.Sleep(time.Duration(delay[0]) * time.Second)
				r.run(p)
			}
		},
		"leader": func(r recipe) guesttest.Program {
			r.retries, r.work = -1, func(p proc) {
				for renew(p) {
					write(p)
				}
			}
			return r.run
		},
	}
	for name, shape := range shapes {
		t.Run(name, func(t *testing.T) {
			twin := test(t, shape(recipe{}))
			require.Equal(t, testreport.Pass, twin.Status)
			require.True(t, twin.fault(t, "restart").TwoHolders)
			test(t, shape(planted["GET then DEL"].recipe)).requireBug(t, "releases-foreign-lock", "BUG GET then DEL")
		})
	}
}

func TestWorkOnAnErrorPath(t *testing.T) {
	t.Parallel()
	fallingBackTo := func(fallback func(proc)) guesttest.Program {
		return recipe{work: increment, acquire: func(p proc) bool {
			reply := p.Redis("SET", key, p.Name(), "NX", "PX", 10000)
			if reply == guesttest.Failed {
				fallback(p)
			}
			return reply == "OK"
		}}.run
	}
	require.Equal(t, []string{"works-without-lock"}, test(t, fallingBackTo(increment)).rules(rules.Error))
	require.Empty(t, test(t, fallingBackTo(func(p proc) { p.Redis("HINCRBY", "account", "errors", 1) })).rules(rules.Error))
}

func TestReadBeforeTheLock(t *testing.T) {
	t.Parallel()
	reading := func(field string, work func(proc)) guesttest.Program {
		return func(p proc) {
			p.Redis("HGET", "account", field) // BUG early read
			recipe{retries: 3, work: work}.run(p)
		}
	}
	overwrite := func(p proc) { p.Sleep(time.Second); p.Redis("HSET", "account", "balance", 1) }
	test(t, reading("balance", overwrite)).requireBug(t, "lost-update", "BUG early read")
	require.Equal(t, testreport.Pass, test(t, reading("currency", overwrite)).Status)
	require.Equal(t, testreport.Pass, test(t, reading("balance", increment)).Status, "it reads again under the lock")
}

func TestRenewalThatOutlivesAFailedJob(t *testing.T) {
	t.Parallel()
	lingering := func(renewals int) guesttest.Program {
		return recipe{work: func(p proc) {
			if strings.Contains(p.Post("doc"), "503") {
				for i := 0; i != renewals && renew(p); i++ {
					p.Sleep(3 * time.Second)
				}
			}
		}}.run
	}
	require.Equal(t, []string{"renews-after-release"}, test(t, lingering(-1)).rules(rules.Error))
	require.Empty(t, test(t, lingering(10)).rules(rules.Error))
}

func TestTakeoverOfAStaleLock(t *testing.T) {
	t.Parallel()
	atomic := test(t, stamped(func(p proc, old string) { p.Redis("EVAL", deleteIfOwner, 1, key, old) }))
	require.Equal(t, testreport.Pass, atomic.Status)
	require.True(t, atomic.fault(t, "client-clock").TwoHolders)
	racy := test(t, stamped(func(p proc, _ string) { p.Redis("DEL", key) })) // BUG takeover
	racy.requireBug(t, "releases-foreign-lock", "BUG takeover")
}

func TestRedlockNeedsAMajority(t *testing.T) {
	t.Parallel()
	three := on(redis.Redlock{Nodes: 3})
	majority := test(t, redlock(2).run, three)
	require.Equal(t, testreport.Pass, majority.Status)
	require.True(t, majority.fault(t, "restart").TwoHolders)
	test(t, redlock(1).run, three).requireBug(t, "works-without-lock", "BUG minority")
}

func TestSharedAndReentrantHolders(t *testing.T) {
	t.Parallel()
	idle := func(p proc) { p.Sleep(time.Second) }
	for fields, want := range map[string]testreport.Status{"permits=2": testreport.Pass, "mode=read": testreport.Pass, "": testreport.Fail} {
		require.Equal(t, want, test(t, recipe{acquire: enter(2), work: idle, release: leave, fields: fields}.run).Status, fields)
	}
	require.Equal(t, testreport.Inconclusive, test(t, recipe{acquire: enter(2), work: idle, release: leave, unmarked: true}.run).Status)

	readThenWrite := test(t, func(p proc) {
		recipe{work: idle, fields: "mode=read"}.run(p)
		recipe{}.run(p)
	}, on(redis.SetNX{Replicas: 1}))
	require.True(t, readThenWrite.fault(t, "restart").TwoHolders)
	require.True(t, readThenWrite.fault(t, "failover").TwoHolders)
	require.Equal(t, "overwritten", readThenWrite.fault(t, "pause").Data)

	nested := func(innerRelease func(proc)) guesttest.Program {
		return recipe{work: func(p proc) { recipe{acquire: renew, release: innerRelease}.run(p); idle(p) }}.run
	}
	require.Equal(t, testreport.Pass, test(t, nested(nothing)).Status)
	require.Equal(t, []string{"overlap-without-fault"}, test(t, nested(unlock)).rules(rules.Error))
}

func TestWarnings(t *testing.T) {
	t.Parallel()
	withTTL := func(unit string) guesttest.Program {
		return recipe{acquire: func(p proc) bool {
			began := p.Monotonic()
			return p.Redis("SET", key, p.Name(), "NX", unit, 10000) == "OK" && p.Monotonic()-began < time.Second
		}}.run
	}
	require.Empty(t, test(t, withTTL("PX")).Findings)
	require.Equal(t, []string{"implausible-ttl"}, test(t, withTTL("EX")).rules(rules.Warning))
	require.Equal(t, []string{"expired-on-arrival"}, test(t, recipe{}.run).rules(rules.Warning))

	raised := test(t, recipe{work: func(p proc) { p.Redis("EVAL", expireIfOwner, 1, key, p.Name(), 10_000_000) }}.run)
	require.Contains(t, raised.rules(rules.Warning), "implausible-ttl")
	require.Contains(t, raised.text, "for at most 2.8 h")

	onPurpose := test(t, daily)
	require.Equal(t, testreport.Pass, onPurpose.Status)
	require.NotContains(t, onPurpose.rules(rules.Warning), "implausible-ttl")
}

func TestDeploymentDecidesTheTable(t *testing.T) {
	t.Parallel()
	for persistence, want := range map[redis.Persistence][2]bool{redis.None: {true, true}, redis.EverySec: {false, true}, redis.Always: {false, false}} {
		o := test(t, recipe{}.run, on(redis.SetNX{Persistence: persistence}))
		require.Equal(t, want, [2]bool{o.fault(t, "restart").TwoHolders, o.fault(t, "power-loss").TwoHolders}, persistence)
	}
	waits := recipe{acquire: func(p proc) bool { return setNX(p) && p.Redis("WAIT", 1, 100) == "1" }}
	for _, fault := range []string{"failover", "split-brain"} {
		require.True(t, test(t, recipe{}.run, on(redis.SetNX{Replicas: 1})).fault(t, fault).TwoHolders)
		require.False(t, test(t, waits.run, on(redis.SetNX{Replicas: 1})).fault(t, fault).TwoHolders)
	}
	require.True(t, test(t, waits.run, on(redis.SetNX{Replicas: 2})).fault(t, "failover").TwoHolders, "the other replica is promoted")
}

func TestData(t *testing.T) {
	t.Parallel()
	fenced := func(p proc) {
		token := ""
		recipe{
			acquire: func(p proc) bool {
				token = p.Redis("EVAL", `if redis.call("set", KEYS[1], unpack(ARGV)) then return redis.call("incr", KEYS[2]) else return 0 end`,
					2, key, key+":fence", p.Name(), "NX", "PX", 10000)
				return token != "0" && token != guesttest.Failed
			},
			work: func(p proc) { p.Sleep(time.Second); p.Post("api.example.com", "Fencing-Token: "+token+"\r\n") },
		}.run(p)
	}
	checked := func(t *explore.Target) { t.Resources = []models.Resource{resource.Fenced("doc")} }
	require.Equal(t, "overwritten", test(t, fenced).fault(t, "pause").Data)
	require.Equal(t, "safe", test(t, fenced, checked).fault(t, "pause").Data)
	require.Equal(t, "not tested", test(t, recipe{work: nothing}.run).fault(t, "pause").Data)

	guardedBy := func(condition string) guesttest.Program {
		return recipe{work: func(p proc) {
			p.Sleep(time.Second)
			p.Redis("EVAL", "if "+condition+` then redis.call("set", KEYS[2], ARGV[1]) end`, 2, key, "report", p.Name())
		}}.run
	}
	require.Equal(t, "safe", test(t, guardedBy(`redis.call("get", KEYS[1]) == ARGV[1]`)).fault(t, "pause").Data)
	require.Equal(t, "overwritten", test(t, guardedBy(`redis.call("get", KEYS[1])`)).fault(t, "pause").Data, "anyone's lock passes this guard")

	both := recipe{work: func(p proc) { increment(p); p.Redis("INCR", "runs") }}
	o := test(t, both.run)
	require.Equal(t, []string{"account", "runs"}, o.Lock.Data)
	require.Equal(t, "overwritten", o.fault(t, "pause").Data)
	require.Equal(t, "overwritten", o.fault(t, "late-request").Data)
	narrowed := test(t, both.run, func(t *explore.Target) { t.Program.Data = evidence.Patterns{"ru*"} })
	require.Equal(t, "at risk", narrowed.fault(t, "pause").Data, "an increment loses no update")
}

func TestWhatCannotBeTestedDoesNotPass(t *testing.T) {
	t.Parallel()
	onLoss := func(f func(proc)) guesttest.Program {
		return recipe{release: func(p proc) {
			if p.Redis("EVAL", deleteIfOwner, 1, key, p.Name()) != "1" {
				f(p)
			}
		}}.run
	}
	runs := 0
	for want, program := range map[string]guesttest.Program{
		"the Redis command FCALL":      recipe{release: func(p proc) { p.Redis("FCALL", "unlock", 1, key) }}.run,
		"the Redis command SPOP":       onLoss(func(p proc) { p.Redis("EVAL", `return redis.pcall("spop", "x")`, 0) }),
		"db:3306 (MySQL)":              recipe{work: func(p proc) { p.Exchange("db:3306", "hello") }}.run,
		"it loops for ever":            onLoss(func(p proc) { p.Exit(guest.Exit{Err: errors.New("it loops for ever")}) }),
		"status 1. | no configuration": func(p proc) { p.Log("no configuration"); p.Exit(guest.Exit{Code: 1}) },
		"it fails without any fault":   recipe{work: func(p proc) { p.Exit(guest.Exit{Code: 1}) }}.run,
		"no second client contended":   func(p proc) { p.Redis("SET", "lock:"+p.Name(), 1, "NX", "PX", 10000); p.Sleep(time.Second) },
		"could be the lock":            func(p proc) { setNX(p); p.Redis("SET", "lock:other", 1, "NX", "PX", 10000) },
		"with the same inputs differ":  func(p proc) { runs++; p.Sleep(time.Duration(runs)); recipe{}.run(p) },
	} {
		t.Run(want, func(t *testing.T) {
			o := test(t, program)
			require.Equal(t, testreport.Inconclusive, o.Status)
			require.Contains(t, o.text, want)
		})
	}

	crashing := test(t, onLoss(func(p proc) { p.Log("panic: not held"); p.Exit(guest.Exit{Code: 2, Crashed: true}) }))
	require.Contains(t, crashing.Crash.Output, "panic: not held")
	require.Equal(t, "overwritten", crashing.fault(t, "pause").Data, "runs with a crash are judged")

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	report, err := explore.Test(ctx, targetOf(recipe{}.run), explore.Options{})
	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, testreport.Inconclusive, outcomeOf(t, report).Status)
}

func TestShardsAddUpToTheWhole(t *testing.T) {
	t.Parallel()
	target := targetOf(planted["plain DEL"].run)
	tests := []explore.Options{{}}
	if thorough.On() {
		tests = append(tests, explore.Options{Together: 2, Profile: "everyday"})
	}
	for _, options := range tests {
		whole, err := explore.Test(t.Context(), target, options)
		require.NoError(t, err)
		merged := &explore.Report{}
		for options.Shard, options.Shards = 3, 3; options.Shard > 0; options.Shard-- {
			shard, err := explore.Test(t.Context(), target, options)
			require.NoError(t, err)
			require.Less(t, shard.Runs, whole.Runs)
			merged.Merge(shard)
		}
		require.Equal(t, outcomeOf(t, whole).text, outcomeOf(t, merged).text)
	}
}

func TestSuspensionDuringTheWorkIsTried(t *testing.T) {
	t.Parallel()
	checksWallClock := recipe{acquire: func(p proc) bool {
		began := p.Wall()
		return setNX(p) && p.Wall()-began < 10*time.Second
	}}
	require.Equal(t, "overwritten", test(t, checksWallClock.run).fault(t, "suspend").Data)
}
