package logbook

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestRivalAgreesWithAScan(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		pick := func(words string) string { return rapid.SampledFrom(strings.Fields(words)).Draw(rt, "word") }
		log := rounds(t, 20, func(int) string {
			return fmt.Sprintf("%s ok %s lock=%s mode=%s", pick("a b c"), pick("acquire release"), pick("x y"), pick("write write read"))
		})
		a := &auditor{converter: log.newConverter(Reading{})}
		for _, from := range log.operations {
			for _, to := range log.operations {
				var want []int32
				for i, o := range log.operations {
					if grant := int32(i); a.opensGrant(grant) && o.process != from.process && o.lock == from.lock &&
						o.mode == from.mode && o.to < to.to && a.endOf(grant) > from.from {
						want = append(want, grant)
					}
				}
				if want == nil {
					want = []int32{none}
				}
				require.Contains(rt, want, a.rival(from.process, from.lock, from.mode, from.from, to.to))
			}
		}
	})
}
