package explore_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// market is an API whose paths are /verb/id. Its orders have random IDs, and each takes a unit of one stock.
type market struct {
	bug string
	// login is how it knows its callers: not at all, by a cookie in "redis", or by one in its "memory".
	login string
	// notes means that it notes each request.
	notes bool
}

func (m market) serve(p proc) {
	sessions := map[string]bool{}
	p.Redis("SET", "stock", 0) // As in many demos, each boot resets some data.
	serveBytes(p, func(text string) string {
		r, err := httpfile.ParseWire(text)
		if err != nil {
			return response(http.StatusBadRequest, "", "")
		}
		if m.notes {
			p.Redis("SET", "last-request", r.URL.Path)
		}
		verb, id, _ := strings.Cut(r.URL.Path[1:], "/")
		switch cookie := r.Header.Get("Cookie"); {
		case verb == "join":
			return response(statusIf(p.Redis("SADD", "users", "ann") == "1"), "", "")
		case verb == "enter" && p.Redis("SISMEMBER", "users", "ann") == "1":
			cookie = "s=" + randomID(p)
			sessions[cookie] = true
			p.Redis("SET", "session:"+cookie, "ann", "NX", "EX", 86400)
			return response(http.StatusOK, "Set-Cookie: "+cookie+"\r\n", "")
		case m.login == "redis" && p.Redis("GET", "session:"+cookie) != "ann", m.login == "memory" && !sessions[cookie]:
			return response(http.StatusUnauthorized, "", "")
		case verb == "order" && id == "for-member" && p.Redis("SISMEMBER", "users", "ann") != "1":
			return response(http.StatusOK, "", `{"ok": false}`)
		case verb == "order":
			id = randomID(p)
			p.Redis("SET", "order:"+id, "open")
			return response(http.StatusOK, "", `{"id": "`+id+`"}`)
		}
		return response(m.handle(p, verb, id), "", "")
	})
}

func randomID(p proc) string {
	random := make([]byte, 15)
	p.Random(random)
	return base64.RawURLEncoding.EncodeToString(random)
}

func statusIf(done bool) int {
	if done {
		return http.StatusOK
	}
	return http.StatusConflict
}

func underLock(p proc, key string, work func() bool) bool {
	if p.Redis("SET", "lock:"+key, p.Name(), "NX", "PX", 10000) != "OK" {
		return false
	}
	done := work()
	p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock:"+key, p.Name())
	return done
}

func addOne(p proc, key string) bool {
	n, err := strconv.Atoi(strings.Replace(p.Redis("GET", key), "nil", "0", 1))
	return err == nil && p.Redis("SET", key, n+1) == "OK"
}

func (m market) handle(p proc, verb, id string) int {
	move := func(from, to string) bool {
		return p.Redis("GET", "order:"+id) == from && p.Redis("SET", "order:"+id, to) == "OK" && p.Redis("RPUSH", "ledger", to) != ""
	}
	lockUnless := func(bug, key string, work func() bool) bool {
		if m.bug == bug {
			return work()
		}
		return underLock(p, key, work)
	}
	switch verb {
	case "pay":
		return statusIf(underLock(p, id, func() bool { return move("open", "paid") }))
	case "ship":
		return statusIf(lockUnless("second step", id, func() bool { return move("paid", "shipped") }))
	case "cancel":
		if m.bug == "other key" {
			return statusIf(underLock(p, "cancel:"+id, func() bool { return move("open", "cancelled") }))
		}
		if p.Redis("GET", "order:"+id) == "paid" {
			return statusIf(lockUnless("later path", id, func() bool { return move("paid", "refunded") }))
		}
		return statusIf(underLock(p, id, func() bool { return move("open", "cancelled") }))
	case "pack":
		return statusIf(underLock(p, id, func() bool { return lockUnless("two orders", "stock", func() bool { return addOne(p, "stock") }) }))
	case "add":
		return statusIf(underLock(p, id, func() bool { return addOne(p, "count:"+id) }))
	case "bump":
		return statusIf(addOne(p, "count:"+id))
	case "hasty":
		if p.Redis("SET", "lock:"+id, p.Name(), "NX", "PX", 10000) != "OK" || !addOne(p, "count:"+id) {
			return http.StatusConflict
		}
		p.Redis("DEL", "lock:"+id)
		return http.StatusOK
	case "redeem":
		return statusIf(p.Redis("GET", "coupon") == "nil" && p.Redis("SET", "coupon", "used") == "OK")
	case "claim":
		return statusIf(p.Redis("SISMEMBER", "coupons", id) == "0" && p.Redis("SADD", "coupons", id) == "1")
	case "greet":
		return statusIf(p.Redis("LLEN", "greetings") != "0" || p.Redis("RPUSH", "greetings", "hello") != "")
	case "see":
		return statusIf(p.Redis("GET", "count:"+id) != "")
	case "ignore":
		return http.StatusOK
	}
	return http.StatusNotFound
}

