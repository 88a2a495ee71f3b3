package sqldb

import (
	"cmp"
	"errors"
	"hash/crc32"
	"slices"
	"time"

	"locksim/clock"
	"locksim/faults"
	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/sqldb/stepped"
	"locksim/internal/simulator/database"
	"locksim/sim"
)

// Session is the server's end of a connection.
type Session struct {
	server   *Server
	id       int
	conn     *sim.Conn
	driver   Driver
	alarm    sim.Alarm
	runnable bool
	// stalled means that it waits at a seam, and gets no turn.
	stalled bool
	// staysOpen means that it is idle under [protocol.KeepIdle].
	staysOpen bool
	// current is the call that the driver works on. Later calls wait in queue,
	// so that every effect belongs to one call.
	current *Call
	queue   []input
	// hungUp means that the client is gone, exited that the driver is, and killed that the server's process is.
	hungUp, exited, killed bool
	// lastWords is what the server has sent before it has closed the connection.
	lastWords []byte
	// InTransaction is for the driver to set.
	InTransaction bool
	// snapshot is when the first statement of its open transaction was sent, after BEGIN.
	snapshot evidence.Moment
	// begun means that its last call has left a transaction open.
	begun       bool
	locks       []sessionLock
	uncommitted []change
	// calls holds the finished ones of its open transaction.
	calls []*Call
	// lockedRows means that its open transaction has done so. Only a building run keeps it.
	lockedRows bool

	// user is that of its login. A pooler lends a session only to clients with the same.
	user string
	// atPooler means that the session has only answered a login, and its client is now served by a pooler.
	atPooler bool
	// forwarded is the last call that the pooler has passed on for that client, or nil once it has said goodbye.
	forwarded *Call
	// borrower is the client that a pooler has lent it to, or nil. Such a session has no conn.
	borrower  *Session
	idleAlarm sim.Alarm
}

// Current returns the call that the session works on, or nil.
func (x *Session) Current() *Call { return x.current }

// ID returns the number that clients get in place of a real ID.
func (x *Session) ID() int { return x.id }

// firstID numbers the sessions of each client apart, so that what a process is told does not depend on the other copies.
func firstID(client string) int {
	const ranges, perRange = 20_000, 100_000 // The product fits into 31 bits.
	return int(crc32.ChecksumIEEE([]byte(client))%ranges)*perRange + 1
}

func (s *Server) newID(client string) int {
	id := firstID(client)
	for s.sessionWithID(id) != nil {
		id++
	}
	return id
}

func (s *Server) sessionWithID(id int) *Session {
	if i := slices.IndexFunc(s.sessions, func(x *Session) bool { return x.id == id }); i >= 0 {
		return s.sessions[i]
	}
	return nil
}

// HasRestarted reports whether its server has done so in this run.
func (x *Session) HasRestarted() bool { return x.server.node.Lives() > 0 }

// Number returns the session's position in the run, from 1.
func (x *Session) Number() int { return 1 + slices.Index(x.server.sessions, x) }

// Connections counts those that clients have open to the session's server, or to its pooler.
func (x *Session) Connections() (count int) {
	for _, other := range x.server.sessions {
		if other.conn != nil && other.conn.Open() && (!other.exited || other.atPooler) {
			count++
		}
	}
	return count
}

// Unsupported makes the test inconclusive.
func (x *Session) Unsupported(what string) { x.server.log.AddUnsupported(what) }

// Refused reports a statement that does not fit the schema, or would change it. A migration may
// well try a table to see whether it exists.
func (x *Session) Refused(what string) {
	if x.server.machine.Built.Refused = true; !x.server.Building {
		x.Unsupported(what)
	}
}

// Serve implements [database.Engine].
func (s *Server) Serve(r sim.Request) bool {
	switch body := r.Body.(type) {
	case input:
		x := s.sessionOf(r.Conn())
		if x == nil {
			s.skipIDs(body.call)
			x = s.open(body.call.client.Process().Name(), r.Conn(), body.call.client.Draw())
			x.user = body.call.User
		}
		s.must(s.applyEdits(body.call))
		if x.atPooler {
			s.forward(x, body)
			break
		}
		x.queue = append(x.queue, body)
		s.wake(x)
		if s.pools() {
			s.endLogin(x)
		}
	case cancellation:
		if x := s.sessionWithID(int(body)); x != nil && !s.lentTo(x).exited {
			s.must(s.lentTo(x).driver.Cancel())
			s.wake(s.lentTo(x))
		}
		r.Conn().Push(output{closed: true})
	default:
		return false
	}
	return true
}

func (s *Server) open(client string, conn *sim.Conn, draw uint64) *Session {
	x := &Session{server: s, id: s.newID(client), conn: conn}
	driver, err := s.db.Open(x, s.random.Uint64()+draw)
	s.must(err)
	x.driver, s.sessions = driver, append(s.sessions, x)
	return x
}

// Disconnected implements [database.Engine]. A session that waits for a lock notices it no
// sooner than on a real server.
func (s *Server) Disconnected(c *sim.Conn) {
	if x := s.sessionOf(c); x != nil {
		x = s.lentTo(x)
		x.hungUp = true
		s.wake(x)
	}
}

// wake runs a session and then all that become runnable, the oldest first.
func (s *Server) wake(x *Session) {
	x.runnable = true
	for {
		i := slices.IndexFunc(s.sessions, func(x *Session) bool { return x.runnable && !x.exited && !x.stalled })
		if i < 0 {
			return
		}
		s.step(s.sessions[i])
	}
}

