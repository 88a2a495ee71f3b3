package explore_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

// The loser's mark changes nothing, but only a program that looks at the reply is refused by that.
func TestWorkBesideAMarkThatChangesNothingIsDoneTwice(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	seed := setUpBy(func(p proc) { p.Redis("SADD", "open", 7, 8); p.Redis("SET", "code", "x") })
	for _, m := range []struct {
		check, mark []any
		unmarked    string
	}{
		{[]any{"SISMEMBER", "seen", 7}, []any{"SADD", "seen", 7}, "0"},
		{[]any{"SISMEMBER", "open", 7}, []any{"SREM", "open", 7}, "1"},
		{[]any{"EXISTS", "code"}, []any{"DEL", "code"}, "1"},
		{[]any{"HEXISTS", "seen", 7}, []any{"HSETNX", "seen", 7, 1}, "0"},
	} {
		for name, work := range map[string]func(proc){
			"push":  func(p proc) { p.Redis("RPUSH", "queue", 7) },
			"count": func(p proc) { p.Redis("INCR", "n") },
			"post":  func(p proc) { p.Post("mail") },
		} {
			for _, order := range []string{"mark first", "work first", "heeded"} {
				handle := func(p proc) int {
					if p.Redis(m.check...) != m.unmarked || order != "work first" && p.Redis(m.mark...) != "1" && order == "heeded" {
						return http.StatusConflict
					}
					if work(p); order == "work first" {
						p.Redis(m.mark...)
					}
					return http.StatusOK
				}
				t.Run(fmt.Sprint(m.mark[0], "/", name, "/", order), func(t *testing.T) {
					job := testWith(t, experiment.Everyday, func(p proc) { handle(p) }, seed)
					for i, o := range []outcome{job, testRoute(t, "POST /put", handle, seed)} {
						want := map[bool]testreport.Status{true: testreport.Pass, false: testreport.Fail}[order == "heeded"]
						if isJob := i == 0; isJob && name == "post" && order == "work first" { // The receiver may drop it.
							want = testreport.Pass
							require.Contains(t, o.rules(rules.Warning), "repeated-effect")
						}
						require.Equal(t, want, o.Status)
					}
				})
			}
		}
	}
}
