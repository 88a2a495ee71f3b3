package consul_test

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
			for range 2 {
				items++
				dial(t, p, "n1").call("PUT /v1/kv/done " + strings.Repeat(item, items))
			}
		}))
	}
}

func TestTransactionOverAWholeListingIsListed(t *testing.T) {
	for _, test := range []struct{ read, second, want string }{{"?keys", "q/b", "each key"}, {"?keys", "n", ""}, {"a", "q/b", ""}} {
		wiretest.RequireListed(t, test.want, simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			c.call("PUT /v1/kv/q/a")
			c.call("PUT /v1/kv/q/b")
			c.call("GET /v1/kv/q/" + test.read)
			c.call(`PUT /v1/txn [{"KV":{"Verb":"delete","Key":"q/a"}},{"KV":{"Verb":"delete","Key":"` + test.second + `"}}]`)
		}))
	}
}
