package explore_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

const steadyName = "the lock's name does not change during a hold"

func updateUnder(p proc, lock, data string) {
	if p.Redis("SET", lock, p.Name(), "NX", "PX", 10000) == "OK" {
		p.Redis("SET", data, p.Redis("GET", data)+"1")
		p.Redis("EVAL", recipe.DeleteIfOwner, 1, lock, p.Name())
	}
}

func TestLockWhoseNameChangesWithTheTimeIsNamed(t *testing.T) {
	t.Parallel()
	formatted := func(layout string) func(time.Time) string {
		return func(now time.Time) string { return now.Format(layout) }
	}
	hour, fixed := func(now time.Time) string { return fmt.Sprint(now.Unix() / 3600) }, func(time.Time) string { return "2026-01-01" }
	for name, c := range map[string]struct {
		lock, data func(time.Time) string
		named      bool
	}{
		"hour": {hour, fixed, true}, "month": {formatted("Jan"), fixed, true},
		"the data has the hour too": {hour, hour, false}, "only looks like a date": {fixed, fixed, false},
	} {
		job := func(p proc) {
			now := time.Unix(0, int64(p.Wall())).UTC()
			updateUnder(p, "lock:"+c.lock(now), "total:"+c.data(now))
		}
		report, err := explore.Test(t.Context(), targetOf(job), explore.Options{Profile: "everyday"})
		require.NoError(t, err)
		require.Equal(t, c.named, strings.Contains(outcomeOf(t, report).text, steadyName), name)
	}
}

// On kube-apiserver 1.34 and SeaweedFS, two copies that began on either side of a full minute both worked, and lost an update.
func TestDatedKeyIsNamedBehindAMarkerAndAsARecord(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, work := range map[string]func(p proc, key string){
		"marker without data": func(p proc, key string) {
			if p.Redis("SET", key, p.Name(), "NX", "PX", 60000) == "OK" {
				p.Log("lock: acquired sync")
				p.Sleep(time.Second)
				p.Log("lock: release sync")
				p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, p.Name())
			}
		},
		"object that is written once": func(p proc, key string) {
			if status, _ := object(p, "PUT", "/"+key, ifStill(""), p.Name()); status < 300 {
				p.Redis("SET", "total", p.Redis("GET", "total")+"1")
			}
		},
	} {
		for layout, named := range map[string]bool{"sync-1504": true, "sync": false} {
			job := func(p proc) { work(p, time.Unix(0, int64(p.Wall())).UTC().Format(layout)) }
			o := testWith(t, experiment.Everyday, job, conditionalStore)
			require.Equal(t, named, strings.Contains(o.text, steadyName), "%s: %s", name, layout)
		}
	}
}

// leaseWrittenAs returns a job whose lock is the end of its lease. A rival compares that with the present, each as text in a layout.
func leaseWrittenAs(end, present string) func(proc) {
	const acquire = `if (redis.call('hget', KEYS[1], 'until') or '') > ARGV[1] then return 0 end
		redis.call('hset', KEYS[1], 'until', ARGV[2], 'since', ARGV[3], 'owner', ARGV[4]) return 1`
	const release = `if redis.call('hget', KEYS[1], 'owner') == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`
	return recipe.Job{Release: func(p proc) { p.Redis("EVAL", release, 1, recipe.Key, p.Name()) }, Acquire: func(p proc) bool {
		now := time.Unix(0, int64(p.Wall())).UTC()
		return p.Redis("EVAL", acquire, 1, recipe.Key, now.Format(present), now.Add(10*time.Second).Format(end), now.Unix(), p.Name()) == "1"
	}}.Run
}