// step gives a session one turn.
func (s *Server) step(x *Session) {
	defer s.charge(time.Now())
	if x.hungUp && len(x.queue) == 0 {
		s.must(x.driver.Hangup())
	}
	delivered := false
	for len(x.queue) > 0 && (x.current == nil || x.current == x.queue[0].call) {
		x.current, delivered = x.queue[0].call, true
		s.playBack(x.current)
		x.driver.Send(x.queue[0].data)
		x.queue = x.queue[1:]
	}
	turn, err := x.driver.Run(s.wall(), s.node.Now(clock.Monotonic))
	s.must(err)
	for _, other := range s.sessions {
		other.runnable = other.runnable || slices.Contains(turn.Woken, other)
	}
	x.alarm.Cancel()
	if x.current != nil {
		x.staysOpen = turn.Ready && !x.InTransaction && x.current.client != nil && x.current.client.Option(protocol.KeepIdle)
	}
	if x.exited = turn.Exited; !x.exited && turn.Deadline != stepped.Never && !x.staysOpen {
		by := clock.Monotonic
		if turn.ByWallClock {
			by = clock.Wall
		}
		x.alarm = s.node.After(by, turn.Deadline-s.node.Now(clock.Monotonic), func() { s.wake(x) })
	}
	s.followSeams(x, turn)

	out := output{data: turn.Output, closed: turn.Exited}
	switch executed := x.current != nil && len(x.current.Tokens) > 0; {
	case executed && x.current.Played != nil && !turn.Exited:
		out.data = x.current.playedOutput(turn.Ready)
	case s.Building && executed:
		if s.record(x, delivered, turn); turn.Ready && !x.InTransaction {
			s.noteProgress()
		}
	case !s.Building && (executed || turn.Exited):
		s.observeCommits(x, turn.Ready)
		s.observeLocks(x)
	}
	if x.current != nil && (turn.Ready || turn.Exited) {
		out.completed, x.current.OneWay = x.current, len(out.data) == 0 && !out.closed
		s.complete(x)
	}
	if conn := x.clientConn(); conn != nil && (len(out.data) > 0 || out.closed || out.completed != nil) {
		conn.Push(out)
	}
	s.takeBack(x)
	x.runnable = turn.Ready && len(x.queue) > 0 || delivered && x.hungUp
}

// complete reports the current call of a session as executed.
func (s *Server) complete(x *Session) {
	c := x.current
	if c.Rejected {
		for _, ch := range x.uncommitted {
			ch.call.precedesError = true
		}
	}
	if !c.Rejected && c.Played == nil && c.Repeats == nil {
		built := &s.machine.Built
		built.Wipes = built.Wipes || c.Tokens.Has("drop", "truncate") && (c.kind() == database.Drop || c.Tokens.Has("truncate"))
		s.must(x.driver.Complete())
		s.noteReads(c)
		s.noteScans(x, c)
		s.noteLiabilities(x, c)
		c.noteFound()
		c.listSeams()
		c.noteInnerCommits()
		s.skipIDs(c)
		s.noteLockAttempt(x)
		c.LocksInVain = !x.InTransaction && !c.changedRows && c.Tokens.LocksRows()
		c.LocksNoRow = c.Found == 0 && !c.Failed && !c.changedRows && !c.neverWaits() && c.Tokens.LocksRows()
		x.calls = append(x.calls, c)
		c.transaction = x.calls
		if s.product.HidesLockedRows && c.neverWaits() {
			s.noteObstacles(x)
		}
		s.noteRaces(c)
		c.StillHeld = s.heldAfterUnlock(x)
	}
	if !x.InTransaction {
		x.calls = nil
	}
	x.current, c.Reply = nil, cmp.Or(c.Reply, "OK")
	c.Valueless = !c.ReturnedRows && !c.Tokens.Has("last_insert_id")
	if !c.Background {
		c.client.Executed(c.Request)
	}
}

func (s *Server) terminateAll() error {
	return s.terminate(slices.DeleteFunc(slices.Clone(s.sessions), func(x *Session) bool { return x.exited }))
}

// terminate ends some sessions. They are all told before any of them
// runs, so that no waiter gets a lock and goes on.
func (s *Server) terminate(live []*Session) error {
	for _, x := range live {
		if err := x.driver.Terminate(); err != nil {
			return err
		}
	}
	for _, x := range live {
		turn, err := x.driver.Run(s.wall(), s.node.Now(clock.Monotonic))
		if err != nil || !turn.Exited {
			return errors.Join(errors.New("a session of the server did not end"), err)
		}
		x.exited = true
	}
	return nil
}

// Crash implements [database.Engine].
func (s *Server) Crash(how faults.Crash) {
	lose := func(claim *evidence.Claim) { s.lose(claim, history.FreedRestart) }
	s.hasCrashed = true
	s.endSessions(how == faults.Kill, lose)
	s.recoverFromCrash()
	s.loseUnlogged(lose)
}

// ShutDown implements [database.Engine].
func (s *Server) ShutDown() {
	for _, x := range s.sessions {
		if !x.exited {
			x.lastWords = s.product.ShutdownNotice
		}
	}
	s.hasCrashed = true
	s.endSessions(true, func(claim *evidence.Claim) { s.lose(claim, history.FreedRestart) })
}

func (s *Server) recoverFromCrash() {
	if db, ok := s.db.Instance.(Restartable); ok {
		s.must(db.Restart())
	}
}

// endSessions ends all sessions and their locks. Killed means that the kernel has closed their connections.
func (s *Server) endSessions(killed bool, lose func(*evidence.Claim)) {
	s.checkIdleClients()
	s.must(s.terminateAll())
	for _, x := range s.sessions {
		for _, lock := range x.locks {
			lose(lock.claim)
		}
		x.locks, x.killed = nil, killed
	}
}
