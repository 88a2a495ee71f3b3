package consul_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestGrowingValueIsListed(t *testing.T) {
	for item, want := range map[string]string{"id,": "grows", "9": ""} {
		items := 0
		requireListed(t, want, wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			for range 2 {
				items++
				dial(t, p, "n1").call("PUT /v1/kv/done " + strings.Repeat(item, items))
			}
		}))
	}
}

func TestTransactionOverAWholeListingIsListed(t *testing.T) {
	for _, test := range []struct{ read, second, want string }{{"?keys", "q/b", "each key"}, {"?keys", "n", ""}, {"a", "q/b", ""}} {
		requireListed(t, test.want, simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			c.call("PUT /v1/kv/q/a")
			c.call("PUT /v1/kv/q/b")
			c.call("GET /v1/kv/q/" + test.read)
			c.call(`PUT /v1/txn [{"KV":{"Verb":"delete","Key":"q/a"}},{"KV":{"Verb":"delete","Key":"` + test.second + `"}}]`)
		}))
	}
}

func TestKeysNamedByAnIndexAreListed(t *testing.T) {
	for format, want := range map[string]string{"%d": "different lengths", "%020d": ""} {
		requireListed(t, want, simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			for _, value := range []string{"a", "b"} {
				c.call("PUT /v1/kv/head " + value)
				index := gjson.Get(c.call("GET /v1/kv/head"), "0.ModifyIndex").Int()
				c.call("PUT /v1/kv/log/" + fmt.Sprintf(format, index))
			}
			c.call("GET /v1/kv/log/?keys")
		}))
	}
}
