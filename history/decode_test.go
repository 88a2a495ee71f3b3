package history

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLineLimit(t *testing.T) {
	t.Parallel()
	const header = `{"format":"locksim history","stopped":"quiet"}` + "\n"
	longest := strings.Repeat(" ", maxLine-1) + "\n"
	_, err := Decode(strings.NewReader(header + longest))
	require.NoError(t, err)
	_, err = Decode(strings.NewReader(header + " " + longest))
	require.EqualError(t, err, "history: line 2: the line is too long: want one event per line, of at most 16 MiB")
}
