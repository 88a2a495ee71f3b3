package judge

import (
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/logs/read"
	"locksim/internal/simulator/linearizability"
)

// checkRecords judges records such as "5 a acquired lock=x": the second, the process, and then an event
// name with logfmt fields, or a marker. It returns the outcome, followed by the kinds of each incident and
// anomaly, and separately the notes. If the input is refused, it returns "error" and the message.
func checkRecords(t *testing.T, records, flags string) (result, notes string) {
	var text strings.Builder
	for record := range strings.SplitSeq(records, "; ") {
		words := strings.SplitN(record, " ", 3)
		rest := "f=" + words[2]
		if first, _, _ := strings.Cut(words[2], " "); first == "lock:" {
			rest = fmt.Sprintf("msg=%q", words[2])
		} else if strings.Contains(first, "=") {
			rest = words[2]
		}
		fmt.Fprintf(&text, "time=2026-01-31T02:13:%02sZ process=%s %s\n", words[0], words[1], rest)
	}
	reading, judging := parseFlags(t, flags)
	log, err := read.Sources(reading, read.Source{Name: "log", Reader: strings.NewReader(text.String())})
	if err != nil {
		return "error", err.Error()
	}
	r, err := Log(log, judging)
	require.NotErrorIs(t, err, linearizability.ErrDisagreement)
	if err != nil {
		return "error", err.Error()
	}
	result = r.Outcome.String()
	for _, incident := range r.Incidents {
		result += " " + strings.Join(incident.Kinds, "+")
	}
	for _, found := range r.Anomalies {
		result += " " + found.Kind
	}
	return result, strings.Join(r.Notes, "\n")
}

// parseFlags lets a case state its options as the notes name them.
func parseFlags(t *testing.T, flags string) (r read.Options, j Options) {
	r.Fields, r.Events = map[string]string{}, map[string]string{}
	pairOf := func(pairs map[string]string) func(string) error {
		return func(pair string) error {
			key, value, _ := strings.Cut(pair, "=")
			pairs[key] = value
			return nil
		}
	}
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.Func("field", "", pairOf(r.Fields))
	f.Func("event", "", pairOf(r.Events))
	f.BoolVar(&r.MarkerRemarks, "marker-remarks", false, "")
	f.BoolVar(&r.DropDuplicates, "drop-duplicates", false, "")
	f.DurationVar(&j.Term, "term", 0, "")
	f.DurationVar(&j.Clocks, "clocks", 0, "")
	f.StringVar(&j.Again, "again", "", "")
	f.StringVar(&j.Unreleased, "unreleased", "", "")
	allowed := f.String("allow", "", "")
	require.NoError(t, f.Parse(strings.Fields(flags)))
	j.Allow = strings.Fields(*allowed)
	return r, j
}

type recordCase struct{ name, records, flags, want string }

func assertRecords(t *testing.T, cases []recordCase) {
	for _, c := range cases {
		got, notes := checkRecords(t, c.records, c.flags)
		assert.Equal(t, c.want, got, "%s: %s", c.name, notes)
	}
}

// insideHold puts records from seconds 1 to 8 inside a's hold of x.
func insideHold(records string) string {
	return "0 a acquired lock=x; " + records + "; 9 a released lock=x"
}
