package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"locksim/clock"
	"locksim/faults"
	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/postgres/cluster"
	"locksim/internal/simulator/database"
	"locksim/sim"
)

// server is the [database.Engine] of one run. It schedules the backends.
type server struct {
	database.Setup
	machine *database.Server
	node    *sim.Server
	log     *evidence.Log
	random  *rand.Rand
	db      *instance
	// failed means that the real server is in an unknown state.
	failed bool
	// sessions holds all sessions of the run. Clients get the position, from 1,
	// in place of the process ID.
	sessions []*session

	// layouts holds the tables that keep leases, by path. It is nil before the first statement.
	layouts map[string]*layout
	// changes holds all committed changes of the run.
	changes []committed
	// leases holds the last claim on each row of a lease table.
	leases map[string]*evidence.Claim
	// lockKeys holds the advisory locks that each statement has been granted.
	lockKeys map[string][]string
	// advisory holds all claims on advisory locks, the oldest first.
	advisory []*evidence.Claim
	known    knowledge
	// written holds the table that each shape of statement has last changed.
	written map[string]*table
	// drawn holds the last value of each sequence that a client has been given.
	drawn map[string]string
	// lastWrite is the last committed write of data, or nil.
	lastWrite *evidence.Request
	// progress is the last result of progressQuery.
	progress []string
}

// session is the server's end of a connection.
type session struct {
	conn *sim.Conn
	// backend is nil once it has exited.
	backend  cluster.Backend
	pid      int
	alarm    sim.Alarm
	runnable bool
	// current is the call that the backend works on. Later calls wait in queue,
	// so that every effect belongs to one call.
	current *call
	queue   []input
	// hungUp means that the client is gone, and killed that the server's process is.
	hungUp, killed bool
	// partial is the beginning of an incomplete message from the backend.
	partial       []byte
	inTransaction bool
	locks         []sessionLock
	uncommitted   []change
}

// serverOf returns the engine of the run's database, or nil if the run has none.
// The first call takes a real server for the rest of the run.
func serverOf(w *sim.World) *server {
	found := database.Find(w, machine)
	if found == nil {
		return nil
	}
	if s, attached := found.Engine.(*server); attached {
		return s
	}
	s := &server{Setup: found.Setup, machine: found, node: found.Node, log: sim.PerRun[evidence.Log](w), random: w.Stream(machine),
		leases: map[string]*evidence.Claim{}, lockKeys: map[string][]string{}, written: map[string]*table{},
		drawn: map[string]string{}, known: knowledge{views: map[viewKey]view{}, inserted: map[string]insertion{}}}
	var err error
	finish := s.finish
	if s.Building {
		s.db, err = startInstance(s.Schema, true)
		finish = s.finishBuilding
	} else {
		s.db, err = instances.take(s.Schema)
	}
	s.must(err)
	found.Engine = s
	if w.Defer(finish); s.Building {
		s.noteProgress()
	}
	return s
}

// finishBuilding keeps the schema if any program has connected, and stops the real server.
func (s *server) finishBuilding() (err error) {
	if !s.failed && len(s.sessions) > 0 {
		if err = s.terminateAll(); err == nil {
			s.machine.Built.Schema, err = s.db.currentSchema()
		}
	}
	return errors.Join(err, s.db.cluster.Close())
}

// must fails the run if the real server has failed. The world turns a panic of
// a handler into the error of the run.
func (s *server) must(err error) {
	if err != nil {
		s.failed = true
		panic(fmt.Errorf("postgres: %w", err))
	}
}

func (s *server) query(format string, args ...any) [][]string {
	rows, err := s.db.query(fmt.Sprintf(format, args...))
	s.must(err)
	return rows
}

// finish checks the invariants and gives the real server back.
func (s *server) finish() error {
	if s.failed {
		return instances.discard(s.db)
	}
	if err := s.terminateAll(); err != nil {
		return errors.Join(err, instances.discard(s.db))
	}
	s.db.wall = s.wall()
	broken, err := s.db.brokenInvariants(s.Invariants)
	recorded := s.node.World().History()
	for _, query := range broken {
		s.log.BrokenInvariants = append(s.log.BrokenInvariants, evidence.Invariant{Moment: s.now(), Text: query, LastWrite: s.lastWrite})
		event := history.Event{At: recorded.End, Kind: history.Violated, Who: machine, Value: query}
		if s.lastWrite != nil {
			event.Peer = s.lastWrite.Client
		}
		recorded.Add(event) // The world records nothing once the run is over.
	}
	return errors.Join(err, s.nominateLayouts(), instances.put(s.db))
}

func (s *server) now() evidence.Moment { return s.log.Stamp(s.node.World().Now()) }
func (s *server) wall() time.Duration  { return protocol.Epoch + s.node.Now(clock.Wall) }