// race tests the market with a collection, in which ID stands for that of the order.
func (m market) race(t *testing.T, options explore.Options, requests ...string) outcome {
	file := strings.NewReplacer("POST /order", "# @name order\nPOST /order", "ID", "{{order.response.body.$.id}}").
		Replace(strings.Join(requests, "\n###\n"))
	target := targetOf(m.serve)
	typing(t, file)(&target)
	target.Raced, target.Collection = true, &runner.Collection{}
	report, err := explore.Test(t.Context(), target, options)
	require.NoError(t, err)
	return outcomeOf(t, report)
}

var fewFaults = explore.Options{Profile: experiment.Everyday, FailFast: true}

func TestRequestsOfACollectionMeetInTheStatesThatTheyNeed(t *testing.T) {
	t.Parallel()
	for bug, requests := range map[string][]string{
		"other key":   {"POST /order", "POST /pay/ID", "POST /cancel/ID"},
		"second step": {"POST /order", "POST /ship/ID", "POST /pay/ID"},
		"later path":  {"POST /order", "POST /pay/ID", "POST /cancel/ID"},
		"two orders":  {"POST /order", "POST /pack/ID"},
	} {
		t.Run(bug, func(t *testing.T) {
			if bug != "other key" {
				thorough.Only(t)
			}
			o := market{bug: bug}.race(t, fewFaults, requests...)
			require.Equal(t, testreport.Fail, o.Status)
			require.NotNil(t, o.Findings[0].Race)
			require.Empty(t, o.Examples[0].Case.Faults)
			require.Empty(t, o.Collection.Skipped)
			require.Equal(t, testreport.Pass, market{}.race(t, fewFaults, requests...).Status)
		})
	}
}

func TestValueUnderAGeneratedIDIsCompared(t *testing.T) {
	t.Parallel()
	o := market{}.race(t, fewFaults, "POST /order", "POST /add/ID", "POST /bump/ID")
	require.Equal(t, []string{"works-without-lock"}, o.rules(rules.Error))
	require.Equal(t, []string{"count:* = 1"}, o.Findings[0].Race.Outcomes[0].Data)
	require.Len(t, o.LockMap.Operations, 3)
	require.Contains(t, marksOf(o), "count:* unlocked confirmed")
}

func TestLockOfOneRouteHidesNoRaceOfAnother(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	beside := func(request string) outcome { return market{}.race(t, fewFaults, "POST /add/a", request) }
	require.Equal(t, []string{"accepts-twice"}, beside("POST /redeem").rules(rules.Error))
	require.Empty(t, beside("POST /claim/a").Findings)
	both := market{bug: "other key"}.race(t, explore.Options{Profile: experiment.Everyday},
		"POST /order", "POST /pay/ID", "POST /cancel/ID", "POST /redeem")
	require.Contains(t, both.Summary(), "2 bugs", "although they break one rule")
	for _, request := range []string{"POST /greet", "POST /bump/b"} {
		o := beside(request)
		require.Equal(t, testreport.Pass, o.Status)
		require.Contains(t, o.text, "No lock covers that data")
	}
}

func TestRequestIsRetriedUntilItsResponseHasWhatOthersUse(t *testing.T) {
	t.Parallel()
	requests := []string{"POST /join", "POST /order/for-member", "POST /add/ID", "POST /bump/ID"}
	require.Equal(t, testreport.Fail, market{}.race(t, fewFaults, requests...).Status)
	require.Len(t, market{}.race(t, fewFaults, requests[1:]...).Collection.Skipped, 3)
}

func TestRecordedIDAndCookieGiveWayToThoseOfTheService(t *testing.T) {
	thorough.Only(t)
	var entries []string
	for _, path := range []string{"join", "enter", "order", "pay/7f3a91c2b4", "cancel/7f3a91c2b4"} {
		body := map[string]string{"order": `{"id": "7f3a91c2b4"}`}[path]
		entries = append(entries, fmt.Sprintf(`{"request": {"method": "POST", "url": "https://market.example/%s",
			"headers": [{"name": "Cookie", "value": "s=expired"}]}, "response": {"status": 200, "content": {"text": %q}}}`, path, body))
	}
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("session.har", []byte(`{"log": {"version": "1.2", "entries": [`+strings.Join(entries, ",")+`]}}`), 0o600))
	require.Equal(t, []string{"accepts-twice"}, market{login: "redis", bug: "other key"}.race(t, fewFaults, "session.har").rules(rules.Error))
}

