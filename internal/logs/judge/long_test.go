package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/interpret"
	"locksim/internal/testing/logtest"
)

func TestEveryIncidentAmongManyLocksIsFound(t *testing.T) {
	const locks = 5000 // They fill three of the checker's batches.
	for _, broken := range []map[int]bool{{}, {0: true, 2500: true, locks - 1: true}, {locks - 1: true}} {
		var want, got []string
		events := logtest.Events(logtest.Rounds(t, locks, func(i int) string {
			lock, records := fmt.Sprint("job", i), "a ok acquire lock=$; a ok release lock=$"
			if broken[i] {
				want, records = append(want, lock), "b ok acquire lock=$;"+records+"; b ok release lock=$"
			}
			return strings.ReplaceAll(records, "$", lock)
		}), interpret.Reading{})
		record := check.ReadSource(events)
		v := Verdicts(record)
		for _, in := range Incidents(events, &v) {
			got = append(got, in.Lock)
			assert.Equal(t, []string{check.DoubleGrant, "overlap"}, in.Kinds)
		}
		assert.Equal(t, want, got)
		assert.Equal(t, time.Duration(len(broken))*time.Millisecond, v.Belief.Total)
		assert.Equal(t, v.Promise.Status, record.Porcupine(100_000))
	}
}

// countingSource measures the work of a checker without a clock.
type countingSource struct {
	history.Source
	reads int
}

func (s *countingSource) Event(i int) history.Event { s.reads++; return s.Source.Event(i) }
func (s *countingSource) Kind(i int) history.Kind   { s.reads++; return s.Source.Kind(i) }
func (s *countingSource) Time(i int) time.Duration  { s.reads++; return s.Source.Time(i) }

// Four times the records would take sixteen times the reads on a quadratic path.
func TestReadsGrowLinearly(t *testing.T) {
	for name, round := range map[string]string{
		"a chain of unreleased grants": "a ok acquire term=1h; b ok acquire term=1h; b ok write; b ok release; a ok write; a fail release",
		"a chain of expired grants":    "a ok acquire term=1ms; b ok acquire term=1ms; b ok release; a ok extend term=1ms; c ok acquire term=1ms",
		"many deadlocks":               "a$ ok acquire lock=x$; b$ ok acquire lock=y$; a$ invoke acquire lock=y$; b$ invoke acquire lock=x$",
		"many older tokens":            "a ok acquire; a ok write token=2; a ok write token=1; a ok release",
		"a lock for each job":          "a ok acquire lock=job$ term=10ms; b fail acquire lock=job$",
	} {
		reads := func(n int) int {
			log := logtest.Rounds(t, n, func(i int) string { return strings.ReplaceAll(round, "$", fmt.Sprint(i)) })
			source := &countingSource{Source: logtest.Events(log, interpret.Reading{})}
			v := Verdicts(check.ReadSource(source))
			Incidents(source, &v)
			return source.reads
		}
		assert.Less(t, reads(1000), 5*reads(250), name)
	}
}

// Each process writes what it read before any write, so all but the first lose an update.
func TestABacklogOfReads(t *testing.T) {
	const processes = 50
	h := logtest.History(logtest.Rounds(t, 2*processes, func(i int) string {
		return fmt.Sprintf("w%d ok %s", i%processes, [...]string{"read", "write"}[i/processes])
	}), interpret.Reading{})
	require.Len(t, verdictsOn(h).Damage.Events, processes-1)
	for _, write := range history.Select(h, history.Write) {
		assert.Zero(t, write.Base)
	}
}

func TestNestedLocksAreReleasedByEveryProcess(t *testing.T) {
	l := logtest.Rounds(t, 3, func(i int) string {
		return strings.ReplaceAll("$ ok acquire lock=x; $ ok acquire lock=y; $ ok release lock=y; $ ok release lock=x", "$", fmt.Sprint("w", i))
	})
	assert.Equal(t, check.Exclusive, verdictsOn(logtest.History(l, interpret.Reading{})).Belief.Status)
}
