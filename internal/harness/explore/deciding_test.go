package explore_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

func TestCheckThatRefusesInSeriesIsBlamed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	testRoute(t, "POST /vote", func(p proc) int {
		p.Redis("EXISTS", "article")
		isNew := p.Redis("SISMEMBER", "voters", "ann") == "0" // decides
		if isNew {
			p.Redis("SADD", "voters", "ann")
			p.Redis("HINCRBY", "article", "votes", 1)
		}
		p.Redis("HGET", "article", "votes")
		return statusIf(isNew)
	}, seededWith("HSET", "article", "votes", 0)).requireBug(t, "accepts-twice", "// decides")
}

func TestAnswerBeforeTheWriteIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, answersFirst := range []bool{true, false} {
		sell := func(p proc) { p.Redis("DECR", "stock") }
		hold := func(p proc) bool {
			if p.Redis("GET", "stock"); !answersFirst {
				sell(p)
			}
			return true
		}
		o := testWith(t, experiment.Everyday, withTimeout(0, hold, nil, sell), requesting("POST /hold"), seededWith("SET", "stock", 9))
		require.Equal(t, testreport.Pass, o.Status)
		require.Equal(t, answersFirst, slices.Contains(o.fault(t, "reset").Assumptions, "work after a response may be lost"))
	}
}

func TestRecordThatAHolderOnlyReadsBackIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for last, isLock := range map[string]bool{"GET": false, "DEL": true} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if p.Redis("SET", "lock", p.Name(), "NX", "EX", 600) != "OK" {
				return
			}
			p.Redis("GET", "settings")
			p.Sleep(2 * time.Minute) // No probe sees the outer lock keep a rival from a write.
			if key := "event:" + p.Name(); p.Redis("SETNX", key, 1) == "1" {
				p.Sleep(time.Second)
				p.Redis(last, key)
			}
			p.Redis("DEL", "lock")
		})
		require.Equal(t, isLock, strings.Contains(fmt.Sprint(o.Lock.Keys), "event:"))
	}
}
