package wiretest

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

// faultyEcho answers "novel" wrongly and reports that, and "get" wrongly after "set", in silence.
func faultyEcho(requests []string) ([]string, *evidence.Log) {
	replies, log := slices.Clone(requests), &evidence.Log{}
	for i, request := range requests {
		if request == "novel" {
			log.AddOmission(evidence.Omission{What: "the novel request"})
		}
		if request == "novel" || request == "get" && slices.Contains(requests[:i], "set") {
			replies[i] = "wrong"
		}
	}
	log.AddOmission(evidence.Omission{What: "a lost write", Faults: evidence.Crashes})
	return replies, log
}

func TestOnlyASilentMismatchIsFoundAndShrunk(t *testing.T) {
	d := Differential{Real: slices.Clone[[]string], Model: faultyEcho}
	kept, found := d.compareUnreported(strings.Fields("a novel get set"))
	require.Nil(t, found)
	require.Equal(t, []string{"a", "get", "set"}, kept)

	_, found = d.compareUnreported(strings.Fields("a novel b set c d e get f"))
	require.Equal(t, []string{"set", "get"}, d.shrink(found).requests)

	d.Unrelated = []string{"novel"}
	_, found = d.compareUnreported(strings.Fields("a novel get set"))
	require.Equal(t, []string{"novel"}, d.shrink(found).requests)
}
