package rules_test

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
)

// recording is an example that writes the evidence of one run, as a protocol and
// its processes would. It is for the locks that Redis does not have.
type recording func(*recorder)

func (record recording) judge(t *testing.T) (found []finding) {
	r := &recorder{Run: judge.Run{
		Log:      &evidence.Log{Processes: []*evidence.Process{{Name: "c1"}, {Name: "c2"}}},
		Baseline: &judge.Baseline{LockKeys: evidence.Patterns{lockKey}},
	}}
	record(r)
	for _, v := range rules.Explain(&r.Run, judge.Judge(&r.Run)) {
		require.NotEmpty(t, v.Detail)
		t.Log(v.Rule.Name, v.Detail)
		found = append(found, finding{v.Rule.Name, v.Level, v.Request.Caller.Stack[0]})
	}
	return found
}

const (
	lockKey = "lock"
	dataKey = "account"
)

// The kinds of lock in recordings.
var (
	sessionLock  = evidence.Traits{Expiry: evidence.SessionEnd}
	leaseRow     = evidence.Traits{Expiry: evidence.StoredTimestamp}
	libraryLease = evidence.Traits{LibraryRenews: true, NoticeDelay: time.Second}
)

// recorder is a run with one server, which lasts until the last thing recorded.
type recorder struct {
	judge.Run
	threads uint64
}

func (r *recorder) now() evidence.Moment { return r.Stamp(r.End) }
func (r *recorder) wait(d time.Duration) { r.End += d }

func (r *recorder) inject(action fault.Action) {
	r.Faults = append(r.Faults, history.Event{At: r.End, Kind: history.Fault, Who: action.Target, Value: action.String()})
}

// conn is a connection, which one thread of its own uses.
type conn struct {
	*recorder
	client string
	thread uint64
	opened evidence.Moment
}

func (r *recorder) connect(client string) *conn {
	r.threads++
	return &conn{r, client, r.threads, r.now()}
}

// hold returns the client's current hold, or nil.
func (c *conn) hold() *evidence.Hold {
	for _, h := range slices.Backward(c.Holds) {
		if h.Client == c.client && !h.To.Happened() {
			return h
		}
	}
	return nil
}

// send records a request that takes 1 ms. Its call site is the line of the
// example that has called one of the methods below.
func (c *conn) send(shape, key string, effects ...evidence.Effect) *evidence.Request {
	_, file, line, _ := runtime.Caller(2)
	q := &evidence.Request{
		Client: c.client, Server: "db", Service: "db", Shape: shape, Keys: []string{key}, Effects: effects,
		Caller:    guest.Caller{Thread: c.thread, Stack: []guest.Site{{File: file, Line: line}}},
		Connected: c.opened, Hold: c.hold(), Sent: c.now(),
	}
	c.wait(time.Millisecond)
	q.Executed, q.Received = c.now(), c.now()
	c.Requests = append(c.Requests, q)
	return q
}

// acquire records a grant and the hold that begins with it.
func (c *conn) acquire(traits evidence.Traits, ttl time.Duration) *evidence.Claim {
	claim := &evidence.Claim{Key: lockKey, Traits: traits}
	q := c.send("acquire", lockKey, evidence.Effect{Kind: evidence.Grant, Key: lockKey, Claim: claim, TTL: ttl})
	claim.Request, claim.Refresh = q, q
	claim.SetTTL(q.Executed.At, ttl)
	c.Holds = append(c.Holds, &evidence.Hold{Client: c.client, Lock: lockKey, Thread: c.thread,
		Attempted: q.Sent, From: c.now(), Claims: []*evidence.Claim{claim}, Granted: true, TTL: ttl})
	return claim
}

// adopt records an acquire that takes an existing claim as its own.
func (c *conn) adopt(claim *evidence.Claim) { c.send("acquire", lockKey).Adopts = claim.Request }

func (c *conn) renew(claim *evidence.Claim) {
	q := c.send("renew", lockKey)
	claim.RenewBy(q, q.Executed, claim.TTL)
}

// release ends the client's hold. The server keeps the lock of another session.
func (c *conn) release(claim *evidence.Claim) {
	h := c.hold()
	h.To = c.now()
	q := c.send("release", lockKey)
	if claim.Traits.Expiry == evidence.SessionEnd && claim.Request.Connected != c.opened {
		q.Misdirected = claim
	} else {
		claim.RemoveBy(q, q.Executed)
	}
	q.Phase, h.Done = evidence.Releasing, c.now()
}

func (c *conn) read() *evidence.Request {
	return c.send("read", dataKey, evidence.Effect{Kind: evidence.Read, Key: dataKey})
}

// write records a write that is computed from an earlier read, or blind if that
// is nil. It is protected if the run has had a lock.
func (c *conn) write(read *evidence.Request) *evidence.Request {
	outdated := read != nil && slices.ContainsFunc(c.Requests, func(q *evidence.Request) bool {
		return q.WritesData() && read.Executed.Before(q.Executed)
	})
	return c.send("write", dataKey, evidence.Effect{Kind: evidence.Write, Key: dataKey, Field: "balance",
		Data: true, Declared: len(c.Holds) > 0, Basis: &evidence.Basis{Read: read, Outdated: outdated}})
}
