package postgres

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"syscall"
	"time"

	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/protocol/sqldb/sqltext"
	"locksim/internal/harness/protocol/sqldb/stepped"
)

// A connection pool opens ten sessions in each run and uses one, and starting their processes would be most of the
// server's work. So a session is dormant for as long as it only logs in, changes its settings and is pinged. It gets the
// answers that a trial process has given to the same input. Its first other input starts a process, which catches up.
// The trial process never serves the session, so that no run depends on which answers were known.

const (
	// maxDormantTurns bounds the catching up, and the answers that are kept.
	maxDormantTurns = 24
	// sessionsView lists the sessions that have a process.
	sessionsView = "pg_stat_activity"
)

// lazyBackend is like a [stepped.Backend], but may be dormant.
type lazyBackend struct {
	db   *instance
	seed uint64
	// real is nil while it is dormant. The remaining fields are about that time.
	real stepped.Backend
	past []pastTurn
	// input has been sent since the last turn.
	input []byte
	// ending means that the next turn is the last.
	ending bool
}

type pastTurn struct {
	input           []byte
	wall, monotonic time.Duration
}

// allowsDormancy reports whether nothing in the schema can notice a dormant session.
func (db *instance) allowsDormancy() (bool, error) {
	triggers, err := db.query("SELECT evtname FROM pg_event_trigger WHERE evtevent = 'login'")
	return len(triggers) == 0 && !strings.Contains(strings.ToLower(db.schema), sessionsView), err
}

// PID returns 0 while there is no process.
func (b *lazyBackend) PID() int {
	if b.real == nil {
		return 0
	}
	return b.real.PID()
}

func (b *lazyBackend) Send(data []byte) { b.input = append(b.input, data...) }

func (b *lazyBackend) Hangup() error {
	if b.real != nil {
		return b.real.Hangup()
	}
	b.ending = true
	return nil
}

func (b *lazyBackend) signal(signal syscall.Signal) error {
	if b.real != nil {
		return b.real.Signal(signal)
	}
	b.ending = b.ending || signal == syscall.SIGTERM
	return nil
}

// run is [stepped.Backend.Run] after [stepped.Backend.StallIn].
func (b *lazyBackend) run(wall, monotonic time.Duration, stallIn int) (stepped.Turn, error) {
	now := pastTurn{b.input, wall, monotonic}
	b.input = nil
	if b.real == nil {
		if turn, answered, err := b.answerDormant(now); answered || err != nil {
			return turn, err
		}
		if err := b.wake(); err != nil {
			return stepped.Turn{}, err
		}
	}
	if bytes.Contains(bytes.ToLower(now.input), []byte(sessionsView)) {
		if err := b.db.wakeAll(); err != nil {
			return stepped.Turn{}, err
		}
	}
	if err := b.db.sortCatalogBefore(now.input); err != nil {
		return stepped.Turn{}, err
	}
	b.real.Send(now.input)
	b.real.StallIn(stallIn)
	return b.real.Run(wall, monotonic)
}

// answerDormant returns the result of a turn, unless that needs a process.
func (b *lazyBackend) answerDormant(now pastTurn) (turn stepped.Turn, answered bool, err error) {
	turn.Deadline = stepped.Never
	if b.ending || len(b.past) > 0 && bytes.Equal(now.input, wire.Message{Type: wire.Terminate}.Bytes()) {
		b.ending, turn.Exited = true, true
		return turn, true, nil
	}
	if len(now.input) == 0 {
		return turn, true, nil
	}
	if b.db.dormantAnswers == nil || len(b.past) == maxDormantTurns || len(b.past) > 0 && !concernsOnlyItsSession(now.input) {
		return turn, false, nil
	}
	turns := append(slices.Clip(b.past), now)
	var key []byte
	for _, t := range turns {
		key = append(key, t.input...)
	}
	output, known := b.db.dormantAnswers[string(key)]
	if !known {
		output, err = b.db.try(turns)
		if err != nil {
			return turn, false, err
		}
		b.db.dormantAnswers[string(key)] = output
	}
	if output != nil {
		b.past, turn.Output = turns, output
	}
	return turn, output != nil, nil
}

