package history

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/testing/thorough"
)

// What encoding/json writes of them.
func (k Kind) MarshalText() ([]byte, error)    { return []byte(k.String()), nil }
func (v Verb) MarshalText() ([]byte, error)    { return []byte(v.String()), nil }
func (o Outcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// anyEvent draws an event, every field of it.
func anyEvent(t *rapid.T) Event {
	text := rapid.OneOf(rapid.Just(""), rapid.SampledFrom([]string{"c1", "r3", "<&>", "\"\\\x00", "é\u2028"}), rapid.String())
	str := func(name string) string { return strings.ToValidUTF8(text.Draw(t, name), "?") }
	ns := rapid.OneOf(rapid.Just(time.Duration(0)), rapid.Just(Forever), rapid.Map(rapid.Int64(), func(n int64) time.Duration { return time.Duration(n) }))
	id := rapid.Int32Range(0, 1<<31-1)
	return Event{
		At:      ns.Draw(t, "at"),
		Kind:    Kind(rapid.IntRange(1, len(kinds)-1).Draw(t, "kind")),
		Verb:    Verb(rapid.IntRange(0, len(verbs)-1).Draw(t, "verb")),
		Outcome: Outcome(rapid.IntRange(0, len(outcomes)-1).Draw(t, "outcome")),
		Op:      id.Draw(t, "op"), Grant: id.Draw(t, "grant"), Decided: id.Draw(t, "decided"),
		Because: id.Draw(t, "because"), Again: rapid.Bool().Draw(t, "again"), Set: id.Draw(t, "set"),
		Who: str("who"), Peer: str("peer"), Lock: str("lock"), Value: str("value"), Why: str("why"), Votes: str("votes"),
		Anchor: ns.Draw(t, "anchor"), Term: ns.Draw(t, "term"), Until: ns.Draw(t, "until"), Delay: ns.Draw(t, "delay"),
		Token: rapid.Int64().Draw(t, "token"), Version: rapid.Int64().Draw(t, "version"), Base: rapid.Int64().Draw(t, "base"),
	}
}

func write(t require.TestingT, h *History) string {
	var b strings.Builder
	require.NoError(t, Encode(&b, h))
	return b.String()
}

func TestEventsAreWrittenAsEncodingJSONDoes(t *testing.T) {
	thorough.Check(t, func(t *rapid.T) {
		e := anyEvent(t)
		want, err := json.Marshal(e)
		require.NoError(t, err)
		require.Equal(t, string(want), string(appendEvent(nil, &e)))
	})
}

func TestFormat(t *testing.T) {
	h := &History{End: 2 * time.Second, Stopped: Horizon}
	h.Add(Event{At: time.Second, Kind: Call, Verb: Acquire, Op: 1, Grant: 1, Who: "c1", Lock: "doc"})
	h.Add(Event{At: time.Second, Kind: Return, Verb: Acquire, Outcome: NotHeld, Op: 1, Until: Forever, Base: -1})
	require.Equal(t, `{"format":"locksim history","version":1,"stopped":"horizon","end_ns":2000000000}
{"at_ns":1000000000,"kind":"call","verb":"acquire","op":1,"grant":1,"who":"c1","lock":"doc"}
{"at_ns":1000000000,"kind":"return","verb":"acquire","outcome":"not-held","op":1,"until_ns":9223372036854775807,"base":-1}
`, write(t, h))
}

func TestEncodePassesOnWhatFailed(t *testing.T) {
	h := &History{}
	for range 2000 {
		h.Add(Event{Kind: End, Who: "c1"})
	}
	require.ErrorIs(t, Encode(broken{}, h), io.ErrClosedPipe)
	require.ErrorIs(t, Encode(broken{}, &History{}), io.ErrClosedPipe)
}

// broken is a pipe that fails.
type broken struct{}

func (broken) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

func TestWordsArePrinted(t *testing.T) {
	require.Equal(t, "freed release not-held bound", Freed.String()+" "+Release.String()+" "+NotHeld.String()+" "+Bound.String())
	require.Equal(t, "kind(0) outcome(99)", Kind(0).String()+" "+Outcome(99).String())
}

func TestResetKeepsTheMemory(t *testing.T) {
	h := &History{End: 1, Stopped: Quiet}
	require.Equal(t, 0, h.Add(Event{Kind: End}))
	require.Equal(t, 1, h.Add(Event{Kind: End}))
	h.Reset()
	require.Empty(t, h.Events)
	require.Positive(t, cap(h.Events))
	require.Zero(t, h.End)
	require.Zero(t, h.Stopped)
}

func BenchmarkEncode(b *testing.B) {
	h := &History{}
	for range 250 {
		h.Add(Event{At: time.Second, Kind: Send, Verb: Request, Who: "c1", Peer: "r1", Value: "SET", Until: time.Second})
	}
	var buf bytes.Buffer
	b.ReportAllocs()
	for b.Loop() {
		buf.Reset()
		if err := Encode(&buf, h); err != nil {
			b.Fatal(err)
		}
	}
}
