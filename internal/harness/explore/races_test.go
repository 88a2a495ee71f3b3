package explore_test

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// order is a service on which an order is either shipped or refunded. Only its bug should decide its result.
type order struct {
	lock, state, ledger string
	// refusal is the status of a request that does nothing.
	refusal int
	work    time.Duration
	// stamps keeps the time of the last request, and of the last change. Audits logs each request with its status.
	stamps, audits bool
	// bug is one of the keys of orderBugs.
	bug string
}

var plainOrder = order{lock: "lock:order", state: "state", ledger: "ledger", refusal: http.StatusConflict, work: time.Second}

// orderBugs holds the rule that names each bug.
var orderBugs = map[string]string{
	"none": "", "other key": "accepts-twice", "no lock": "works-without-lock", "early read": "accepts-twice",
	"late write": "works-without-lock", "plain DEL": "releases-foreign-lock",
}

func (o order) serve(p proc) {
	p.Serve(":80", func(request string) int {
		if request != "POST /ship" && request != "POST /refund" {
			return http.StatusNotFound
		}
		if o.stamps {
			p.Redis("SET", "last-used", p.Redis("GET", "last-used")[:1]+strconv.Itoa(int(p.Wall())))
		}
		status := o.settle(p, request)
		if o.audits {
			p.Redis("RPUSH", "audit", fmt.Sprint(request, status))
		}
		return status
	})
}

// settle has the bug only in a refund.
func (o order) settle(p proc, request string) int {
	has := func(bug string) bool { return o.bug == bug && request == "POST /refund" }
	key, state, status := o.lock, "", o.refusal
	token := p.Name() + "-" + p.Wall().String() // A release that arrives late must not match the next request of its process.
	if has("other key") {
		key = "other-" + key
	}
	if has("early read") {
		state = p.Redis("GET", o.state)
	}
	if !has("no lock") && p.Redis("SET", key, token, "NX", "PX", 10000) != "OK" {
		return status
	}
	if state == "" {
		state = p.Redis("GET", o.state)
	}
	if has("late write") {
		p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, token)
	}
	if p.Sleep(o.work); state == "nil" {
		status = http.StatusInternalServerError
		if p.Redis("SET", o.state, request) == "OK" && p.Redis("RPUSH", o.ledger, request) != guesttest.Failed {
			status = http.StatusOK
		}
		if o.stamps {
			p.Redis("SET", "changed-at", int(p.Wall()))
		}
	}
	if has("plain DEL") {
		p.Redis("DEL", key)
	} else if !has("no lock") && !has("late write") {
		p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, token)
	}
	return status
}

func (o order) test(t *testing.T, options explore.Options) *findings.Report {
	target := targetOf(o.serve)
	requesting("POST /ship", "POST /refund")(&target)
	target.Raced = true
	report, err := explore.Test(t.Context(), target, options)
	require.NoError(t, err)
	return report
}

func TestRaceShowsItsCauseBesideTheSerialOutcomes(t *testing.T) {
	t.Parallel()
	buggy := plainOrder
	buggy.bug = "other key"
	o := outcomeOf(t, buggy.test(t, explore.Options{Profile: experiment.Everyday, FailFast: true}))
	require.Equal(t, []string{"accepts-twice"}, o.rules(rules.Error))
	require.Contains(t, o.text, "POST /refund locks other-lock:order")
	race := o.Findings[0].Race
	require.Len(t, race.Steps, 4)
	var ledgers []int
	for _, outcome := range race.Outcomes {
		ledgers = append(ledgers, len(slices.DeleteFunc(outcome.Data, func(line string) bool { return line[0] != 'l' })))
	}
	require.Equal(t, []int{2, 1, 1}, ledgers)

	twin := outcomeOf(t, plainOrder.test(t, explore.Options{Profile: experiment.Everyday}))
	require.Equal(t, testreport.Pass, twin.Status)
	require.Regexp(t, `\d+ interleavings of POST /ship, POST /refund`, twin.text)
}

func TestRacesDependOnNoNameStatusDurationStampOrAudit(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	names := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"lock", "guard", "mutex:7", "a", "cache:lease", "Z-9x"}), 3, 3, rapid.ID)
	variants := rapid.Custom(func(t *rapid.T) order {
		keys := names.Draw(t, "keys")
		return order{lock: keys[0], state: keys[1], ledger: keys[2], stamps: rapid.Bool().Draw(t, "stamps"), audits: rapid.Bool().Draw(t, "audits"),
			refusal: rapid.SampledFrom([]int{202, 204, 302, 409, 422, 429, 503}).Draw(t, "refusal"),
			work:    rapid.SampledFrom([]time.Duration{0, 5 * time.Millisecond, 15 * time.Millisecond, 2 * time.Second}).Draw(t, "work")}
	})
	for bug, rule := range orderBugs {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			for seed := range 8 {
				v := variants.Example(seed)
				v.bug = bug
				o := outcomeOf(t, v.test(t, explore.Options{FailFast: true}))
				if rule == "" {
					require.Equal(t, testreport.Pass, o.Status, "%+v", v)
				} else {
					require.Equal(t, []string{rule}, o.rules(rules.Error), "%+v", v)
				}
			}
		})
	}
}

func TestUnrelatedFaultRemovesNoBug(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	unrelated := []fault.Action{
		fault.Pause("c3", fault.GC, time.Minute), fault.ClockStep("c3", time.Hour), fault.Kill("c3"),
		fault.Delay("c3", "r1", time.Minute), fault.ClockStep("doc", time.Hour),
	}
	for bug, rule := range orderBugs {
		if rule == "" {
			continue
		}
		v := plainOrder
		v.bug = bug
		found := v.test(t, explore.Options{FailFast: true}).FindingsOf(rule)[0]
		for seed, action := range unrelated {
			c := found.Case.At(time.Duration(rapid.Int64Range(0, int64(found.Case.Horizon)).Example(seed)), action)
			c.Starts = append(slices.Clip(c.Starts), slices.Repeat([]time.Duration{runner.Absent}, 2)...)[:3]
			c.Starts[2] = c.Horizon
			again := v.test(t, explore.Options{FailFast: true, First: &c}).FindingsOf(rule)
			require.NotEmpty(t, again, "%s with %s", bug, action)
			require.Equal(t, 1, again[0].Order, "%s with %s shows only in a later experiment", bug, action)
		}
	}
}
