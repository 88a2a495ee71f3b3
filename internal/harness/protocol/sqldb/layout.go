package sqldb

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// layout says how the rows of a table keep a lease. It is derived from what statements do to a row,
// and passed from a program's first run to the later ones as a protocol option.
type layout struct {
	Table string `json:"table"`
	// Key holds the columns that name a lease.
	Key []string `json:"key,omitempty"`
	// Owners holds the columns that say who has the lease, or just that someone has.
	Owners []string `json:"owners,omitempty"`
	// Times holds the columns that a renewal advances.
	Times []string `json:"times,omitempty"`
	// Expires means that the only one of Times is the end of the lease. Otherwise they are heartbeats.
	Expires bool `json:"expires,omitempty"`
	// Lifetime is how long after that time the lease ends, because the server deletes its row.
	Lifetime time.Duration `json:"lifetime,omitempty"`
	// Free holds, by column, the states of which any one means that nobody has the lease. For a column other than Owners and
	// Times, only a change to one does.
	Free map[string][]string `json:"free,omitempty"`
	// Lapses means that the acquire compares one of Times, and so takes over an old lease.
	Lapses bool `json:"lapses,omitempty"`
	// Reaped means that another statement compares it instead, and frees an old lease.
	Reaped bool `json:"reaped,omitempty"`
	// State is the column by which that tells a job that is under way, or "". Busy holds the states that it looks for.
	State string   `json:"state,omitempty"`
	Busy  []string `json:"busy,omitempty"`
	// Upkeep holds the columns that it sets, or that the acquire changes or empties. They are the queue's, and no data.
	Upkeep []string `json:"upkeep,omitempty"`
	// Transient means that the lease is taken and freed in one transaction. Nobody else ever sees it:
	// what holds up a rival is the lock on the row.
	Transient bool `json:"transient,omitempty"`
}

const layoutOption = "lease:"

func (l *layout) option() (string, error) {
	text, err := json.Marshal(l)
	return layoutOption + string(text), err
}

// parseLayouts returns the layouts among some protocol options, by table.
func parseLayouts(options []string) (map[string]*layout, error) {
	layouts := map[string]*layout{}
	for _, option := range options {
		text, isLayout := strings.CutPrefix(option, layoutOption)
		if !isLayout {
			continue
		}
		l := &layout{}
		if err := json.Unmarshal([]byte(text), l); err != nil {
			return nil, fmt.Errorf("protocol option %q: %w: want it as simrun test saved it", option, err)
		}
		layouts[l.Table] = l
	}
	return layouts, nil
}

func (l *layout) columns() []string {
	if l.State == "" {
		return slices.Concat(l.Owners, l.Times)
	}
	return slices.Concat(l.tokens(), l.Times, []string{l.State})
}

// keyOf returns the key of the lock in a reported row.
func (l *layout) keyOf(report Report) string {
	switch {
	case l.Transient:
		return rowPrefix + report.key
	case len(l.Key) == 0:
		return leasePrefix + l.Table
	case report.Old == nil:
		return leasePrefix + l.Table + "/" + report.New.join(l.Key)
	}
	return leasePrefix + l.Table + "/" + report.Old.join(l.Key)
}

// vacant reports whether a row says that nobody has the lease.
func (l *layout) vacant(r Row) bool {
	isFree := func(column string) bool { return slices.Contains(l.Free[column], r.state(column)) }
	return r == nil || l.isIdle(r) || slices.ContainsFunc(l.columns(), isFree)
}

// expiryOf returns the end of a row's lease as Unix time, if the row has one.
func (l *layout) expiryOf(r Row) (expiry time.Duration, known bool) {
	if !l.Expires || len(l.Times) == 0 {
		return 0, false
	}
	stored, known := r.time(l.Times[0])
	return stored + l.Lifetime, known
}

// isChangedBy reports whether a change may acquire, renew or release the lease.
func (l *layout) isChangedBy(ch change) bool {
	return ch.Old == nil || ch.New == nil || slices.ContainsFunc(l.columns(), ch.sets) || l.isUndoneBy(ch)
}

// isUndoneBy reports whether an update frees the lease although it may keep the owner, as one does that returns a failed job to its
// queue. It renames the row, or changes a state that the acquire has set: back to what it was, or while it empties the deadline.
func (l *layout) isUndoneBy(ch change) bool {
	if ch.Old == nil || ch.New == nil {
		return false
	}
	if l.isRenamedBy(ch) {
		return true
	}
	for column, free := range l.Free {
		before, after := ch.Old.state(column), ch.New.state(column)
		if !slices.Contains(l.columns(), column) && before != after && (l.losesDeadlineBy(ch) || slices.Contains(free, after)) {
			return true
		}
	}
	return false
}

// isRenamedBy reports whether an update moves a row out of the way of the next insert, and keeps it as a record.
func (l *layout) isRenamedBy(ch change) bool {
	return slices.ContainsFunc(l.Key, func(column string) bool {
		return ch.Old.state(column) != "" && ch.Old.join([]string{column}) != ch.New.join([]string{column})
	})
}

