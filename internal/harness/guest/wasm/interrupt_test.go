package wasm

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tetratelabs/wazero"

	"locksim/internal/harness/guest"
)

// impatientHost is interrupted by the time that it is asked for the third time.
type impatientHost struct {
	guest.Host
	asked int
}

func (h *impatientHost) Interrupted() bool {
	h.asked++
	return h.asked == 3
}

func TestLoopWithoutSystemCallsIsInterrupted(t *testing.T) {
	t.Parallel()
	section := func(id byte, body string) []byte { return append([]byte{id, byte(len(body))}, body...) }
	module := slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		section(1, "\x02\x60\x00\x01\x7f\x60\x00\x00"), // the types () -> i32 and () -> ()
		section(2, "\x01\x01m\x0bsched_yield\x00\x00"),
		section(3, "\x01\x01"),
		section(6, "\x01\x7f\x01\x41\x00\x0b"),
		section(7, "\x01\x04spin\x00\x01"),
		section(10, "\x01\x0d\x01\x02\x7f\x23\x00\x21\x01\x03\x40\x0c\x00\x0b\x0b"), // Go's preamble, loop, br 0, end, end
	)
	x := &Program{runtime: wazero.NewRuntime(t.Context())}
	t.Cleanup(func() { require.NoError(t, x.runtime.Close(context.Background())) })
	require.NoError(t, x.compile(t.Context(), module))
	spinner, err := x.runtime.InstantiateModule(t.Context(), x.module, wazero.NewModuleConfig())
	require.NoError(t, err)
	p := &process{host: &impatientHost{}}
	_, err = spinner.ExportedFunction("spin").Call(context.WithValue(t.Context(), processKey{}, p))
	require.Error(t, err)
	require.EqualError(t, p.stopped, "it was interrupted")
	require.EqualValues(t, turns-2<<20, spinner.ExportedGlobal("1").Get())
}
