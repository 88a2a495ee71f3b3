package trial

import (
	"math"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSeveralClientsInALine(t *testing.T) {
	t.Parallel()
	s, err := Parse("clients:\n  c1: work 1s\n  c2..c4: until 1s+20ms; work 2s\n")
	require.NoError(t, err)
	var got []string
	for _, c := range s.Cast.Clients {
		got = append(got, c.Name+": "+c.Script.String())
	}
	require.Equal(t, []string{"c1: work 1s", "c2: until 1s; work 2s", "c3: until 1.02s; work 2s", "c4: until 1.04s; work 2s"}, got)

	for text, want := range map[string]string{
		"c2..c1: work 1s":             "client c2..c1: want a span such as c1..c5",
		"c1..c100000: work 1s":        "client c1..c100000: want a span such as c1..c5",
		"c1..d5: work 1s":             "client c1..d5: want a span such as c1..c5",
		"c1..c2: until 1s+soon; work": "want two durations",
	} {
		_, err := Parse("clients:\n  " + text + "\n")
		require.ErrorContains(t, err, want)
	}
}

func TestClientRangesDoNotOverflow(t *testing.T) {
	t.Parallel()
	last := "c" + strconv.Itoa(math.MaxInt)
	require.Equal(t, []string{last}, Span(last+".."+last))

	s, err := Parse("clients:\n  d1..d9: until 1s+2000000h\n")
	require.NoError(t, err)
	require.Equal(t, time.Second+2000000*time.Hour, s.Cast.Clients[1].Script[0].For)
	for _, c := range s.Cast.Clients[2:] {
		require.Equal(t, time.Duration(math.MaxInt64), c.Script[0].For)
	}
}
