package audit

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
	"locksim/internal/testing/logtest"
	"locksim/internal/testing/thorough"
)

func TestRivalAgreesWithAScan(t *testing.T) {
	thorough.Check(t, func(rt *rapid.T) {
		pick := func(words string) string { return rapid.SampledFrom(strings.Fields(words)).Draw(rt, "word") }
		log := logtest.Rounds(t, 20, func(int) string {
			return fmt.Sprintf("%s ok %s lock=%s mode=%s", pick("a b c"), pick("acquire release"), pick("x y"), pick("write write read"))
		})
		a := newAuditor(log, interpret.Reading{})
		for _, from := range log.Operations {
			for _, to := range log.Operations {
				var want []int32
				for i, o := range log.Operations {
					if grant := int32(i); a.OpensGrant(grant) && o.Process != from.Process && o.Lock == from.Lock &&
						o.Mode == from.Mode && o.To < to.To && a.EndOf(grant) > from.From {
						want = append(want, grant)
					}
				}
				if want == nil {
					want = []int32{oplog.None}
				}
				if got := a.rival(from.Process, from.Lock, from.Mode, from.From, to.To); !slices.Contains(want, got) {
					rt.Fatalf("rival of %+v until %d: got %d, want one of %v", from, to.To, got, want)
				}
			}
		}
	})
}
