package zookeeper_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
)

func TestStoredZxidIsNotCompared(t *testing.T) {
	thorough.Only(t)
	for part, mask := range map[string]int64{"whole": -1, "lower half": 1<<32 - 1} {
		t.Run(part, func(t *testing.T) {
			wiretest.RequireTokenMayBeStored(t, servers, func(p *guesttest.Process) (string, string, func()) {
				c := connect(t, p, "n1", longTimeout)
				for strings.HasPrefix(c.call(creation(create, "/lock", "", ephemeral)), "error") {
					p.Sleep(300 * time.Millisecond)
				}
				return fmt.Sprint(c.zxid & mask), fmt.Sprint(c.session), func() { c.call(request{closeSession}) }
			})
		})
	}
}
