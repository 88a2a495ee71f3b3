//go:build applications

package applications

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

// heavyService has the frameworks, connection pools and database of a real service, and takes as long to boot.
type heavyService struct {
	name, arguments string
	// bug is the value of the variable BUG that plants one. Without it the service is correct.
	bug string
}

func (s heavyService) buggy() string { return "--env BUG=" + s.bug + " " + s.arguments }

// The bugs show under plain contention, after a pause and after a kill, in that order.
var (
	springService = heavyService{"Spring", "spring/target/shop.jar --postgres spring/schema.sql --request spring/buy.http", "force-unlock"}
	nestService   = heavyService{"NestJS", "nestjs/src/main.ts --postgres nestjs/schema.sql --request nestjs/withdraw.http", "two-step-release"}
	djangoService = heavyService{"Django",
		"--postgres empty --setup django/seed.py --request django/book.http -- " +
			"gunicorn --workers 2 --threads 4 --pythonpath django box_office.wsgi", "late-expiry"}
)

// leanSpringService is the short pair for Spring Boot and Redisson.
var leanSpringService = heavyService{"Spring, lean", "spring/target/shop.jar --env LEAN=1 --request 'POST /sales'", "force-unlock"}

func TestHeavyServicesFailAndTwinsPass(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		heavyService
		rule, line, budget string
	}{
		{springService, foreign, "lock.forceUnlock()", "--budget 1 "},
		{leanSpringService, foreign, "lock.forceUnlock()", ""},
		{djangoService, "never-expires", "store.setnx(", "--budget 30 "},
	} {
		t.Run(c.name+"/bug", func(t *testing.T) {
			if c.heavyService == springService {
				pinned.Only(t)
			}
			t.Parallel()
			// Without a budget the likeliest experiments come before the further boots. The pinned checks show that it is enough.
			budget := ""
			if pinned.On() {
				budget = c.budget
			}
			r := simruntest.Result(t, "--fail-fast "+budget+everyday+c.buggy())
			require.Equal(t, testreport.Fail, r.Status, simruntest.Describe(r))
			simruntest.RequireFinding(t, r, c.rule, c.line)
		})
		t.Run(c.name+"/twin", func(t *testing.T) {
			pinned.Only(t) // It takes a minute or more.
			t.Parallel()
			simruntest.RequireTwin(t, simruntest.Result(t, everyday+c.arguments))
		})
	}
}

// The suite of the interpreters has shorter pairs for NestJS and Prisma, so only the benchmark needs this service.
func TestHeavyNestServiceWorksUnderItsLock(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	r := simruntest.Result(t, "--budget 1 "+everyday+nestService.arguments)
	require.Empty(t, r.Findings, simruntest.Describe(r))
	require.Equal(t, []string{"lock:wallet:7"}, r.Lock.Keys, simruntest.Describe(r))
	require.Contains(t, r.Lock.Data, "wallets/7")
}

// BenchmarkHeavyService measures the default test of each service: with its bug up to the first
// finding, and without it up to the verdict. The goals for x-worker are 12 and 40, within 3 GB.
func BenchmarkHeavyService(b *testing.B) {
	for _, s := range []heavyService{springService, nestService, djangoService} {
		b.Run(s.name+"/first-finding", func(b *testing.B) {
			simruntest.BenchmarkExit(b, simruntest.Fail, strings.Fields("--fail-fast "+s.buggy())...)
		})
		b.Run(s.name+"/verdict", func(b *testing.B) {
			simruntest.BenchmarkExit(b, simruntest.Pass, strings.Fields(s.arguments)...)
		})
	}
}
