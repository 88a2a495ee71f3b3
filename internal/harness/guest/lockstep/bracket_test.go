package lockstep

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
)

// story is a program that reads the wall clock before each request. It returns that request for the readings so far.
type story func(readings []time.Time) request

const storyLength = 4

// teller is the launcher of a story, and counts the processes that it starts.
type teller struct {
	story    story
	launched int
}

func (l *teller) proven() bool { return true }
func (l *teller) close() error { return nil }

func (l *teller) launch(_ start, skipped []step) (process, []step, error) {
	l.launched++
	return &telling{story: l.story}, skipped, nil
}

type telling struct {
	story    story
	readings []time.Time
}

func (p *telling) reached(*turn, bool) error { return nil }
func (p *telling) end()                      {}

func (p *telling) exchange(line string) (string, error) {
	var a answer
	if err := json.Unmarshal([]byte(line), &a); err != nil {
		return "", err
	}
	next := request{Op: "wall", Data: a.Data}
	if a.Wall != 0 {
		p.readings = append(p.readings, time.UnixMicro(a.Wall).UTC())
		next = p.story(p.readings)
	}
	text, err := json.Marshal(next)
	return string(text), err
}

// visit is the connection of an HTTP request of the test, and own one that the program has made to itself.
const visit, own = 1, 2

type visitSocket struct{ guest.Socket }

func (visitSocket) OnlyDisplays([]byte) bool { return true }

var onlyDisplays = (&machine{conns: map[int]guest.Socket{visit: visitSocket{}, own: struct{ guest.Socket }{}}}).onlyDisplays

func respondsOn(conn int) story {
	return func(r []time.Time) request {
		return request{Op: "write", Conn: conn, Data: []byte("Date: " + r[len(r)-1].Format(http.TimeFormat))}
	}
}

// tell returns the requests of a process that starts at a time of day.
func tell(t *testing.T, x *Program, at time.Duration) (requests []string) {
	at += 20_000 * 24 * time.Hour
	b := x.newBracket(start{Name: "c1"}, guest.ReuseProven, at, onlyDisplays)
	defer b.end()
	buffer := make([]byte, 1)
	r, err := b.begin()
	for len(requests) < storyLength {
		require.NoError(t, err)
		buffer[0]++
		a := answer{Data: buffer}
		if r.Op == "wall" {
			a.Wall = at.Microseconds()
		} else {
			requests, at = append(requests, r.String()), at+1400*time.Millisecond
		}
		r, err = b.exchange(a)
	}
	return requests
}

func newStory(s story, bracketed bool) (*Program, *teller) {
	l := &teller{story: s}
	x := &Program{launcher: l, reuse: true, cache: cache{limit: cacheLimit}}
	if bracketed {
		x.shifts = newShifts()
	}
	return x, l
}

func sends(values ...any) request { return request{Op: "write", Text: fmt.Sprint(values...)} }

func prints(value func(readings []time.Time) any) story {
	return func(r []time.Time) request { return request{Op: "print", Data: fmt.Append(nil, value(r))} }
}

var startTimes = []time.Duration{0, 1100 * time.Millisecond, 7 * time.Second, 9700 * time.Millisecond, time.Hour, 25 * time.Hour}

func TestBracketChangesNoRequest(t *testing.T) {
	for name, s := range map[string]story{
		"sends itself the time":   respondsOn(own),
		"sends the time":          func(r []time.Time) request { return sends(r[len(r)-1]) },
		"sends its start at last": func(r []time.Time) request { return sends(r[0].Unix() * int64(len(r)/storyLength)) },
		"counts whole seconds":    func(r []time.Time) request { return sends(r[len(r)-1].Unix() - r[0].Unix()) },
		"compares with a moment":  func(r []time.Time) request { return sends(r[len(r)-1].Unix()%86400 > 8) },
		"prints a number":         func(r []time.Time) request { return request{Op: "print", Data: fmt.Append(nil, r[0].Unix())} },
		"prints a rounded number": prints(func(r []time.Time) any { return r[len(r)-1].Round(time.Second).Unix() }),
		"prints a later number":   prints(func(r []time.Time) any { return r[len(r)-1].Unix() }),
		"prints a multiple":       prints(func(r []time.Time) any { return 2 * r[0].UnixMilli() }),
		"prints and then sends": func(r []time.Time) request {
			if len(r) < storyLength {
				return request{Op: "print", Data: fmt.Append(nil, r[0].UnixMilli())}
			}
			return sends(r[0].UnixMilli())
		},
		"waits for a round time": func(r []time.Time) request {
			return request{Op: "wait", Timeout: 5_000_000 - r[len(r)-1].UnixMicro()%5_000_000}
		},
		"has a deadline from before its dial": func(r []time.Time) request {
			if len(r) == 2 {
				return request{Op: "dial"}
			}
			return sends(r[len(r)-1].Sub(r[0]) > 3*time.Second, r[len(r)-1].Unix()*int64(len(r)/3))
		},
	} {
		bracketed, _ := newStory(s, true)
		exact, _ := newStory(s, false)
		for _, at := range startTimes {
			require.Equal(t, tell(t, exact, at), tell(t, bracketed, at), "%s, from %v", name, at)
		}
	}
}

