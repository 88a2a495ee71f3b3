package zookeeper_test

import (
	"strings"
	"testing"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestGrowingValueIsListed(t *testing.T) {
	for item, want := range map[string]string{"id,": "grows", "9": ""} {
		items := 0
		wiretest.RequireListed(t, want, wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			c.call(creation(create, "/done", "", persistent))
			for range 2 {
				items++
				c.call(request{setData, "/done", strings.Repeat(item, items), -1})
			}
		}))
	}
}
