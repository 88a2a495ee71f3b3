package explore

import (
	"slices"
	"strconv"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/trial"
)

const (
	// setupIdle ends a set-up program that leaves its connections open.
	setupIdle = time.Minute
	// settling lets what the set-up has written reach disks and replicas.
	settling = 2 * time.Second
)

// addSetup adds a client for each set-up program to a spec. They start at once, and wait for one another.
func (t *Target) addSetup(spec *trial.Spec) {
	for i, setup := range t.Setup {
		name := process.SetupClient
		if i > 0 {
			name += strconv.Itoa(i + 1)
		}
		setup.Setup, setup.Idle, setup.Protocol = true, setupIdle, t.Program.Protocol
		spec.Cast.Programs = append(spec.Cast.Programs, setup)
		spec.Cast.Clients = append(spec.Cast.Clients, trial.Client{Name: name, Script: trial.Script{{Verb: "program", Object: setup.Name()}}})
	}
}

// timeSetup runs the set-up programs alone, and lets each program start after those before it have
// finished. It returns the error of a bad spec, and reports whether all of them have succeeded.
func (e *explorer) timeSetup(w *worker, report *Report) (bool, error) {
	e.Setup = slices.Clone(e.Setup)
	for i := range e.Setup {
		e.Setup[i].After = e.Program.After
		report.Setup = append(report.Setup, e.Setup[i].Name())
		sofar := e.Target
		sofar.Setup = e.Setup[:i+1]
		r := w.simulate(&sofar, Case{Horizon: e.Program.After + firstLook}, maxEvents)
		if len(r.Setup) <= i {
			return false, r.err
		}
		end, problem := r.setupEnd(r.Setup[i])
		if problem != "" {
			report.addGap(Gap{What: "anything", Reason: "the set-up " + e.Setup[i].Path + " " + problem, Output: r.Setup[i].Output, Blocking: true})
			return false, nil
		}
		e.Program.After = end.Truncate(time.Second) + time.Second + settling
	}
	return true, nil
}

// setupEnd returns when the last set-up process of a run has done its work, or else what went wrong.
func (r *run) setupEnd(p *evidence.Process) (end time.Duration, problem string) {
	switch {
	case p.Exit.Err != nil:
		return 0, "was stopped: " + p.Exit.Err.Error()
	case r.err != nil:
		return 0, "could not be run: " + r.err.Error()
	case len(r.Unsupported) > 0:
		return 0, "uses " + r.Unsupported[0] + ", which is not simulated"
	case p.Exit.Code != 0:
		return 0, "exited with status " + strconv.Itoa(p.Exit.Code)
	case p.Ended.Happened():
		return p.Ended.At, ""
	}
	for _, q := range r.SetupRequests {
		if len(q.Keys) > 0 || len(q.Effects) > 0 {
			end = max(end, q.Sent.At, q.Received.At)
		}
	}
	if !r.idle && r.End-end < setupIdle {
		return 0, "does not finish"
	}
	return end, ""
}
