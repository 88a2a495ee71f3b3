package mysql

import (
	"errors"
	"fmt"
	"time"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/mysql/wire"
	"locksim/internal/harness/protocol/sqldb/stepped"
)

const (
	// nap is the real time between two looks at what a background thread of the server has to do.
	nap = 200 * time.Microsecond
	// patience is when that is given up.
	patience = 30 * time.Second
)

var errStuck = errors.New("a statement waits for a lock or a timer: want SQL that finishes by itself")

// link is a connection on which the simulator itself talks to the server.
type link struct {
	stepped.Backend
	greeting wire.Packet
	// wall is its clock, as Unix time.
	wall time.Duration
	// alone means that a wait can only be for one of the server's own threads, even if it has a deadline.
	alone bool
	// whileBlocked is called between its turns while it waits, unless it is nil.
	whileBlocked func() error
}

// connect opens a connection and reads the greeting.
func connect(server stepped.Server, seed uint64, wall, monotonic time.Duration) (*link, error) {
	backend, err := server.Connect(seed)
	if err != nil {
		return nil, err
	}
	l := &link{Backend: backend, wall: wall}
	output, err := l.runUntilIdle(monotonic)
	var complete bool
	if l.greeting, _, complete = wire.Next(output); err == nil && !complete {
		err = errors.New("the server sent no greeting")
	}
	return l, err
}

func connectAsRoot(server stepped.Server, seed uint64) (*link, error) {
	l, err := connect(server, seed, protocol.Epoch, 0)
	if err != nil {
		return nil, err
	}
	const utf8mb4 = 255
	_, err = l.exchange(0, wire.Login{Capabilities: wire.MultiStatements | wire.MultiResults, Collation: utf8mb4}.As("root"), 0)
	return l, err
}

// id returns the number by which KILL and the process list know the connection.
func (l *link) id() uint64 {
	body := wire.Reader(l.greeting.Body)
	body.Terminated()
	return body.Int(4)
}

// runUntilIdle gives the connection turns until it waits for its client.
func (l *link) runUntilIdle(monotonic time.Duration) (output []byte, err error) {
	for began := time.Now(); time.Since(began) < patience; {
		turn, err := l.Run(l.wall, monotonic)
		if output = append(output, turn.Output...); err != nil || !turn.Blocked {
			return output, err
		}
		if turn.Deadline != stepped.Never && !l.alone {
			break
		}
		if l.whileBlocked != nil {
			if err := l.whileBlocked(); err != nil {
				return nil, err
			}
		}
		time.Sleep(nap)
	}
	return nil, errStuck
}

func (l *link) exchange(command byte, request wire.Packet, monotonic time.Duration) (*wire.Reply, error) {
	l.Send(request.Bytes())
	output, err := l.runUntilIdle(monotonic)
	reply := &wire.Reply{Command: command, KeepRows: true}
	for p, rest, ok := wire.Next(output); ok; p, rest, ok = wire.Next(rest) {
		reply.Take(p)
	}
	switch {
	case err != nil:
		return reply, err
	case reply.Err != nil:
		return reply, reply.Err
	case !reply.Done:
		return reply, errors.New("the server has closed the connection")
	}
	return reply, nil
}

// query runs SQL, and returns the rows of all its results as text.
func (l *link) query(sql string) ([][]string, error) {
	reply, err := l.exchange(wire.Query, wire.Command(wire.Query, sql), 0)
	return reply.Rows, err
}

func (l *link) queryf(format string, args ...any) ([][]string, error) {
	return l.query(fmt.Sprintf(format, args...))
}

func (l *link) close() error {
	if err := l.Hangup(); err != nil {
		return err
	}
	_, err := l.runUntilIdle(0)
	return err
}