func TestCollectionFindsItsLoginAndTheRegistrationForThat(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	work, entry := []string{"POST /order", "POST /pay/ID", "POST /cancel/ID"}, []string{"POST /join", "POST /enter"}
	for _, login := range []string{"redis", "memory"} {
		o := market{login: login, bug: "other key"}.race(t, fewFaults, append(entry, work...)...)
		require.Equal(t, []string{"accepts-twice"}, o.rules(rules.Error))
		require.Equal(t, login == "memory", strings.Contains(o.text, "each caller logs in by itself"))

		twin := market{login: login}.race(t, explore.Options{}, append(entry, work...)...)
		require.Equal(t, testreport.Pass, twin.Status)
		require.NotContains(t, fmt.Sprint(twin.Lock.Keys), "session")
		require.NotContains(t, twin.rules(rules.Warning), "no-recovery", "a restart of Redis only logs the callers out")
	}
	require.Equal(t, testreport.Fail, market{login: "redis", bug: "other key"}.race(t, fewFaults, append(work, entry...)...).Status)
	require.Equal(t, testreport.Inconclusive, market{login: "redis", bug: "other key"}.race(t, fewFaults, append(work, entry[0])...).Status)
}

func TestSkippedRequestsAreListedAndTooManyRuleOutAPass(t *testing.T) {
	t.Parallel()
	o := market{}.race(t, fewFaults, "POST /gone", "POST /add/a", "POST /add/b", "POST /add/b")
	require.Equal(t, testreport.Pass, o.Status)
	require.Contains(t, o.Summary(), "1 of 3 requests skipped")
	require.Contains(t, o.text, "POST /gone: alone it gets 404 Not Found")

	o = market{}.race(t, fewFaults, "POST /ignore", "POST /add/a")
	require.Equal(t, testreport.Inconclusive, o.Status)
	require.Contains(t, o.text, "POST /ignore: alone it gets 200 OK, but changes nothing")
}

// counters returns two requests for each of some counters, which make two conflicting pairs.
func counters(n int) (requests []string) {
	for i := range n {
		requests = append(requests, fmt.Sprint("POST /add/", i), fmt.Sprint("GET /see/", i))
	}
	return requests
}

func TestRunsOfACollectionGrowWithItsConflictingPairs(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for m, pairsPerCounter := range map[market]int{{}: 2, {notes: true}: 3} {
		small, large := m.race(t, fewFaults, counters(12)...), m.race(t, fewFaults, counters(24)...)
		require.Equal(t, testreport.Pass, large.Status)
		require.Equal(t, 24*pairsPerCounter, large.Collection.Pairs)
		require.LessOrEqual(t, large.Runs, 2*small.Runs)
		require.Equal(t, m.notes, strings.Contains(large.text, "share only last-request"))
	}
}

func TestLikeliestPairOfACollectionComesFirst(t *testing.T) {
	t.Parallel()
	o := market{}.race(t, fewFaults, append(counters(7), "POST /bump/6")...)
	require.Equal(t, []string{"works-without-lock"}, o.rules(rules.Error))
	require.LessOrEqual(t, o.Interleavings, 3)
}

func TestLargeCollectionHasFaultsForEachKindOfLockCode(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	requests := append(counters(7), "POST /add/other")
	o := market{}.race(t, explore.Options{}, append(requests, "POST /hasty/x")...)
	require.Contains(t, o.rules(rules.Error), "releases-foreign-lock")

	twin := market{}.race(t, explore.Options{}, requests...)
	require.Equal(t, testreport.Pass, twin.Status)
	require.Contains(t, twin.text, "most faults in 7 requests")
	for _, f := range twin.Faults {
		require.Equal(t, f.ID != experiment.Contention.Test.ID, f.Unproven, f.ID)
	}
}

func TestSearchDrawsFromThePairsOfACollection(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	search := explore.Options{Search: &explore.Search{Seed: 1, From: 1, To: 60, Only: true}}
	requests := []string{"POST /join", "POST /enter", "POST /order", "POST /pay/ID", "POST /cancel/ID", "POST /pack/ID"}
	require.Contains(t, market{login: "redis", bug: "other key"}.race(t, search, requests...).rules(rules.Error), "accepts-twice")
	require.Empty(t, market{login: "redis"}.race(t, search, requests...).rules(rules.Error))
}

func TestPreparingRequestThatCannotBeRepeatedIsListed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for path, isRefused := range map[string]bool{"/seat": true, "/ticket": false} {
		target := targetOf(func(p proc) {
			p.ServeBodies(":80", func(request string) (int, string) {
				if request == "POST /seat" && p.Redis("SADD", "seats", p.Name()) == "0" {
					return http.StatusConflict, ""
				}
				return sending("INCR n")(p), `{"id": 1}`
			})
		})
		typing(t, "# @name book\nPOST "+path+"\n###\nPOST /pay/{{book.response.body.$.id}}\n###\nPOST "+path)(&target)
		target.Raced, target.Collection, target.Program.Prelude = true, &runner.Collection{}, 1
		report, err := explore.Test(t.Context(), target, fewFaults)
		require.NoError(t, err)
		o := outcomeOf(t, report)
		require.Empty(t, o.Collection.Skipped)
		require.Equal(t, isRefused, strings.Contains(fmt.Sprint(o.NotTested), "races and faults in POST "+path))
	}
}
