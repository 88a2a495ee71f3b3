package explore_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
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
	t.Parallel()
	sale := func(p proc, _ string) { sell(p); audit(p, "sold") }
	o := handling(t, sale, func(p proc, _ string) { audit(p, "busy") }, rests)
	require.Equal(t, testreport.Pass, o.Status, o.text)

	handling(t, sale, sale, rests).requireBug(t, "works-without-lock", "audits")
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
	}, rests, notify).requireBug(t, "works-without-lock", "notifies")
}
