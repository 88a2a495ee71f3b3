package outcome

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

// At read committed, FOR UPDATE returns the version of a row that it has waited for, and the others from its snapshot.
func TestBlockedReadMissesOnlyWritesToOtherRows(t *testing.T) {
	at := func(seq int) evidence.Moment { return evidence.Moment{Seq: seq} }
	locking := &evidence.Request{Effects: []evidence.Effect{{Kind: evidence.Grant, Key: evidence.RowLock + "devices/1"}}}
	read := Access{Request: locking, Key: "devices", scans: true, from: at(1), to: at(3)}
	write := func(key string, seq int) Access { return Access{Key: key, Writes: true, from: at(seq), to: at(seq)} }
	require.False(t, read.precedes(write("devices/1", 2)))
	require.True(t, read.precedes(write("devices/2", 2)))
	require.True(t, read.precedes(write("devices/1", 4)))
}
