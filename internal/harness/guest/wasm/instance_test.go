package wasm

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tetratelabs/wazero/experimental/wazerotest"

	"locksim/internal/harness/guest"
)

type namedHost struct {
	guest.Host
	name    string
	restart bool
}

func (h namedHost) Name() string    { return h.name }
func (h namedHost) IsRestart() bool { return h.restart }

func TestEachProcessInitializesWithItsOwnSeed(t *testing.T) {
	seed := func(name string, restart bool) []byte {
		const size = 32
		memory, p := wazerotest.NewMemory(size), &process{host: namedHost{name: name, restart: restart}}
		require.Zero(t, p.random(memory, []uint64{0, size}))
		return memory.Bytes[:size]
	}
	require.Equal(t, seed("c1", false), seed("c1", false))
	require.NotEqual(t, seed("c1", false), seed("c2", false))
	require.NotEqual(t, seed("c1", false), seed("c1", true))
}
