// Package redisstream executes the stream commands of Redis 7.0, with consumer groups, at a given time.
//
// miniredis has them too, but it forgets pending entries that were deleted, and it blocks on a real clock.
// One difference from Redis remains: trimming with ~ is exact, where Redis may keep up to 100 entries more.
package redisstream

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/resp"
)

// Stream is the value of a key. The zero value is an empty stream.
type Stream struct {
	// Revision counts the changes that Redis would persist, and Deliveries the entries that groups have handed out.
	Revision, Deliveries int
	// RoughlyTrimmed counts the entries that trimming with ~ has removed. Redis removes only whole nodes then.
	RoughlyTrimmed int

	entries []entry
	// last is the highest ID ever added, and maxDeleted the highest that XDEL has removed.
	last, maxDeleted id
	added            int64
	groups           map[string]*group
}

type entry struct {
	id     id
	fields []string
}

func (e entry) reply() string { return resp.Array(e.id.reply(), resp.Strings(e.fields...)) }

// search returns the position of the first entry that is not before an ID, and whether it has that ID.
func (s *Stream) search(at id) (int, bool) {
	return slices.BinarySearchFunc(s.entries, at, func(e entry, at id) int { return e.id.compare(at) })
}

// after returns the entries with higher IDs, at most count of them unless that is 0.
func (s *Stream) after(at id, count int64) []entry {
	i, found := s.search(at)
	if found {
		i++
	}
	return limit(s.entries[i:], count)
}

func limit[T any](list []T, count int64) []T {
	if count > 0 && count < int64(len(list)) {
		return list[:count]
	}
	return list
}

func (s *Stream) first() id {
	if len(s.entries) == 0 {
		return id{}
	}
	return s.entries[0].id
}

type id struct{ ms, seq uint64 }

var maxID = id{math.MaxUint64, math.MaxUint64}

func (a id) compare(b id) int { return cmp.Or(cmp.Compare(a.ms, b.ms), cmp.Compare(a.seq, b.seq)) }
func (a id) String() string {
	return strconv.FormatUint(a.ms, 10) + "-" + strconv.FormatUint(a.seq, 10)
}
func (a id) reply() string { return resp.Bulk(a.String()) }

func (a id) next() id {
	if a.seq == math.MaxUint64 {
		return id{a.ms + 1, 0}
	}
	return id{a.ms, a.seq + 1}
}

func (a id) previous() id {
	if a.seq == 0 {
		return id{a.ms - 1, math.MaxUint64}
	}
	return id{a.ms, a.seq - 1}
}

// parseID takes "MS" for "MS-defaultSeq".
func parseID(text string, defaultSeq uint64) (id, bool) {
	first, second, complete := strings.Cut(text, "-")
	ms, err := strconv.ParseUint(first, 10, 64)
	if err != nil || !complete {
		return id{ms, defaultSeq}, err == nil
	}
	seq, err := strconv.ParseUint(second, 10, 64)
	return id{ms, seq}, err == nil
}