func (l *layout) losesDeadlineBy(ch change) bool {
	return l.Expires && ch.Old.hasTime(l.Times[0]) && !ch.New.hasTime(l.Times[0])
}

// layoutsTakenBy returns the leases that a change may have acquired. A new row has one for each key on which a rival could collide.
func layoutsTakenBy(ch change) (layouts []*layout) {
	keys := [][]string{ch.table.Key}
	switch {
	case len(ch.Sought) > 0:
		keys = append(slices.Clip(ch.table.NaturalKeys), ch.Sought)
	case ch.Old == nil && len(ch.table.NaturalKeys) > 0:
		keys = ch.table.NaturalKeys
	}
	for _, key := range keys {
		if l := layoutTakenBy(ch, key); l != nil {
			layouts = append(layouts, l)
		}
	}
	return layouts
}

// layoutTakenBy returns the lease that a change would have acquired, or nil if it cannot be an
// acquire. An acquire inserts a row, or marks one with an owner, a flag or a time.
func layoutTakenBy(ch change, key []string) *layout {
	if ch.New == nil {
		return nil
	}
	l := &layout{Table: ch.place, Key: key, Free: map[string][]string{}}
	var numbers []string
	for _, column := range ch.table.Columns {
		assigned, computed := ch.Tokens.Assigns(column)
		before, after := ch.Old.state(column), ch.New.state(column)
		switch {
		case slices.Contains(l.Key, column) || slices.Contains(ch.table.Key, column) || !ch.sets(column):
		case !assigned && ch.Tokens.Has("set"): // A trigger has set it, or an upsert would not.
		case ch.New.hasTime(column):
			l.Times = append(l.Times, column)
		case computed || before == after:
		case before != "" && after != "" && ch.New.isNumber(column):
			numbers = append(numbers, column)
		default:
			l.Owners = append(l.Owners, column)
		}
	}
	// A random number or an ID may look like a time. Beside a time that is compared by size, one that is only checked is the owner.
	if len(l.Owners) == 0 && slices.ContainsFunc(l.Times, ch.Tokens.Orders) {
		isOwner := func(column string) bool {
			return ch.New.isNumber(column) && ch.checks(column) && !ch.Tokens.Orders(column)
		}
		l.Owners = filter(l.Times, isOwner)
		l.Times = slices.DeleteFunc(l.Times, isOwner)
	}
	if deadlines := filter(l.Times, ch.setsFutureTime); len(deadlines) > 0 {
		l.Times, l.Expires = prefer(deadlines, ch.Tokens.Orders)[:1], true
	}
	l.Times = prefer(l.Times, ch.Tokens.Orders)
	l.Lapses = slices.ContainsFunc(l.Times, ch.Tokens.Orders)
	if !l.Expires && !l.Lapses && slices.Contains(l.Times, ch.table.Swept) {
		l.Times, l.Expires, l.Lifetime = []string{ch.table.Swept}, true, ch.table.Lifetime
	}
	if len(l.Owners) == 0 && !l.Expires && !l.Lapses { // Beside an owner, a number that changes is a version.
		l.Owners = filter(numbers, ch.checks)
	}
	for _, column := range l.marks() {
		states := slices.Compact([]string{"", ch.Old.state(column)})
		l.Free[column] = filter(states, func(state string) bool { return state != ch.New.state(column) })
	}
	if onlyKey := ch.Old == nil && len(l.Key) == len(ch.table.Columns); len(l.columns()) == 0 && !onlyKey {
		return nil
	}
	return l
}

// marks returns the columns that tell a taken row from a free one.
func (l *layout) marks() []string {
	if len(l.Owners) > 0 {
		return l.Owners
	}
	return l.Times
}

// rounding is how far a column with whole seconds can move the present into the future.
const rounding = time.Second / 2

// setsFutureTime reports whether a change stores a time that has not come yet, by the clock that computed it.
func (ch change) setsFutureTime(column string) bool {
	at, _ := ch.New.time(column)
	if at%time.Second == 0 {
		return at > ch.timeOf(column)+rounding
	}
	return at > ch.timeOf(column)+time.Millisecond
}

// timeOf returns when the time in a column was computed, by the clock that did so.
func (ch change) timeOf(column string) time.Duration {
	if ch.usesClientClock(column) {
		return ch.call.written
	}
	return ch.wall
}

func (ch change) usesClientClock(column string) bool {
	sentByClient := ch.Translation != nil || slices.Equal(ch.Tokens, ch.call.Tokens)
	return ch.Tokens.Has(column) && !ch.Tokens.UsesServerClock() && sentByClient
}

func filter(all []string, keep func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(all), func(item string) bool { return !keep(item) })
}

// prefer returns the columns that pass the first test that any of them passes, or else all.
func prefer(columns []string, tests ...func(string) bool) []string {
	for _, test := range tests {
		if passed := filter(columns, test); len(passed) > 0 {
			return passed
		}
	}
	return columns
}
