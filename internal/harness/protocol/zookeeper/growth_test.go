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
		requireListed(t, want, wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			c.call(creation(create, "/done", "", persistent))
			for range 2 {
				items++
				c.call(request{setData, "/done", strings.Repeat(item, items), -1})
			}
		}))
	}
}

func TestMultiOverAllChildrenIsListed(t *testing.T) {
	for second, want := range map[string]string{"/q/b": "each child", "/q": ""} {
		requireListed(t, want, withLock(t, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			for _, name := range []string{"/q", "/q/a", "/q/b"} {
				c.call(creation(create, name, "", persistent))
			}
			c.call(request{getChildren, "/q", false})
			c.call(transaction(request{setData, "/q/a", "x", -1}, request{setData, second, "x", -1}))
		}))
	}
}

func TestGrowingListingIsListed(t *testing.T) {
	for listed, want := range map[string]string{"/done": "listing", "/": ""} {
		requireListed(t, want, wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			c.call(creation(create, "/done", "", persistent))
			c.call(request{getChildren, listed, false})
			c.call(creation(create, "/done/job", "", sequential))
		}))
	}
}
