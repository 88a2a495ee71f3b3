package tell_test

import (
	"io"
	"testing"
	"time"

	"pgregory.net/rapid"

	"locksim/check"
	"locksim/history"
	"locksim/internal/testing/thorough"
	"locksim/tell"
)

// anyHistory is what nobody's lock need ever do: operations that return or do not, and between them
// whatever servers, resources and faults record, in any order, of anybody.
func anyHistory(t *rapid.T) *history.History {
	h := &history.History{Stopped: history.Quiet}
	name := func(of ...string) string { return rapid.SampledFrom(of).Draw(t, "name") }
	number := func(most int) int32 { return int32(rapid.IntRange(0, most).Draw(t, "number")) }
	until := func() time.Duration {
		return rapid.SampledFrom([]time.Duration{0, h.End + 9, history.Forever}).Draw(t, "until")
	}
	var open []history.Event
	for i := range rapid.IntRange(1, 25).Draw(t, "events") {
		e := history.Event{Kind: history.Kind(rapid.IntRange(1, int(history.Fsync)).Draw(t, "kind")), Who: name("c1", "c2", "r1"), Lock: name("doc", "a")}
		switch e.Kind {
		case history.Call:
			e.Verb, e.Op, e.Grant = history.Verb(1+number(3)), int32(i)+1, number(3)
			open = append(open, e)
		case history.Return:
			if len(open) == 0 {
				continue
			}
			k := int(number(len(open) - 1))
			e, open = open[k], append(open[:k:k], open[k+1:]...)
			e.Kind, e.Outcome, e.Until, e.Token = history.Return, history.Outcome(1+number(3)), until(), int64(number(2))
			e.Value, e.Votes, e.Decided = name("", "v", "w"), name("", "r1", "r1,r2"), number(i)
		case history.Fault, history.Heal:
			e.Value = name("pause c1 gc 1s", "clock-step c1 +1s", "clock-rate r1 +10%", "restart r1 kill 1h", "partition c1|r1", "lose-reply r1>c1")
			e.Why = "did it"
		case history.Freed, history.Prolonged, history.Strayed:
			e.Value, e.Peer, e.Set = name("", "v", "w"), name("", "c1", "c2"), number(i)
			e.Why = name(history.FreedExpired, history.FreedDeleted, history.FreedOverwritten, history.FreedOutdated, history.FreedSession, history.FreedRestart)
		default:
			e.Verb, e.Outcome, e.Grant, e.Peer = history.Verb(5+number(1)), history.Outcome(1+number(1)), number(3), name("c1", "c2")
			e.Why, e.Version, e.Base, e.Until = name("", history.DoubtDeath, history.DoubtLost), int64(number(3)), int64(number(3))-1, h.End+1
		}
		e.At, e.Because, e.Again = h.End, number(len(h.Events)), number(1) == 1
		e.Set, e.Decided = min(e.Set, int32(len(h.Events))), min(e.Decided, int32(len(h.Events)))
		h.Add(e)
		h.End += time.Duration(number(5))
	}
	return h
}

// Whoever writes a history, with a tool of their own: it is judged and told, whatever stands in it.
func TestAnyHistory(t *testing.T) {
	thorough.Check(t, func(t *rapid.T) {
		h := anyHistory(t)
		v := check.Verdict(h)
		tell.Explain(h, &v)
		tell.Sentence(h, &v)
		p := tell.NewPage(io.Discard, tell.Options{})
		p.Timeline(h)
		p.Verdicts(h, &v)
	})
}
