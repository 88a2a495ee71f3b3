package logbook

import (
	"errors"
	"fmt"
	"math/rand"
	"reflect"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/check"
)

// turns returns a log in which w1 and w2 hold a lock in turn, n times in all, followed by more records.
func turns(t *testing.T, n int, more ...string) *Log {
	var records []string
	for i := range n {
		records = append(records, fmt.Sprintf("process=w%d f=acquired", 1+i%2), fmt.Sprintf("process=w%d f=released", 1+i%2))
	}
	var text strings.Builder
	for i, record := range append(records, more...) {
		fmt.Fprintf(&text, "time=2026-01-31T02:13:07.%03dZ lock=x %s\n", i, record)
	}
	l, err := Read(strings.NewReader(text.String()))
	require.NoError(t, err)
	return l
}

// filled returns a struct in which no exported field is zero.
func filled[T any](t *testing.T) (value T) {
	random := rand.New(rand.NewSource(1))
	for field, v := range reflect.ValueOf(&value).Elem().Fields() {
		for field.IsExported() && v.IsZero() {
			switch {
			case field.Type == reflect.TypeFor[time.Time]():
				v.Set(reflect.ValueOf(time.Unix(1, 0)))
			case field.Type.Kind() == reflect.Pointer:
				v.Set(reflect.New(field.Type.Elem()))
			case field.Type == reflect.TypeFor[[]*check.Charge]():
				v.Set(reflect.ValueOf([]*check.Charge{{}}))
			default:
				generated, ok := quick.Value(field.Type, random)
				require.True(t, ok, field.Name)
				v.Set(generated)
			}
		}
	}
	return value
}

// These types are copied field by field, so the compiler does not notice one that is left out.
func TestConversionsKeepEveryField(t *testing.T) {
	options := filled[Options](t)
	assert.Equal(t, fmt.Sprintf("%+v", options), fmt.Sprintf("%+v", options.internal()))
	log := filled[Log](t)
	restored := newLog(log.internal())
	restored.parsed = log.parsed
	assert.Equal(t, &log, restored)
	incident := filled[Incident](t)
	assert.Equal(t, incident, newIncident(incident.internal()))
}

func TestAnErrorNamesItsSourceAndLine(t *testing.T) {
	_, err := Read(strings.NewReader("hello\n"), strings.NewReader("hello\n"+`{"f":"acquire"}`+"\n"))
	var inLine *Error
	require.ErrorAs(t, err, &inLine)
	assert.Equal(t, 1, inLine.Source)
	assert.Equal(t, 2, inLine.Line)
	assert.EqualError(t, err, "line 2: "+errors.Unwrap(err).Error())
}

func TestAnEmptyLogIsInconclusive(t *testing.T) {
	result, err := new(Log).Check(CheckOptions{})
	require.NoError(t, err)
	assert.Equal(t, Inconclusive, result.Outcome)
}

func TestACaseChangesTheReading(t *testing.T) {
	questions := turns(t, 0, "process=w1 f=acquired", "process=w1 f=acquired").Questions()
	require.Len(t, questions, 1)
	var r Reading
	questions[0].Either.Set(&r)
	assert.Equal(t, Reading{Counts: true}, r)
}

func TestAroundShowsAnIncidentAtTheEndOfALongLog(t *testing.T) {
	l := turns(t, 150, "process=w1 f=acquired", "process=w2 f=acquired", "process=w2 f=released")
	h := l.History(Reading{})
	v := Judge(h)
	part := l.Around(h, &v)
	assert.False(t, l.Short())
	assert.True(t, part.Short())
	assert.Equal(t, time.Millisecond, Judge(part.History(Reading{})).Belief.Total)
}
