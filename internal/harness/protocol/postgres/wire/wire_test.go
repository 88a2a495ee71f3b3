package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNextWaitsForTheWholeMessage(t *testing.T) {
	data := []byte("D\x00\x00\x00\x10\x00\x02\x00\x00\x00\x0242\xff\xff\xff\xff")
	for length := range data {
		_, rest, ok := Next(data[:length])
		require.False(t, ok)
		require.Len(t, rest, length)
	}
	m, rest, ok := Next(append(data, 'Z'))
	require.True(t, ok)
	require.Equal(t, "Z", string(rest))
	require.Equal(t, data, m.Bytes())
	body := Reader(m.Body)
	require.Equal(t, []string{"42", "NULL"}, body.Values())
}
