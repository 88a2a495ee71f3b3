package wiretest

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"sort"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

var (
	firstSeed = flag.Uint64("random.from", 1, "the seed of the first random sequence for a real server")
	seedCount = flag.Uint64("random.sequences", 0, "the number of these sequences, if not that of CI")
	mostShown = flag.Int("random.mismatches", 5, "the number of mismatches after which to stop")
)

// Differential checks that a protocol denies by default: for any sequence of requests, the model answers as a real server
// does, or its run reports something as not simulated.
//
// A request and its reply are a line each. Both players begin with an empty server, take any subsequence of a valid
// sequence, and leave out of a reply what differs between two real servers.
type Differential struct {
	Real  func(requests []string) (replies []string)
	Model func(requests []string) (replies []string, log *evidence.Log)
	// Unrelated holds words of the reports that excuse no reply here, such as those about the lag of another server.
	Unrelated []string
}

// Explore compares random sequences from testdata/grammar.txt. It prints each mismatch as a minimal case for [Differential.Replay].
func (d Differential) Explore(t *testing.T, sequences uint64) {
	g := readGrammar(t, "testdata/grammar.txt")
	var played, generated, compared, mismatches int
	for seed := *firstSeed; seed < *firstSeed+cmp.Or(*seedCount, sequences) && mismatches < *mostShown; seed++ {
		all := g.sequence(seed)
		requests, found := d.compareUnreported(all)
		played, generated, compared = played+1, generated+len(all), compared+len(requests)
		if found != nil {
			mismatches++
			t.Errorf("-random.from %d -random.sequences 1:\n%s", seed, d.shrink(found))
		}
	}
	t.Logf("%d of %d sequences differ; %d of %d requests were reported as not simulated", mismatches, played, generated-compared, generated)
	require.Greater(t, 2*compared, generated, "a model that reports everything is not compared")
}

// mismatch is a sequence up to the first reply that differs.
type mismatch struct {
	requests, real []string
	model          string
}

func (m *mismatch) String() string {
	return fmt.Sprintf("%sbut the model answers\n\t%s", formatCase(m.requests, m.real), m.model)
}

func (d Differential) compare(requests, real []string) *mismatch {
	model, _ := d.Model(requests)
	for i := range requests {
		if model[i] != real[i] {
			return &mismatch{requests[:i+1], real[:i+1], model[i]}
		}
	}
	return nil
}

// compareUnreported leaves out requests for as long as a report excuses a mismatch, so that it cannot hide another.
func (d Differential) compareUnreported(requests []string) (kept []string, _ *mismatch) {
	for {
		m := d.compare(requests, d.Real(requests))
		if m == nil || !d.isReported(m.requests) {
			return requests, m
		}
		first := sort.Search(len(m.requests)-1, func(i int) bool { return d.isReported(requests[:i+1]) })
		requests = slices.Concat(requests[:first], requests[first+1:])
	}
}

func (d Differential) isReported(requests []string) bool {
	_, log := d.Model(requests)
	reports := slices.Clone(log.Unsupported)
	for _, miss := range log.Misses {
		reports = append(reports, miss.What)
	}
	for _, need := range log.Requirements {
		reports = append(reports, need.Feature)
	}
	for _, o := range log.Omissions {
		if len(o.Faults) == 0 { // No fault is injected here.
			reports = append(reports, o.What)
		}
	}
	return slices.ContainsFunc(reports, func(report string) bool {
		return !slices.ContainsFunc(d.Unrelated, func(words string) bool { return strings.Contains(report, words) })
	})
}

// shrink removes ever shorter runs of requests while a mismatch remains.
func (d Differential) shrink(m *mismatch) *mismatch {
	for size := len(m.requests) - 1; size > 0; size /= 2 {
		for end := len(m.requests) - 1; end >= size; end = min(end-size, len(m.requests)-1) {
			fewer := slices.Concat(m.requests[:end-size], m.requests[end:])
			if smaller := d.compare(fewer, d.Real(fewer)); smaller != nil && !d.isReported(smaller.requests) {
				m = smaller
			}
		}
	}
	return m
}

// Replay holds the model to the recorded cases in a file, and needs no real server. Blank lines separate the cases, and a
// reply is indented below its request.
func (d Differential) Replay(t *testing.T, file string) {
	requests, replies := readCases(t, file)
	for i := range requests {
		require.Len(t, replies[i], len(requests[i]), "record the replies with -update")
		if m := d.compare(requests[i], replies[i]); m != nil && !d.isReported(m.requests) {
			t.Errorf("%s:\n%s", file, m)
		}
	}
}

// Record holds that file to the real server. With update, it first writes the replies.
func (d Differential) Record(t *testing.T, file string, update bool) {
	cases, _ := readCases(t, file)
	var texts []string
	for _, requests := range cases {
		texts = append(texts, formatCase(requests, d.Real(requests)))
	}
	RequireTranscript(t, file, strings.Join(texts, "\n"), update)
}

func formatCase(requests, replies []string) (text string) {
	for i, request := range requests {
		text += request + "\n\t" + replies[i] + "\n"
	}
	return text
}

func readCases(t *testing.T, file string) (requests, replies [][]string) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	for block := range strings.SplitSeq(strings.Trim(string(text), "\n"), "\n\n") {
		var sent, answered []string
		for line := range strings.SplitSeq(block, "\n") {
			if reply, isReply := strings.CutPrefix(line, "\t"); isReply {
				answered = append(answered, reply)
			} else {
				sent = append(sent, line)
			}
		}
		requests, replies = append(requests, sent), append(replies, answered)
	}
	return requests, replies
}
