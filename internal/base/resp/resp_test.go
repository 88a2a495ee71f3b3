package resp

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/fuzzseed"
)

// FuzzNext requires that a parsed command is not empty, consumes input, and survives formatting.
func FuzzNext(f *testing.F) {
	fuzzseed.Add(f, Strings("SET", "k", "a\r\nb"), "PING\r\n", "\r\n*0\r\n", "*1\r\n$9223372036854775807\r\n", "*2\r\n:1\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		data := []byte(text)
		command, rest, ok := Next(data)
		if !ok {
			require.Equal(t, data, rest)
			return
		}
		require.NotEmpty(t, command)
		require.Less(t, len(rest), len(data))
		again, _, _ := Next([]byte(Strings(command...)))
		require.Equal(t, command, again)
	})
}
