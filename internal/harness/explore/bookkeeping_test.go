package explore_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

func audit(p proc, event string) {
	p.Redis("RPUSH", "audit", event) // audits
}

func sell(p proc) {
	p.Redis("INCR", "sold") // sells
}

func restock(p proc) {
	p.Redis("SET", "stock", p.Redis("GET", "stock")+"1") // restocks
}

// handling serves one request for each caller, whose number the handlers get.
func handling(t *testing.T, underLock, ifRefused, afterRelease func(p proc, caller string)) outcome {
	return testWith(t, experiment.Everyday, func(p proc) {
		p.Serve(":80", func(request string) int {
			caller := strings.TrimPrefix(request, "POST /")
			if !recipe.SetNX(p) {
				ifRefused(p, caller)
				return http.StatusConflict
			}
			underLock(p, caller)
			recipe.Unlock(p)
			afterRelease(p, caller)
			return http.StatusOK
		})
	}, typing(t, "POST /{{$caller}}"))
}

func rests(proc, string) {}

func TestRefusedClientMayRecordThatWithTheHoldersHelper(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	sale := func(p proc, _ string) { sell(p); audit(p, "sold") }
	o := handling(t, sale, func(p proc, _ string) { audit(p, "busy") }, rests)
	require.Equal(t, testreport.Pass, o.Status, o.text)

	handling(t, sale, sale, rests).requireWarning(t, "works-without-lock", "audits")
	update := func(p proc, _ string) { restock(p); audit(p, "restocked") }
	handling(t, update, func(p proc, _ string) { restock(p) }, rests).requireBug(t, "works-without-lock", "restocks")
}

func TestRecordThatAJobHasOnlyReadBackNeedsNoLock(t *testing.T) {
	t.Parallel()
	notify := func(p proc, caller string) {
		p.Redis("HSET", "order:"+caller, "status", "notified") // notifies
	}
	o := handling(t, func(p proc, caller string) {
		p.Redis("HSET", "order:"+caller, "status", "new")
		p.Redis("HGETALL", "order:"+caller)
	}, rests, notify)
	require.Equal(t, testreport.Pass, o.Status, o.text)

	handling(t, func(p proc, caller string) {
		p.Redis("HGETALL", "order:"+caller)
		p.Redis("HSET", "order:"+caller, "status", "new")
	}, rests, notify).requireWarning(t, "works-without-lock", "notifies")
}

// Without a fault, only a later holder comes to the first write of "closed". The first holder makes the same after its release.
func TestCleanUpAfterTheReleaseNeedsNoLockAtAnotherLine(t *testing.T) {
	t.Parallel()
	closingBy := func(command string) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			p.Serve(":80", func(request string) int {
				reply := p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000)
				if reply == "nil" {
					return http.StatusConflict
				}
				if reply != "OK" || p.Redis("EXISTS", "sold") != "0" {
					p.Redis(command, "sales", "closed", p.Name()[1:2])
					recipe.Unlock(p)
					return http.StatusConflict
				}
				sell(p)
				p.Redis("HSETNX", "sales", "buyer", request)
				recipe.Unlock(p)
				p.Redis(command, "sales", "closed", p.Name()[1:2]) // closes
				return http.StatusOK
			})
		}, typing(t, "POST /{{$caller}}"))
	}
	o := closingBy("HINCRBY")
	require.Equal(t, testreport.Pass, o.Status, o.text)
	closingBy("HSET").requireBug(t, "works-without-lock", "closes")
}