// concernsOnlyItsSession reports whether some messages are whole calls that use no table, function, lock or clock.
func concernsOnlyItsSession(input []byte) bool {
	usesMore := func(statement sqltext.Tokens) bool {
		isPing := len(statement) == 2 && statement[0] == "select" && statement[1] == sqltext.Split("1")[0]
		return len(statement) > 0 && !statement[:1].Has("set", "show") && !isPing
	}
	var last byte
	for m, rest, ok := wire.Next(input); ok; m, rest, ok = wire.Next(rest) {
		body, sql := wire.Reader(m.Body), ""
		input, last = rest, m.Type
		switch m.Type {
		case wire.Parse:
			body.Text() // This is its name.
			sql = body.Text()
		case wire.Query:
			sql = body.Text()
		case wire.FunctionCall, wire.Terminate:
			return false
		}
		if slices.ContainsFunc(sqltext.Split(sql).Statements(), usesMore) {
			return false
		}
	}
	return len(input) == 0 && (last == wire.Query || last == wire.Sync)
}

// try returns a trial process's output in the last of some turns, or nil unless that leaves it idle without a time limit.
func (db *instance) try(turns []pastTurn) ([]byte, error) {
	trial, turn, err := db.replay(turns, 0)
	if err != nil || turn.Exited {
		return nil, err
	}
	last, output := turns[len(turns)-1], turn.Output
	trial.Send(wire.New(wire.Query, "SHOW idle_session_timeout").Bytes())
	turn, err = trial.Run(last.wall, last.monotonic)
	if err != nil || turn.Exited {
		return nil, err
	}
	if _, idle := firstRowIfIdle(output); !idle {
		output = nil
	} else if timeout, _ := firstRowIfIdle(turn.Output); !slices.Equal(timeout, []string{"0"}) {
		output = nil
	}
	if err := trial.Signal(syscall.SIGTERM); err != nil {
		return nil, err
	}
	turn, err = trial.Run(last.wall, last.monotonic)
	if err != nil || !turn.Exited {
		return nil, errors.Join(errors.New("a trial session of the server did not end"), err)
	}
	return output, nil
}

// firstRowIfIdle reads a backend's output. Idle means that it has no error, and ends outside a transaction.
func firstRowIfIdle(output []byte) (row []string, idle bool) {
	for m, rest, ok := wire.Next(output); ok; m, rest, ok = wire.Next(rest) {
		if body := wire.Reader(m.Body); m.Type == wire.DataRow && row == nil {
			row = body.Values()
		} else if m.Type == wire.ErrorResponse {
			return nil, false
		}
		idle = m.Type == wire.ReadyForQuery && m.Body[0] == 'I'
	}
	return row, idle
}

// replay starts a process, gives it some turns at their own times, and returns the last.
func (db *instance) replay(turns []pastTurn, seed uint64) (b stepped.Backend, last stepped.Turn, err error) {
	b, err = db.server.Connect(seed)
	for i := 0; i < len(turns) && err == nil && !last.Exited; i++ {
		b.Send(turns[i].input)
		last, err = b.Run(turns[i].wall, turns[i].monotonic)
	}
	return b, last, err
}

func (b *lazyBackend) wake() error {
	process, last, err := b.db.replay(b.past, b.seed)
	if err != nil || last.Exited {
		return errors.Join(errors.New("the process of an idle session did not start"), err)
	}
	b.real, b.past = process, nil
	return nil
}

func (db *instance) wakeAll() error {
	for _, d := range db.drivers {
		if d.real == nil && !d.ending {
			if err := d.wake(); err != nil {
				return err
			}
		}
	}
	return nil
}