// 03:00:10 comes before 15:00:00, and 01/01 before 12/31.
func TestLeaseThatHoldsOnlyAtTheStartOfAYearIsFound(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const inAfternoon, intoNewYear, monthFirst = "a lease in the afternoon", "a lease that ends in the next day", "01/02/2006 15:04:05"
	for name, c := range map[string]struct {
		end, present, gap string
		want              testreport.Status
	}{
		"whole times":        {time.DateTime, time.DateTime, "", testreport.Pass},
		"12 hours":           {"2006-01-02 03:04:05", time.DateTime, inAfternoon, testreport.Inconclusive},
		"the month first":    {monthFirst, monthFirst, intoNewYear, testreport.Inconclusive},
		"only a time of day": {time.TimeOnly, time.TimeOnly, intoNewYear, testreport.Fail}, // A day later, it has not expired.
	} {
		t.Run(name, func(t *testing.T) {
			o := testWith(t, experiment.Everyday, leaseWrittenAs(c.end, c.present))
			require.Equal(t, c.want, o.Status, o.text)
			for _, gap := range []string{inAfternoon, intoNewYear} {
				require.Equal(t, c.gap == gap, strings.Contains(o.text, gap), o.text)
			}
		})
	}
}

func TestLeaseThatNoOtherHourAcquiresIsNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for latest, named := range map[time.Duration]bool{time.Hour: true, 24 * time.Hour: false} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if p.Wall()%(24*time.Hour) < latest {
				leaseWrittenAs(time.DateTime, time.DateTime)(p)
			}
		})
		require.Equal(t, named, strings.Contains(o.text, "no such run has got the lock"), o.text)
	}
}

func TestAfternoonWithoutWorkDoesNotHideTheEndOfAYear(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const monthFirst = "01/02/2006 15:04:05"
	o := testWith(t, experiment.Everyday, func(p proc) {
		if hour := p.Wall() % (24 * time.Hour) / time.Hour; hour < 12 || hour > 18 {
			leaseWrittenAs(monthFirst, monthFirst)(p)
		}
	})
	require.Equal(t, testreport.Inconclusive, o.Status, o.text)
	require.Contains(t, o.text, "a lease that ends in the next day")
}

func TestDatedLockIsNamedIfNoWorkIsDueInTheOldYear(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for layout, named := range map[string]bool{"Monday": true, "job": false} {
		job := func(p proc) {
			if now := time.Unix(0, int64(p.Wall())).UTC(); now.Year() >= 2026 {
				updateUnder(p, "lock:"+now.Format(layout), "total")
			}
		}
		report, err := explore.Test(t.Context(), targetOf(job), explore.Options{Profile: "everyday"})
		require.NoError(t, err)
		require.Equal(t, named, strings.Contains(outcomeOf(t, report).text, steadyName), layout)
	}
}

func TestLockThatIsNamedForTheDayOfTheBootIsNamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	daily := &forking{forks: true, Program: func(p *guesttest.Process) {
		lock := "lock:" + time.Unix(0, int64(p.Wall())).UTC().Format(time.DateOnly)
		p.Serve(":8080", func(string) int { updateUnder(p, lock, "total"); return http.StatusOK })
	}}
	o, _ := daily.test(t, pauses, "POST /pay")
	require.Contains(t, o.text, steadyName)
}

// inferring is a runtime whose processes see no hour, unless it is told to use true clocks.
type inferring struct {
	guesttest.Program
	isTrue atomic.Bool
}

func (r *inferring) UseTrueClocks() (undo func()) {
	r.isTrue.Store(true)
	return func() { r.isTrue.Store(false) }
}

func TestRunAtAnotherTimeHasTrueClocks(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	runtime := &inferring{}
	runtime.Program = func(p proc) {
		hour := "00"
		if runtime.isTrue.Load() {
			hour = time.Unix(0, int64(p.Wall())).UTC().Format("15")
		}
		updateUnder(p, "lock:"+hour, "total")
	}
	o := testWith(t, experiment.Everyday, nil, func(target *runner.Target) { target.Program.Runtime = runtime })
	require.Contains(t, o.text, steadyName)
}
