package zookeeper

import (
	"maps"
	"path"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/fuzzseed"
)

// A request that is accepted is refused without its last byte. Applying it leaves a tree, and the same one if it fails.
func FuzzRequest(f *testing.F) {
	sample := func(code opcode, body record) string { return string(record{}.int32(int32(code))) + string(body) }
	part := func(code opcode) record { return record{}.int32(int32(code)).flag(code == opError).int32(null) }
	create := record{}.text("/lock/n-").text("c1").int32(1).int32(31).text("world").text("anyone").int32(modeEphemeral | modeSequential)
	remove, set := record{}.text("/lock/a").int32(0), record{}.text("/lock").buffer(nil).int32(anyVersion)
	fuzzseed.Add(f, sample(opCreate2, create), sample(opDelete, remove), sample(opSetData, set),
		sample(opMulti, slices.Concat(part(opCreate), create, part(opDelete), remove, part(opSetData), set, part(opError))),
		sample(opGetChildren2, record{}.text("/lock").flag(true)), sample(opAuth, record{}.int32(0).text("digest").text("a:b")),
		sample(opSetWatches, record{}.int64(7).texts([]string{"/lock", "/lock/a"}).texts(nil).texts(nil)))

	read := func(message string) (operation, *reader) {
		r := &reader{rest: []byte(message)}
		return decode(opcode(r.int32()), r), r
	}
	f.Fuzz(func(t *testing.T, message string) {
		op, r := read(message)
		if r.malformed || verbs[op.code] == "" {
			return
		}
		require.Contains(t, op.String(), verbs[op.code])
		_, short := read(message[:len(message)-len(r.rest)-1])
		require.True(t, short.malformed)
		if op.code.isReplicated() {
			requireTreeAfter(t, op)
		}
	})
}

func requireTreeAfter(t *testing.T, op operation) {
	write := transaction{tree: newTree(), session: 1}
	for _, name := range []string{"/lock", "/lock/a"} {
		require.Equal(t, ok, write.apply(operation{code: opCreate, path: name}).code)
	}
	before := maps.Clone(write.tree)
	r := write.apply(op)
	require.NotEmpty(t, op.summarize(r))
	if r.failure() != ok {
		require.Equal(t, before, write.tree)
	}
	listed := []string{"/"}
	for name, z := range write.tree {
		for _, child := range z.children {
			listed = append(listed, path.Join(name, child))
		}
	}
	require.ElementsMatch(t, slices.Collect(maps.Keys(write.tree)), listed)
}
