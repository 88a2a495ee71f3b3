package check

import (
	"sort"
	"time"
)

// pos is a position on the axis on which operations are compared. The event with index s stands at
// 2s+1, a virtual instant at 2s, where s is the first event at or after it: before all that happens
// in that instant. So ties are exact.
//
// 32 bits are enough for 2^30 events, and keep long logs small.
type pos int32

// The ends of the axis.
const (
	never  = pos(1<<31 - 1)
	always = -never
)

// eventPos is the position of the event with index i.
func eventPos(i int32) pos { return 2*pos(i) + 1 }

// instant is the position of the virtual instant t.
func (r *Record) instant(t time.Duration) pos { return 2 * pos(r.until(t)) }

// instantNear is instant for a time that is probably soon after event i, such as the end of a lease.
// Its cost depends on that distance, and not on the length of the history.
func (r *Record) instantNear(i int32, t time.Duration) pos {
	switch {
	case r.at(r.count-1) < t:
		return 2 * pos(r.count)
	case r.at(i) >= t:
		return r.instant(t)
	}
	step := int32(16)
	for ; step < r.count-i && r.at(i+step) < t; step *= 2 {
		i += step
	}
	return 2 * pos(r.firstAt(t, i, i+min(step, r.count-i)))
}

// until is how many events there are before instant t.
func (r *Record) until(t time.Duration) int32 { return r.firstAt(t, 0, r.count) }

// firstAt returns the first event in [from, stop) that is not before t, or else stop.
func (r *Record) firstAt(t time.Duration, from, stop int32) int32 {
	return from + int32(sort.Search(int(stop-from), func(i int) bool { return r.at(from+int32(i)) >= t }))
}
