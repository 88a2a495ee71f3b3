package sqldb

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/walltime"
)

// The server's clock is nearly always at a full millisecond here, so its times survive a type that would cut real ones off.

type columnTime struct {
	column string
	at     time.Duration
}

var timeLiteral = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?`)

// addFineTimes notes the times of a call that would have microseconds on a real server.
func (t *tableWrites) addFineTimes(c *Call) {
	for _, ch := range c.changed {
		if ch.table != t.Table || t.Schemaless {
			continue
		}
		for _, column := range filter(t.Columns, ch.storesFineServerTime) {
			at, _ := ch.New.time(column)
			t.fineTimes[columnTime{column, at}] = true
		}
	}
}

func (ch change) storesFineServerTime(column string) bool {
	if ch.Old.text(column) == ch.New.text(column) || !timeLiteral.Match(ch.New[column]) {
		return false
	}
	at, _ := ch.New.time(column)
	if at%time.Second == 0 || ch.storesMilliseconds(column) {
		return false
	}
	// A default or a trigger leaves no trace in the statement.
	isByServer := ch.Tokens.SetsByServerClock(column) || (at-ch.wall).Abs() < time.Second
	return isByServer && !slices.ContainsFunc(timeLiteral.FindAllString(ch.call.identity, -1), func(text string) bool {
		return timeOfLiteral(text) == at
	})
}

func timeOfLiteral(text string) time.Duration {
	at, _ := walltime.Parse(strings.Replace(text, " ", "T", 1))
	return at
}

// seeksTruncatedTime leaves out comparisons by size, whose bound may be the client's own clock and equal a stored time by chance.
func (c *Call) seeksTruncatedTime(t *tableWrites) bool {
	return len(t.fineTimes) > 0 && slices.ContainsFunc(timeLiteral.FindAllString(c.identity, -1), func(text string) bool {
		if !c.HasJavaScriptDates && !isoMilliseconds.MatchString(text) {
			return false
		}
		at := timeOfLiteral(text)
		return slices.ContainsFunc(t.Columns, func(column string) bool {
			return t.fineTimes[columnTime{column, at}] && (c.Tokens.Seeks(column) || c.Tokens.Checks(column) && !c.Tokens.Orders(column))
		})
	})
}
