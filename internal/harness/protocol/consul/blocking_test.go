package consul_test

import (
	"testing"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestBlockingQueryThatSeesDataChangeIsListed(t *testing.T) {
	options := process.Options{Lock: evidence.Patterns{"lock"}, Unmarked: true}
	for _, test := range []struct{ query, change, want string }{
		{"q/a?consistent", "PUT /v1/kv/q/a b", "misses"},
		{"q/?recurse", "PUT /v1/kv/q/b", "misses"},
		{"q/?keys", "DELETE /v1/kv/q/a", "misses"},
		{"q/a?consistent", "PUT /v1/kv/other", ""},
		{"config/?recurse", "PUT /v1/kv/other", ""},
		{"lock?consistent", "PUT /v1/kv/lock", ""},
	} {
		requireListed(t, test.want, wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			c.call("PUT /v1/kv/q/a")
			c.call("GET /v1/kv/" + test.query + "&index=1")
			seen := c.index
			c.call(test.change)
			c.call("GET /v1/kv/" + test.query + "&wait=1s&index=" + seen)
		}))
	}
}
