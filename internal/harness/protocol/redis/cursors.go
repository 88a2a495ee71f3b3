package redis

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/simulator/redisstream"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

// This file finds the readers that go on from something other than their last item, such as its time, which no other item has here.

func readsByScore(a redistap.Access) bool {
	return a.Name == "ZRANGEBYSCORE" || a.Name == "ZRANGE" && slices.Contains(namedOptions(a.Name, a.Args), "ZRANGE BYSCORE")
}

// resumesAfterScore reports whether a range begins right after the time of a member.
func resumesAfterScore(a redistap.Access, now time.Time) bool {
	if !readsByScore(a) || len(a.Args) < 4 {
		return false
	}
	bound, isExclusive := strings.CutPrefix(a.Args[2], "(")
	last, err := strconv.ParseFloat(bound, 64)
	if err != nil {
		return false
	}
	if !isExclusive {
		last--
	}
	text := strconv.FormatFloat(last, 'f', -1, 64)
	isLast := func(score string) bool { return plainNumber(score) == text }
	return isCoarseTimeNear(text, now, horizon) && slices.ContainsFunc(slices.Sorted(maps.Values(a.Before.Members)), isLast)
}

var (
	entryInReply = regexp.MustCompile(`\n(\d{13})-\d+\r`)
	// startOfMillisecond captures the time of a bound, and its sequence number if it has one.
	startOfMillisecond = regexp.MustCompile(`^\(?(\d{13})(-0)?$`)
)

// entryTimes holds the milliseconds of the stream IDs that the copies have been told.
type entryTimes struct{ told map[int64]bool }

// checkStreamCursor reports a read from an ID that has lost its sequence number, or has been advanced by a millisecond.
func (c *conn) checkStreamCursor(use declared.Use, result redistap.Result) {
	if !slices.ContainsFunc(result.Accesses, func(a redistap.Access) bool { return a.Name[0] == 'X' }) {
		return
	}
	times := sim.PerRun[entryTimes](c.client.Process().World())
	if times.told == nil {
		times.told = map[int64]bool{}
	}
	for _, a := range result.Accesses {
		behaviours.CheckIf(a.Name == "XRANGE" && len(a.Args) > 2 && times.isDerived(a.Args[2]), use, timeAsCursor)
		behaviours.CheckIf(a.Name == "XREAD" && slices.ContainsFunc(a.Args, times.isDerived), use, timeAsCursor)
	}
	for _, id := range entryInReply.FindAllStringSubmatch(result.Reply, -1) {
		times.told[declared.CoarseTime(id[1]).UnixMilli()] = true
	}
}

// tailers is the set of the streams of which a client has got an entry by reading from $.
type tailers struct{ served map[clientKey]bool }

// checkTail reports a read from $ by a client that has an ID to go on from. Until its first entry, it has none.
func (c *conn) checkTail(r *evidence.Request, args []string, reply string) {
	if nameOf(args) != "XREAD" {
		return
	}
	seen := sim.PerRun[tailers](c.client.Process().World())
	if seen.served == nil {
		seen.served = map[clientKey]bool{}
	}
	for _, key := range redisstream.Tails(args) {
		id := clientKey{r.Client, key}
		c.checkQueueIf(seen.served[id], r, repeatedTail)
		seen.served[id] = seen.served[id] || strings.Contains(reply, "\n"+key+"\r")
	}
}

func (t *entryTimes) isDerived(bound string) bool {
	parts := startOfMillisecond.FindStringSubmatch(bound)
	if parts == nil {
		return false
	}
	at := declared.CoarseTime(parts[1])
	if t.told[at.UnixMilli()] {
		return parts[2] == ""
	}
	return t.told[at.UnixMilli()-1]
}
