package wasm

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestAdapted: of a module with two globals and two functions, encoded from the WebAssembly
// specification, the one that loops counts its turns in a third global, and all three are exported.
func TestAdapted(t *testing.T) {
	t.Parallel()
	header := []byte("\x00asm\x01\x00\x00\x00")
	section := func(id byte, body ...byte) []byte { return append([]byte{id, byte(len(body))}, body...) }
	function := func(body ...byte) []byte { return append([]byte{byte(len(body))}, body...) }
	variable := []byte{0x7f, 1, 0x41, 0, 0x0b}                 // i32, i32.const 0
	start := []byte{1, 1, 0x7f, 0x23, 0, 0x21, 1}              // one more i32; global.get 0, local.set 1
	loop, turn := []byte{3, 0x40}, []byte{0x0c, 0, 0x0b, 0x0b} // br 0, end, end
	countdown := []byte{
		0x23, 2, 0x41, 0xff, 0xff, 0x3f, 0x71, 0x45, 4, 0x40, 0x23, 2, 0x45, 4, 0x40, 0, 0x0b, 0x10, 1, 0x1a, 0x0b,
		0x23, 2, 0x41, 1, 0x6b, 0x24, 2,
	}
	header = append(header, section(2, []byte("\x02\x01m\x01f\x00\x00\x01m\x0bsched_yield\x00\x01")...)...) // two imported functions

	globals := section(6, slices.Concat([]byte{2}, variable, variable)...)
	straight := function(append(start, 0x0b)...)
	got, err := adapt(slices.Concat(header, globals, section(7, 1, 1, 'm', 2, 0),
		section(10, slices.Concat([]byte{2}, straight, function(slices.Concat(start, loop, turn)...))...)))
	require.NoError(t, err)
	require.Equal(t, slices.Concat(header,
		section(6, slices.Concat([]byte{3}, variable, variable, []byte{0x7f, 1, 0x41, 0x80, 0x80, 0x80, 0x80, 4, 0x0b})...),
		section(7, 4, 1, 'm', 2, 0, 1, '0', 3, 0, 1, '1', 3, 1, 1, '2', 3, 2),
		section(10, slices.Concat([]byte{2}, straight, function(slices.Concat(start, loop, countdown, turn)...))...)), got)

	_, err = adapt(slices.Concat(header, globals, section(10, append([]byte{1}, straight...)...)))
	require.ErrorContains(t, err, "this Go writes loops in another way")
}

// TestOverlay: the standard library of this Go is as locksim knows it; of one that is not, the error says so.
func TestOverlay(t *testing.T) {
	t.Parallel()
	root, err := toolchain{dir: "."}.run(t.Context(), "env", "GOROOT")
	require.NoError(t, err)
	library := filepath.Join(strings.TrimSpace(root), "src")
	sources, err := overlaySources(library)
	require.NoError(t, err)
	require.Contains(t, sources[filepath.Join(library, "net", "dial.go")], "\nfunc (d *Dialer) originalDialContext(ctx")

	other := t.TempDir()
	for _, c := range patches {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(other, c.file)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(other, c.file), nil, 0o600))
	}
	_, err = overlaySources(other)
	require.ErrorContains(t, err, `its net/dial.go has no "(d *Dialer) DialContext("`)
}
