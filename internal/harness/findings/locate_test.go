package findings_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

func TestLineIsAWrapperOnlyIfItSendsOtherWords(t *testing.T) {
	from := func(caller int, shape string) *evidence.Request {
		stack := []guest.Site{{File: "app.py", Line: 1}, {File: "app.py", Line: caller}}
		return &evidence.Request{Shape: shape, Caller: guest.Caller{Stack: stack}, Effects: []evidence.Effect{{Kind: evidence.Write}}}
	}
	for other, want := range map[string]int{"insert into t values ( - ? )": 1, "insert into t values ( ? ) , ( ? )": 1, "delete from t": 2} {
		log := &evidence.Log{Requests: []*evidence.Request{from(2, "insert into t values ( ? )"), from(3, other)}}
		stack := findings.Locate(&runner.Run{Run: &judge.Run{Log: log}}, nil, rules.Violation{Request: log.Requests[0]})
		require.Equal(t, want, stack[0].Line, other)
	}
}

// A library with callbacks releases by a GET, and by a DEL when that has been answered.
func TestRequestFromACallbackGetsTheLineOfTheOneBefore(t *testing.T) {
	release := []guest.Site{{File: "app.js", Line: 10}}
	for name, test := range map[string]struct {
		change func(get, other *evidence.Request)
		want   []guest.Site
	}{
		"at once":            {func(_, _ *evidence.Request) {}, release},
		"some time later":    {change: func(get, _ *evidence.Request) { get.Received.At -= time.Millisecond }},
		"after a handshake":  {change: func(get, _ *evidence.Request) { get.Handshake = true }},
		"after two replies":  {change: func(_, other *evidence.Request) { other.Client = "c1" }},
		"after a rival's":    {change: func(get, _ *evidence.Request) { get.Client = "c3" }},
		"before that's read": {change: func(get, _ *evidence.Request) { get.Received.Seq = 4 }},
	} {
		get := &evidence.Request{Client: "c1", Received: evidence.Moment{At: time.Second, Seq: 1}, Caller: guest.Caller{Stack: release}}
		other := &evidence.Request{Client: "c2", Received: evidence.Moment{At: time.Second, Seq: 2}}
		del := &evidence.Request{Client: "c1", Sent: evidence.Moment{At: time.Second, Seq: 3}}
		test.change(get, other)
		log := &evidence.Log{Requests: []*evidence.Request{get, other, del}}
		require.Equal(t, test.want, findings.Locate(&runner.Run{Run: &judge.Run{Log: log}}, nil, rules.Violation{Request: del}), name)
	}
}

func TestLineInALibraryIsWhereItLastChoosesTheRequest(t *testing.T) {
	from := func(line int, shape string, frames guest.Frames) *evidence.Request {
		effect := evidence.Effect{Kind: evidence.Write, Key: "lock"}
		if shape == "SETNX" {
			effect.Kind = evidence.Grant
		}
		caller := guest.Caller{Stack: []guest.Site{{File: "app.py", Line: line}}, Library: frames}
		return &evidence.Request{Shape: shape, Caller: caller, Effects: []evidence.Effect{effect}}
	}
	const release = "\n/lock/b.py:31\n/lock/b.py:12"
	blamed, cascade := from(1, "DEL", "/orm/a.py:9"+release), from(1, "SET", "/orm/a.py:8"+release)
	acquire, check := from(1, "SETNX", "/orm/a.py:5\n/lock/b.py:10"), from(1, "GET", "/orm/a.py:7\n/lock/b.py:30\n/lock/b.py:12")
	inLock := func(line int) *guest.Site { return &guest.Site{File: "/lock/b.py", Line: line} }
	for name, c := range map[string]struct {
		others []*evidence.Request
		want   *guest.Site
	}{
		"the acquire":           {[]*evidence.Request{acquire}, inLock(31)},
		"a shared helper":       {[]*evidence.Request{from(1, "SETNX", "/lock/b.py:31\n/lock/b.py:10")}, inLock(12)},
		"also a check":          {[]*evidence.Request{check, acquire}, inLock(31)},
		"an ORM below the lock": {[]*evidence.Request{cascade, check, acquire}, inLock(31)},
		"an ORM that acquires":  {[]*evidence.Request{from(1, "SETNX", cascade.Caller.Library), acquire}, inLock(12)},
		"an ORM without a lock": {[]*evidence.Request{cascade, check}, &guest.Site{File: "/orm/a.py", Line: 9}},
		"another line":          {[]*evidence.Request{from(2, "SETNX", acquire.Caller.Library)}, nil},
		"the same request":      {[]*evidence.Request{from(1, "DEL", acquire.Caller.Library)}, nil},
		"another thread's file": {[]*evidence.Request{from(1, "SET", "/orm/a.py:5\n/lock/timer.py:3")}, nil},
	} {
		log := &evidence.Log{Requests: append(c.others, blamed)}
		r := &runner.Run{Run: &judge.Run{Log: log, Baseline: &judge.Baseline{LockKeys: evidence.Patterns{"lock"}}}}
		require.Equal(t, c.want, findings.LocateInLibrary(r, nil, blamed), name)
		commit := from(1, "COMMIT", "/orm/a.py:2\n/lock/b.py:11")
		commit.Commits = []*evidence.Request{blamed}
		require.Equal(t, c.want, findings.LocateInLibrary(r, nil, commit), name)
	}
}
