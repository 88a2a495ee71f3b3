package evidence

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
)

func TestLockThatAHelperHasAcquiredIsHeldByWhoeverReleasesIt(t *testing.T) {
	const main, helper = 1, 2
	var lineage guest.Lineage
	acquire := &Request{Client: "c1", Caller: guest.Caller{Thread: helper, Parent: main, Step: lineage.Add()}}
	write := guest.Caller{Thread: main, Step: lineage.Add()}
	byHelper := guest.Caller{Thread: helper, Step: lineage.Add(acquire.Caller.Step)}
	byMain := guest.Caller{Thread: main, Step: lineage.Add(write.Step)}
	for release, want := range map[*guest.Caller]bool{&byMain: true, &byHelper: false} {
		claim := &Claim{Request: acquire, EndedBy: &Request{Client: "c1", Caller: *release}}
		h := Hold{Client: "c1", Acquirers: []guest.Caller{acquire.Caller}, Claims: []*Claim{claim}}
		require.Equal(t, want, h.IsHeldBy(write))
	}
}
