package consul_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestWaitsAndIDsAreTheWorstThatAServerCanDraw(t *testing.T) {
	var seen []string
	wiretest.SimulateTwice(t, servers, func(p *guesttest.Process) {
		c := dial(t, p, "n1")
		first, second := c.newSession(""), c.newSession("")
		start := p.Monotonic()
		c.call("GET /v1/kv/n?index=999&wait=8s")
		seen = append(seen, fmt.Sprint(first < second, (p.Monotonic()-start).Truncate(100*time.Millisecond)))
	})
	require.Equal(t, []string{"true 8s", "false 8.5s"}, seen)
}
