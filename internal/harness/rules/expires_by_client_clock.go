package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var expiresByClientClock = Rule{
	Name:    "expires-by-client-clock",
	Level:   Error,
	Summary: "a client's clock decides when the lease expires",
	Doc: `With no fault but a wrong client clock, a lease that stores its expiry, such as a lease row,
is taken over before its time.

It is a warning for a timestamp in a key's value or score, which well-known Redis recipes use on purpose.`,
	Causes:  []string{"the client's time as an SQL parameter", "SETNX and GETSET with a timestamp"},
	Fix:     "compute and compare the expiry on the server (now() in SQL, $$NOW in MongoDB, a TTL or TIME in Redis), and pass the duration.",
	explain: naming(explainEarlyTakeover),
}

func explainEarlyTakeover(run *judge.Run, t judge.EarlyTakeover) *Violation {
	age := t.Later.From.At - t.Earlier.Claims[0].Refresh.Executed.At
	return atAcquire(run, t.Later, fmt.Sprintf("Because a client's clock is wrong, %s takes over %s %s after %s has acquired or renewed it.",
		t.Later.Client, t.Later.Lock, Duration(age), t.Earlier.Client))
}
