package zookeeper_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestQueueIsUnsortedExceptInEarlierSavedRuns(t *testing.T) {
	var listings []string
	wiretest.SimulateTwice(t, servers, func(p *guesttest.Process) {
		c := connect(t, p, "n1", longTimeout)
		c.call(creation(create, "/q", "", persistent))
		c.call(creation(create, "/q/n_", "", sequential))
		c.call(creation(create, "/q/n_", "", sequential))
		listings = append(listings, c.call(request{getChildren, "/q", false}))
	})
	require.Equal(t, []string{"[n_0000000000 n_0000000001]", "[n_0000000001 n_0000000000]"}, listings)
}

func TestOrderThatHoldsOnlyInARunIsListed(t *testing.T) {
	node := func(name string) request { return creation(create, "/e/"+name, "x", persistent) }
	nothing, zxid, mtime := func(*client) any { return "" }, func(c *client) any { return c.zxid }, func(c *client) any { return c.mtime }
	for _, test := range []struct {
		want   string
		steps  []request
		cursor func(*client) any
	}{
		{"different lengths", []request{node("1"), node("2")}, nothing},
		{"", []request{node("01"), node("02")}, nothing},
		{"as a cursor", []request{transaction(node("a"), node("b"))}, zxid},
		{"", []request{node("a"), node("b")}, zxid},
		{"mtime", []request{node("a"), node("b")}, mtime},
		{"misses", []request{{getData, "/e", true}}, nothing},
		{"", []request{{getData, "/e", false}}, nothing},
	} {
		t.Run(test.want, func(t *testing.T) {
			requireListed(t, test.want, withLock(t, func(p *guesttest.Process) {
				c := connect(t, p, "n1", longTimeout)
				c.call(creation(create, "/e", "", persistent))
				for _, step := range append(test.steps, []request{{getChildren, "/e", false}, {exists, "/e/a", false}, {exists, "/e/b", false}}...) {
					c.call(step)
				}
				c.call(request{setData, "/e", fmt.Sprint(test.cursor(c)), -1})
			}))
		})
	}
}

func TestWaiterThatComparesStatsIsListed(t *testing.T) {
	for watches, want := range map[bool]string{false: "ctime", true: ""} {
		requireListed(t, want, withLock(t, func(p *guesttest.Process) {
			holder, c := connect(t, p, "n1", longTimeout), connect(t, p, "n1", longTimeout)
			holder.call(creation(create, "/lock", "", persistent))
			ticket := creation(create, "/lock/", "", ephemeral|sequential)
			ahead, own := holder.call(ticket), c.call(ticket)
			c.call(request{getChildren, "/lock", false})
			c.call(request{exists, own, false})
			c.call(request{exists, ahead, watches})
		}))
	}
}
