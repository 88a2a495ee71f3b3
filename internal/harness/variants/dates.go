package variants

import (
	"maps"
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/runner"
)

// Runs begin with a new year, so no minute, hour or day turns during an undisturbed hold.

// nextDay is a delay after which the day and the hour have both changed.
const nextDay = 25 * time.Hour

var datedLockGap = runner.Gap{
	What:       "an update under a lock whose name changes with the date or time",
	Reason:     "when it does, two holders have different locks for the same data; name the lock after the data",
	Faults:     slices.Concat(evidence.Races, []string{experiment.ShortPause.Test.ID}),
	Assumption: "the lock's name does not change during a hold",
}

// atOtherTimes finds the programs that update the same record under another lock at another time.
func atOtherTimes(x *runner.Runner, found discover.Result) (gaps []runner.Gap) {
	for _, p := range found.Faulted() {
		if p.Solo != nil {
			gaps = append(gaps, compareLocks(x, p, p.Solo)...)
		}
	}
	for _, p := range found.Interleaved() {
		for _, o := range p.Operations {
			if len(o.Alone.Holds) == 0 {
				gaps = append(gaps, compareLocks(x, p, o.Alone)...)
			}
		}
	}
	return gaps
}

func compareLocks(x *runner.Runner, p *discover.Profile, solo *runner.Run) []runner.Gap {
	usual := slices.DeleteFunc(workIn(solo), func(u update) bool { return len(u.locks) == 0 })
	if len(usual) == 0 {
		return nil
	}
	others, gap := soloAtOtherTimes(x, p, solo.Case, usual[len(usual)-1].request.Executed.At), datedLockGap
	if q := underOtherLocks(usual, others); q != nil {
		gap.Output = q.Quote()
	} else if solo.IsWhole() && slices.ContainsFunc(others, func(r *runner.Run) bool { return !r.IsWhole() }) {
		gap.Reason = "a run at another time has not finished"
	} else {
		return nil
	}
	return []runner.Gap{gap}
}

// soloAtOtherTimes repeats the solo run so that its first part is in the old year, which differs in every unit and needs no new
// boot of a service. That may choose a name when it boots, so a lock that is known to have a period gets a later boot too. So does a
// program that finds no work in the old year, in which no job of the set-up is due yet.
func soloAtOtherTimes(x *runner.Runner, p *discover.Profile, solo runner.Case, firstPart time.Duration) []*runner.Run {
	if runtime, infers := p.Program.Runtime.(guest.Inferring); infers { // Its stand-ins for a process all begin at midnight.
		defer runtime.UseTrueClocks()()
	}
	target, unit := p.Target, max(time.Minute, p.Tick.Round(time.Minute)) // A scheduled job has to find its tick.
	target.ClocksBehind = firstPart.Truncate(unit) + unit
	runs := []*runner.Run{x.Simulate(&target, solo, runner.MaxEvents)}
	periods := slices.Sorted(maps.Values(p.Baseline.Periods))
	if len(periods) == 0 && len(workIn(runs[0])) == 0 {
		periods = append(periods, nextDay.Truncate(unit)+unit)
	}
	for _, period := range periods {
		later := runner.Case{Starts: []time.Duration{solo.Starts[0] + period}, Horizon: solo.Horizon + period}
		runs = append(runs, x.Simulate(&p.Target, later.BootingAt(period), runner.MaxEvents))
	}
	return runs
}

// update is the first write of a record by a client that has read it, with the locks that the client has then, or else its gates.
type update struct {
	request *evidence.Request
	record  [2]string
	locks   []string
}

// updatesIn leaves out the rows that the run has added, since another run's get the same keys.
func updatesIn(r *runner.Run) (updates []update) {
	read, added, seen := map[[2]string]*evidence.Request{}, map[string]bool{}, map[[2]string]bool{}
	for _, q := range r.Requests {
		for _, c := range q.Changes {
			added[c.Key] = added[c.Key] || c.Kind == evidence.Row && c.Old == nil
		}
		for _, e := range q.Effects {
			record, replaces := [2]string{e.Key, e.Field}, e.Kind == evidence.Write && !e.Appends && !e.Conditional
			query := read[[2]string{q.Client, e.Key}]
			isInformed := query != nil || e.Basis != nil // A statement reads the row that it changes.
			if !replaces || !isInformed || added[e.Key] || seen[record] || r.LockKeys.Match(e.Key) {
				continue
			}
			locks := locksAt(r, q)
			if locks == nil && query != nil && !e.Relative {
				locks = gatesBefore(r, query)
			}
			seen[record], updates = true, append(updates, update{q, record, locks})
		}
		for _, e := range q.Effects {
			if e.Kind == evidence.Read && !e.Blind {
				read[[2]string{q.Client, e.Key}] = q
			}
		}
	}
	return updates
}

// workIn also takes each hold with markers for an update, of whatever the lock of that name protects.
func workIn(r *runner.Run) (work []update) {
	for _, h := range r.Holds {
		record := [2]string{"", h.Lock}
		if h.Acquired != nil && h.Granted && !slices.ContainsFunc(work, func(u update) bool { return u.record == record }) {
			work = append(work, update{h.Claims[0].Request, record, keysOf(h)})
		}
	}
	return append(work, updatesIn(r)...)
}

// keysOf goes by the servers, since a marker may have one name for all keys.
func keysOf(h *evidence.Hold) (keys []string) {
	for _, c := range h.Claims {
		keys = append(keys, c.Key)
	}
	return keys
}

// locksAt returns the keys of the locks that a client holds when it sends a request.
func locksAt(r *runner.Run, q *evidence.Request) (keys []string) {
	for _, h := range r.Holds {
		if h.Client == q.Client && h.Granted && h.From.Before(q.Sent) && !h.To.Before(q.Sent) && !h.Done.Before(q.Sent) {
			keys = append(keys, keysOf(h)...)
		}
	}
	return keys
}

// gatesBefore returns the records with which a client may have turned rivals away before a request: those of its conditional
// writes, and the rows that it has inserted. A row is named by all of its values, since any of them may be unique.
func gatesBefore(r *runner.Run, q *evidence.Request) (gates []string) {
	for _, earlier := range r.Requests {
		if earlier.Client != q.Client || !earlier.Executed.Before(q.Sent) {
			continue
		}
		for _, e := range earlier.Effects {
			if e.Kind == evidence.Write && e.Conditional {
				gates = append(gates, e.Key)
			}
		}
		for _, c := range earlier.Changes {
			if c.Kind == evidence.Row && c.Old == nil && c.New != nil {
				gates = append(gates, c.Key+*c.New)
			}
		}
	}
	return gates
}

// underOtherLocks returns the request of the first update that some other run makes with none of the usual locks, or nil.
func underOtherLocks(usual []update, others []*runner.Run) *evidence.Request {
	for _, r := range others {
		for _, other := range workIn(r) {
			i := slices.IndexFunc(usual, func(u update) bool { return u.record == other.record })
			if i >= 0 && !slices.ContainsFunc(other.locks, func(key string) bool { return slices.Contains(usual[i].locks, key) }) {
				return usual[i].request
			}
		}
	}
	return nil
}
