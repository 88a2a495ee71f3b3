package consul_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestGuardThatIsNoCounterIsListed(t *testing.T) {
	const format = `PUT /v1/txn [{"KV":{"Verb":"cas","Key":"guard","Value":%q,"Index":%d}},{"KV":{"Verb":%q,"Key":"n"}}]`
	for _, test := range []struct{ values, verb, want string }{
		{"ann bob", "set", "same value"},
		{"1767225601 1767225602", "set", "same value"},
		{"1 2", "set", ""},
		{"ann bob", "check-not-exists", ""},
	} {
		values := strings.Fields(test.values)
		requireListed(t, test.want, wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			value := base64.StdEncoding.EncodeToString([]byte(values[0]))
			values = values[1:]
			c := dial(t, p, "n1")
			for stored := false; !stored; {
				index := gjson.Get(c.call("GET /v1/kv/guard"), "0.ModifyIndex").Int()
				c.call("GET /v1/kv/n")
				stored = gjson.Get(c.call(fmt.Sprintf(format, value, index, test.verb)), "Results.0").Exists()
			}
		}))
	}
}
