package explore_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/resource"
)

// testWith is test with only the faults of a profile.
func testWith(t *testing.T, profile experiment.Profile, program guesttest.Program, changes ...func(*runner.Target)) outcome {
	target := targetOf(program)
	for _, change := range changes {
		change(&target)
	}
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: profile})
	require.NoError(t, err)
	return outcomeOf(t, report)
}

// appends reads a value, and stores a longer one in some way. It takes no lock.
func appends(read []any, store func(value string) []any) guesttest.Program {
	return func(p proc) {
		if value := p.Redis(read...); value != guesttest.Failed {
			p.Redis(store(value + "1")...)
		}
	}
}

func TestNoKeyFieldOrValueIsTakenForAnOption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, word := range []string{"lv", "lt", "GT", "nx", "IFEQ", "ex", "get"} {
		for place, program := range map[string]guesttest.Program{
			"key":   appends([]any{"GET", word}, func(v string) []any { return []any{"SET", word, v} }),
			"field": appends([]any{"HGET", "visits", word}, func(v string) []any { return []any{"HSET", "visits", word, v} }),
			"value": appends([]any{"HGET", "visits", "n"}, func(v string) []any { return []any{"HSET", "visits", "n", v, "unit", word} }),
		} {
			require.Equal(t, []string{"lost-update"}, testWith(t, "everyday", program).rules(rules.Error), "%s as a %s", word, place)
		}
	}
}

// All three scripts look at the key before they set it, and only the values tell them apart.
func TestALookAtTheKeyExcusesNoLostUpdate(t *testing.T) {
	t.Parallel()
	script := func(body string) guesttest.Program {
		return appends([]any{"GET", "n"}, func(v string) []any {
			return []any{"EVAL", `local old = redis.call("get", KEYS[1]) or "nil" ` + body, 1, "n", v}
		})
	}
	require.Equal(t, []string{"lost-update"}, testWith(t, "everyday", script(`redis.call("set", KEYS[1], ARGV[1])`)).rules(rules.Error))
	for _, twin := range []string{
		`redis.call("set", KEYS[1], old .. "1")`,
		`if old .. "1" == ARGV[1] then redis.call("set", KEYS[1], ARGV[1]) end`,
	} {
		require.Equal(t, testreport.Pass, testWith(t, "everyday", script(twin)).Status, twin)
	}

	locked := recipe.Job{Work: script(`redis.call("set", KEYS[1], ARGV[1])`)}
	require.Equal(t, "overwritten", testWith(t, "pauses", locked.Run).fault(t, "pause").Data)
}

// RFC 9110, 13.1.1: "If-Match: *" requires only that the object exists.
func TestAGuardOnTheCreationDoesNotCoverTheUpdates(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	dataAfterPause := func(guard func(etag string) string) string {
		job := recipe.Job{Work: func(p proc) {
			got := p.Exchange("store:80", "GET /n HTTP/1.1\r\nHost: store\r\n\r\n")
			p.Sleep(time.Second)
			header := "If-None-Match: *\r\n"
			if _, rest, exists := strings.Cut(got, "ETag: "); exists {
				header = guard(strings.Fields(rest)[0])
			} else if !strings.Contains(got, http.StatusText(http.StatusNotFound)) {
				return
			}
			p.Exchange("store:80", "PUT /n HTTP/1.1\r\nHost: store\r\n"+header+"Content-Length: 2\r\n\r\n"+p.Name()[:2])
		}}
		store := resource.Plain("doc")
		store.Check = resource.IfMatch
		return testWith(t, "pauses", job.Run, func(t *runner.Target) { t.Resources = []models.Resource{store} }).fault(t, "pause").Data
	}
	require.Equal(t, "safe", dataAfterPause(func(etag string) string { return "If-Match: " + etag + "\r\n" }))
	require.Equal(t, "overwritten", dataAfterPause(func(string) string { return "If-Match: *\r\n" }))
	require.Equal(t, "overwritten", dataAfterPause(func(string) string { return "" }))
}

func TestVolatileValueRulesOutAPassUnlessOneRequestUpdatesIt(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const advance = `redis.call("set", KEYS[1], math.max(redis.call("get", KEYS[1]) + 0, ARGV[1] + 0) + 1000)`
	for atomic, want := range map[bool]testreport.Status{true: testreport.Pass, false: testreport.Inconclusive} {
		o := testRoute(t, "POST /call", func(p proc) int {
			if !atomic {
				p.Redis("GET", "due")
			}
			p.Redis("EVAL", advance, 1, "due", p.Wall().Milliseconds())
			return http.StatusOK
		}, seededWith("SET", "due", 0))
		require.Equal(t, want, o.Status)
		require.Contains(t, o.text, "the value of due")
	}
}
