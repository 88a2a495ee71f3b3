package explore_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

// raceRoutes races POST /a and POST /b.
func raceRoutes(t *testing.T, options explore.Options, a, b func(proc)) *findings.Report {
	target := targetOf(func(p proc) {
		p.Serve(":80", func(request string) int {
			handle := map[string]func(proc){"POST /a": a, "POST /b": b}[request]
			if handle == nil {
				return http.StatusNotFound
			}
			handle(p)
			return http.StatusOK
		})
	})
	requesting("POST /a", "POST /b")(&target)
	target.Raced, options.Profile = true, experiment.Everyday
	report, err := explore.Test(t.Context(), target, options)
	require.NoError(t, err)
	return report
}

func holdingKey(key string, work func(proc)) func(proc) {
	return func(p proc) { underKey(p, key, func() { work(p) }) }
}

func extending(key string) func(proc) {
	return func(p proc) { p.Redis("SET", key, p.Redis("GET", key)+"x") }
}

func incrementing(key string) func(proc) { return func(p proc) { p.Redis("INCRBY", key, 5) } }

// marksOf returns each name of the lock map with its mark, its harm and its findings.
func marksOf(o outcome) string {
	var lines []string
	for _, d := range o.LockMap.Data {
		lines = append(lines, strings.Join(append(strings.Fields(fmt.Sprintln(d.Name, d.Mark, d.Harm)), d.Findings...), " "))
	}
	return strings.Join(lines, "; ")
}

// The check is far from its limit, which no preset finds.
func TestHarmlessRaceForMarkedDataIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	add := incrementing("sum")
	checked := holdingKey("lock", func(p proc) {
		if p.Redis("GET", "sum") != "31337" {
			add(p)
		}
	})
	for isMarked, rival := range map[bool]func(proc){true: add, false: holdingKey("lock", add)} {
		o := outcomeOf(t, raceRoutes(t, explore.Options{}, checked, rival))
		require.Equal(t, testreport.Pass, o.Status)
		require.Equal(t, isMarked, strings.Contains(o.text, "other values of sum"))
		require.Equal(t, isMarked, slices.Contains(o.fault(t, "contention").Assumptions, "an outdated read does no harm"))
	}
}

func TestLockMapMarksWritersThatDisagree(t *testing.T) {
	t.Parallel()
	extend, add := extending("doc"), incrementing("sum")
	addsLater := func(p proc) {
		if p.Redis("GET", "sum") != "nil" {
			add(p)
		}
	}
	for name, c := range map[string]struct {
		a, b func(proc)
		want string
	}{
		"one lock":       {holdingKey("lock", extend), holdingKey("lock", extend), "^doc$"},
		"nested locks":   {holdingKey("lock", holdingKey("inner-lock", extend)), holdingKey("lock", extend), "^doc$"},
		"two keys":       {holdingKey("lock:1", extend), holdingKey("lock:2", extend), "^doc different-locks confirmed lost-update$"},
		"no lock in one": {holdingKey("lock", extend), extend, "^doc unlocked confirmed .*works-without-lock"},
		"no lock at all": {extend, extend, "^doc confirmed lost-update$"},
		"a key each":     {holdingKey("lock:1", extending("doc:1")), holdingKey("lock:2", extending("doc:2")), "^doc:#$"},
		"atomic writes":  {holdingKey("lock", add), add, "^sum unlocked none-found$"},
		"other records":  {holdingKey("lock:1", extending("sum:1")), incrementing("sum:2"), "^sum:# unlocked unknown$"},
		"only in series": {holdingKey("lock", add), addsLater, "^sum unlocked"},
	} {
		t.Run(name, func(t *testing.T) {
			o := outcomeOf(t, raceRoutes(t, explore.Options{}, c.a, c.b))
			require.Regexp(t, c.want, marksOf(o))
			require.Equal(t, strings.Contains(c.want, "confirmed"), o.Status == testreport.Fail)
		})
	}
}

func TestLockMapClearsOnlyWhatIsRacedToTheEnd(t *testing.T) {
	t.Parallel()
	race := func(options explore.Options) *findings.Report {
		return raceRoutes(t, options, holdingKey("lock", incrementing("sum")), incrementing("sum"))
	}
	merged := &findings.Report{}
	for no := 1; no <= 2; no++ {
		stored, err := json.Marshal(race(explore.Options{Shard: experiment.Shard{No: no, Of: 2}}))
		require.NoError(t, err)
		var shard findings.Report
		require.NoError(t, json.Unmarshal(stored, &shard))
		merged.Merge(&shard)
	}
	require.Equal(t, "sum unlocked none-found", marksOf(outcomeOf(t, merged)))
	merged.Raced = nil
	require.Equal(t, "sum unlocked unknown", marksOf(outcomeOf(t, merged)))
	require.Equal(t, "sum unlocked unknown", marksOf(outcomeOf(t, race(explore.Options{Budget: 1}))))
}

func TestOneFindingConfirmsTheHarmToAllItsData(t *testing.T) {
	t.Parallel()
	o := outcomeOf(t, raceRoutes(t, explore.Options{}, extending("doc"), extending("note")))
	require.Equal(t, "doc confirmed lost-update; note confirmed lost-update", marksOf(o))
}

func TestLockMapOfOneProgram(t *testing.T) {
	t.Parallel()
	o := testWith(t, experiment.Everyday, holdingKey("lock", holdingKey("inner-lock", extending("doc"))))
	require.Contains(t, o.text, "doc read, write inner-lock + lock the program")
}

func TestLockMapAndPictureOfRivals(t *testing.T) {
	t.Parallel()
	o := testRivals(t, paysUnder("lock:pay"), func(p proc) { closeOrder(p, "lock:sweep", "expired") })
	require.Contains(t, marksOf(o), "state different-locks confirmed")
	require.Equal(t, []string{"POST /pay", "rival"}, o.LockMap.Operations)
	picture := o.Findings[0].Picture
	require.ElementsMatch(t, o.LockMap.Operations, picture.Lanes)
	require.Len(t, picture.Holds, 2)
	for _, h := range picture.Holds {
		require.Equal(t, "acquires "+h.Key, picture.Events[h.From].Action)
		require.Equal(t, "releases "+h.Key, picture.Events[h.To].Action)
	}
	check, change := picture.Events[picture.Conflicts[0][0]], picture.Events[picture.Conflicts[0][1]]
	require.Equal(t, []string{"reads state", "writes state"}, []string{check.Action, change.Action})
	require.NotEqual(t, check.Lane, change.Lane)
}

func TestPictureOfALostUpdateWithoutSerialRuns(t *testing.T) {
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		schedules["loop"](p, func() { holdingKey("lock:"+p.Name(), extending("doc"))(p) })
	})
	require.Contains(t, marksOf(o), "confirmed")
	require.Nil(t, o.Findings[0].Race)
	require.ElementsMatch(t, []string{"c1", "c2"}, o.Findings[0].Picture.Lanes)
}
