package lockmap

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/outcome"
)

// writeOf reads "VERB RECORD LOCK...". A verb that begins with "read-" follows a read, and a lock that ends in "?" is shared.
func writeOf(text string, run *outcome.Trace) use {
	words := strings.Fields(text)
	u := use{run: run}
	u.Operation, u.Key = &outcome.Operation{Process: &evidence.Process{Program: text}}, words[1]
	u.Adds, u.FollowsRead = strings.HasSuffix(words[0], "insert"), strings.HasPrefix(words[0], "read-")
	for _, word := range words[2:] {
		key, shared := strings.CutSuffix(word, "?")
		u.Locks = append(u.Locks, outcome.Lock{Key: key, Shared: shared})
	}
	return u
}

func TestMarks(t *testing.T) {
	// A semicolon separates runs, and a comma the writes of one.
	for runs, want := range map[string]findings.Mark{
		"update t/1 a b; update t/1 b c; update t/1 a c":                 "",
		"update t/1 a b; update t/1 c d":                                 findings.DifferentLocks,
		"update t/1 order:1; update t/2 order:2":                         "",
		"update t/1 order:1; update t/2 refund:2":                        findings.DifferentLocks,
		"update t/1 guard:1; update t/1 guard:2":                         findings.DifferentLocks,
		"update t/1 guard_of_the_gate_1; update t/1 guard_of_the_gate_2": findings.DifferentLocks,
		"update t/ann user:ann; update t/bob user:bob":                   "",
		"update t/ann user:ship; update t/bob user:refund":               findings.DifferentLocks,
		"update t/1 l:7f3a91c27f3a91c2; update t/1 l:0b5d44e10b5d44e1":   "",
		"update t/1 l:7f3a91c27f3a91c2, update t/1 l:0b5d44e10b5d44e1":   findings.DifferentLocks,
		"update t/1 row:p1/1; update t/2 row:p2/2":                       findings.DifferentLocks,
		"update t/1 row:p1/1; update t/2 row:p1/2":                       "",
		"update t/1 rw?":                            findings.SharedLock,
		"update t/1 rw? own; update t/1 rw":         "",
		"read-update t/1 row:t/1; update t/1":       "",
		"read-update t/1 row:t/1; read-update t/1":  findings.Unlocked,
		"read-update t/1 row:parents/1; update t/1": findings.Unlocked,
		"read-update t/1 a; insert t/2":             "",
		"insert t/1 a; insert t/2":                  "",
		"read-insert t/1 a; insert t/2":             findings.Unlocked,
		"read-update t/1; read-update t/1":          "",
	} {
		var writes []use
		for run := range strings.SplitSeq(runs, ";") {
			trace := &outcome.Trace{}
			for text := range strings.SplitSeq(run, ",") {
				writes = append(writes, writeOf(text, trace))
			}
		}
		var d findings.Datum
		mark(&d, writes)
		require.Equal(t, want, d.Mark, runs)
	}
}

func TestFamilyLeavesNoPartOfAToken(t *testing.T) {
	require.Equal(t, "cart:#:#", family("cart:sk_Zq7xWm2LpRt9vK:1"))
}