func TestBracketRunsNoProcessForLaterStartTimes(t *testing.T) {
	x, l := newStory(func(r []time.Time) request {
		return request{Op: "print", Data: fmt.Append(nil, r[len(r)-1].Format("2006-01-02T15:04:05.000Z after "), r[len(r)-1].Sub(r[0]))}
	}, true)
	require.Equal(t, `print "2024-10-04T00:00:01.400Z after 1.4s"`, tell(t, x, 0)[1])
	require.Equal(t, `print "2024-10-04T00:00:02.500Z after 1.4s"`, tell(t, x, startTimes[1])[1])
	for _, at := range startTimes[2 : len(startTimes)-1] { // The last is on another day.
		require.Equal(t, `print "??:??:??Z after 1.4s"`, tell(t, x, at)[1])
	}
	require.Equal(t, 3, l.launched)
}

func TestBracketRunsNoProcessForALoggedUnixTime(t *testing.T) {
	logs := prints(func(r []time.Time) any {
		last := r[len(r)-1]
		return fmt.Sprint(r[0].Unix(), last.UnixMilli(), last.Add(time.Minute).UnixMicro(), last.UnixNano())
	})
	x, l := newStory(logs, true)
	exact, _ := newStory(logs, false)
	for _, at := range append(startTimes[:len(startTimes)-1:len(startTimes)-1], 1234567*time.Microsecond) {
		require.Equal(t, tell(t, exact, at), tell(t, x, at), "from %v", at)
	}
	require.Equal(t, 3, l.launched)
}

func TestBracketRunsNoProcessForTheDateOfAResponse(t *testing.T) {
	x, l := newStory(respondsOn(visit), true)
	require.Equal(t, `write "Date: Fri, 04 Oct 2024 00:00:01 GMT"`, tell(t, x, 0)[1])
	tell(t, x, startTimes[1])
	for _, at := range startTimes[2 : len(startTimes)-1] {
		require.Equal(t, `write "Date: `+strings.Repeat("?", len("Fri, 04 Oct 2024 00:00:01"))+` GMT"`, tell(t, x, at)[1])
	}
	require.Equal(t, 3, l.launched)
}

func TestBracketRerunsAResponseWhoseConnectionIsClosed(t *testing.T) {
	x, _ := newStory(func(r []time.Time) request {
		if len(r) == 1 {
			return respondsOn(visit)(r)
		}
		return sends(r[0].Unix())
	}, true)
	x.shifts.allow("another leader", 0)
	x.shifts.allow(encode(start{Name: "c1"}), 0)
	open := true
	b := x.newBracket(start{Name: "c1"}, guest.ReuseProven, 7*time.Second, func(r *request) bool { return open && onlyDisplays(r) })
	defer b.end()
	r, err := b.begin()
	for _, a := range []answer{{Wall: 7e6 + microsecondsPerDay}, {}, {Wall: 8e6 + microsecondsPerDay}} {
		require.NoError(t, err)
		open = open && a.Wall < 8e6+microsecondsPerDay
		r, err = b.exchange(a)
	}
	require.NoError(t, err)
	require.Equal(t, "86407", r.Text)
}

func TestBracketStillShiftsTheReadingsBeforeADependence(t *testing.T) {
	x, _ := newStory(func(r []time.Time) request { return sends(r[len(r)-1].Unix() * int64(len(r)/storyLength)) }, true)
	tell(t, x, 0)
	require.Equal(t, storyLength-1, x.shifts.limit(allReadings))
}

func TestBracketKeepsTheDataOfAReadForARerun(t *testing.T) {
	x, _ := newStory(func([]time.Time) request { return sends() }, true)
	b := x.newBracket(start{Name: "c1"}, guest.ReuseProven, 0, onlyDisplays)
	defer b.end()
	_, err := b.begin()
	require.NoError(t, err)
	buffer := []byte("first")
	_, err = b.exchange(answer{Data: buffer})
	require.NoError(t, err)
	copy(buffer, "later")
	require.Equal(t, "first", string(b.past[0].answer.Data))
}

func TestTrueClocksShowWhatABracketMisses(t *testing.T) {
	x, _ := newStory(func(r []time.Time) request { return sends(r[0].Second() == 7) }, true)
	tell(t, x, 0)
	tell(t, x, time.Second)
	undo := x.UseTrueClocks()
	require.Equal(t, `write "true"`, tell(t, x, 7*time.Second)[0])
	undo()
	require.Equal(t, `write "false"`, tell(t, x, 7*time.Second)[0])
}
