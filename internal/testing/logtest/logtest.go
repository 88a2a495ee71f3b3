// Package logtest builds logs for the tests of the packages beside it.
package logtest

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"locksim/history"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/read"
)

// Log reads records such as "1000 w1 ok acquire term=30s", which are separated by semicolons: the time in
// milliseconds, the process, the type, the f, and any other fields.
func Log(t *testing.T, text string) *read.Log {
	t.Helper()
	var b strings.Builder
	for entry := range strings.SplitSeq(text, ";") {
		words := strings.Fields(entry)
		at, err := time.ParseDuration(words[0] + "ms")
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, `{"time":%d,"process":%q,"type":%q,"f":%q`, at, words[1], words[2], words[3])
		for _, more := range words[4:] {
			name, value, _ := strings.Cut(more, "=")
			if name != "token" {
				value = strconv.Quote(value)
			}
			fmt.Fprintf(&b, `,%q:%s`, name, value)
		}
		b.WriteString("}\n")
	}
	l, err := read.Sources(read.Options{}, read.Source{Name: "log", Reader: strings.NewReader(b.String())})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// Rounds returns a log of n rounds, whose records are separated by semicolons and 1 ms apart.
func Rounds(t *testing.T, n int, round func(i int) string) *read.Log {
	var lines []string
	for i := range n {
		for record := range strings.SplitSeq(round(i), ";") {
			lines = append(lines, fmt.Sprint(len(lines), " ", record))
		}
	}
	return Log(t, strings.Join(lines, ";"))
}

// Events returns l as a history under r, whose events are built on demand.
func Events(l *read.Log, r interpret.Reading) history.Source { return interpret.Events(&l.Log, r) }

// History is [Events] in a form that can be compared.
func History(l *read.Log, r interpret.Reading) *history.History { return history.Collect(Events(l, r)) }