func (s *server) sessionOf(c *sim.Conn) *session {
	if i := slices.IndexFunc(s.sessions, func(x *session) bool { return x.conn == c }); i >= 0 {
		return s.sessions[i]
	}
	return nil
}

// Serve implements [database.Engine].
func (s *server) Serve(r sim.Request) bool {
	switch body := r.Body.(type) {
	case input:
		x := s.sessionOf(r.Conn())
		if x == nil {
			backend, err := s.db.cluster.Connect(s.random.Uint64())
			s.must(err)
			x = &session{conn: r.Conn(), backend: backend, pid: backend.PID()}
			s.sessions = append(s.sessions, x)
		}
		x.queue = append(x.queue, body)
		s.wake(x)
	case cancellation:
		if i := int(body) - 1; 0 <= i && i < len(s.sessions) && s.sessions[i].backend != nil {
			s.must(s.sessions[i].backend.Signal(syscall.SIGINT))
			s.wake(s.sessions[i])
		}
		r.Conn().Push(output{closed: true})
	default:
		return false
	}
	return true
}

// Disconnected implements [database.Engine]. As on a real server, a backend
// that waits for a lock does not notice until it has got the lock.
func (s *server) Disconnected(c *sim.Conn) {
	if x := s.sessionOf(c); x != nil {
		x.hungUp = true
		s.wake(x)
	}
}

// wake runs a session and then all that become runnable, the oldest first.
func (s *server) wake(x *session) {
	x.runnable = true
	for {
		i := slices.IndexFunc(s.sessions, func(x *session) bool { return x.runnable && x.backend != nil })
		if i < 0 {
			return
		}
		s.step(s.sessions[i])
	}
}

// step gives a session one turn.
func (s *server) step(x *session) {
	if x.hungUp && len(x.queue) == 0 {
		s.must(x.backend.Hangup())
	}
	delivered := false
	for len(x.queue) > 0 && (x.current == nil || x.current == x.queue[0].call) {
		x.backend.Send(x.queue[0].data)
		x.current, x.queue, delivered = x.queue[0].call, x.queue[1:], true
	}
	turn, err := x.backend.Run(s.wall(), s.node.Now(clock.Monotonic))
	s.must(err)
	for _, other := range s.sessions {
		other.runnable = other.runnable || slices.Contains(turn.Woken, other.pid)
	}
	x.alarm.Cancel()
	if turn.Exited {
		x.backend = nil
	} else if turn.Deadline != cluster.Never {
		x.alarm = s.node.Machine().SetAlarm(clock.Monotonic, turn.Deadline, func() { s.wake(x) })
	}

	data, ready := s.filterReply(x, turn.Output)
	out := output{data: data, closed: turn.Exited}
	switch executed := x.current != nil && len(x.current.tokens) > 0; {
	case s.Building && executed && ready && !x.inTransaction:
		s.noteProgress()
	case !s.Building && (executed || turn.Exited):
		s.observeCommits(x, ready)
		s.observeLocks(x)
	}
	if x.current != nil && (ready || turn.Exited) {
		out.completed = x.current
		s.complete(x)
	}
	if len(out.data) > 0 || out.closed {
		x.conn.Push(out)
	}
	x.runnable = ready && len(x.queue) > 0 || delivered && x.hungUp
}

// complete reports the current call of a session as executed.
func (s *server) complete(x *session) {
	c := x.current
	if !c.rejected {
		s.noteReads(c)
		s.noteLockAttempt(c)
		s.noteDraw(c)
		c.StillHeld = s.heldAfterUnlock(x)
	}
	x.current, c.Reply = nil, cmp.Or(c.Reply, "OK")
	c.client.Executed(c.Request)
}

// terminateAll ends all backends. They are all signalled before any of them
// runs, so that no waiter gets a lock and goes on.
func (s *server) terminateAll() error {
	live := slices.DeleteFunc(slices.Clone(s.sessions), func(x *session) bool { return x.backend == nil })
	for _, x := range live {
		if err := x.backend.Signal(syscall.SIGTERM); err != nil {
			return err
		}
	}
	for _, x := range live {
		turn, err := x.backend.Run(s.wall(), s.node.Now(clock.Monotonic))
		if err != nil || !turn.Exited {
			return errors.Join(errors.New("a PostgreSQL backend did not exit"), err)
		}
		x.backend = nil
	}
	return nil
}

// Crash implements [database.Engine].
func (s *server) Crash(how faults.Crash) {
	s.must(s.terminateAll())
	for _, x := range s.sessions {
		for _, lock := range x.locks {
			s.lose(lock.claim, history.FreedRestart)
		}
		x.locks, x.killed = nil, how == faults.Kill
	}
}
