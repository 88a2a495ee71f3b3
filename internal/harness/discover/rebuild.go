package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// This file tells where a program's start-up has finished building and filling its tables, and its work begins.

// seedingPause is the longest that a job is silent between two statements that fill its tables.
const seedingPause = 20 * runner.Hop

// statement is a call to the database in a building run.
type statement struct {
	*database.Statement
	request *evidence.Request
}

func (s statement) changesSchema() bool {
	return s.Kind == database.Define || s.Kind == database.Drop || s.Kind == database.Truncate
}

func (s statement) changesRows() bool { return database.Insert <= s.Kind && s.Kind <= database.Delete }

// rebuild is what a program does to its database before its work, and undoes after it.
type rebuild struct {
	// startUp begins with the program's first statement. It is empty unless that leads to a change of the schema.
	startUp  []statement
	teardown []statement
}

func statementsOf(r *runner.Run, built database.Built) (all []statement) {
	requests := map[int]*evidence.Request{}
	for _, q := range r.Requests {
		requests[q.Sent.Seq] = q
	}
	for _, s := range built.Statements {
		if q := requests[s.Sent]; q != nil && q.Executed.Happened() {
			all = append(all, statement{s, q})
		}
	}
	return all
}

// findRebuild looks at a building run. A service's work begins with its first request. A job has no such line,
// so whatever may be the acquire of a lock, or work, ends its start-up.
func findRebuild(r *runner.Run, all []statement) (b rebuild) {
	service, first, last := len(r.Exchanges) > 0, -1, -1
	// seeding means that an insert would go on with what the last change of the schema has begun.
	seeding := false
scan:
	for i, s := range all {
		switch {
		case service && r.Exchanges[0].Sent.Before(s.request.Sent):
			break scan
		case !service && (s.Kind == database.Lock || locksBefore(r, s.request)):
			break scan
		case s.changesSchema():
			if last, seeding = i, true; first < 0 {
				first = i
			}
		case s.FetchesID && last == i-1 && last >= 0:
			last = i
		case !s.changesRows():
		case service:
			// A timer's thread may begin its work before the first request.
			if first >= 0 && s.request.Caller.Thread == all[last].request.Caller.Thread && !locksBetween(r, all[last].request, s.request) {
				last = i
			}
		case first < 0 || s.Kind == database.Update || s.Kind == database.Delete:
			break scan
		case seeding && isSeed(all, i):
			last = i
		default:
			seeding = false
		}
		if !service && i+1 < len(all) && all[i+1].request.Sent.At > s.request.Executed.At+seedingPause {
			seeding = false
		}
	}
	if last < 0 {
		return b
	}
	for connection := all[last].request.Connected; all[last].InTransaction; {
		next := slices.IndexFunc(all[last+1:], func(s statement) bool { return s.request.Connected == connection })
		if next < 0 || !service && all[last+1+next].Kind == database.Lock {
			return b
		}
		last += 1 + next
	}
	b.startUp = all[:last+1]
	for _, s := range slices.Backward(all[last+1:]) {
		if s.Kind == database.Drop {
			b.teardown = append(b.teardown, s)
		} else if s.changesRows() || s.changesSchema() {
			break
		}
	}
	return b
}

// isSeed reports whether a job's statement adds initial rows. An insert can also acquire a lock.
func isSeed(all []statement, i int) bool {
	s := all[i]
	releases := func(later statement) bool { return later.Kind == database.Delete && later.Table == s.Table }
	return s.Kind == database.Insert && s.request.Phase == evidence.Idle &&
		!slices.ContainsFunc(all[i:], releases)
}

// locksBefore reports whether a simulated server may have granted a lock before a request.
func locksBefore(r *runner.Run, q *evidence.Request) bool { return locksBetween(r, r.Requests[0], q) }

func locksBetween(r *runner.Run, from, to *evidence.Request) bool {
	grants := func(e evidence.Effect) bool {
		return e.Kind == evidence.Grant && (e.Claim.Conditional || e.Claim.TTL > 0) && !e.Claim.Ended.Before(to.Sent)
	}
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return !q.Sent.Before(from.Sent) && q.Sent.Before(to.Sent) && slices.ContainsFunc(q.Effects, grants)
	})
}

// end returns when the server has executed the start-up's last statement.
func (b rebuild) end() time.Duration { return b.startUp[len(b.startUp)-1].request.Executed.At }

func (b rebuild) has(kind database.Kind) bool {
	return slices.ContainsFunc(b.startUp, func(s statement) bool { return s.Kind == kind })
}

// wipes reports whether the start-up clears what it finds, so that no restart would leave the tables alone.
// The first script of a migration tool may do so too, but that runs under the tool's lock.
func (b rebuild) wipes() bool {
	first := slices.IndexFunc(b.startUp, statement.changesSchema)
	locks := func(s statement) bool { return s.Kind == database.Lock }
	return first >= 0 && !slices.ContainsFunc(b.startUp[:first], locks) &&
		(b.startUp[first].Kind == database.Drop || b.has(database.Truncate))
}

// script returns the statements that a server plays back.
func (b rebuild) script(server string) string {
	var played []*database.Statement
	for _, s := range b.startUp {
		if s.request.Server == server && s.Kind != database.Plain && s.Kind != database.Lock {
			played = append(played, s.Statement)
		}
	}
	for _, s := range b.teardown {
		if s.request.Server != server {
			continue
		}
		atExit := *s.Statement
		atExit.AtExit = true
		played = append(played, &atExit)
	}
	return database.FormatStartUp(played)
}
