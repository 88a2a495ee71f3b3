package process

import (
	"fmt"
	"slices"
	"time"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest/wrapper"
	"locksim/sim"
)

// killedStatus is what a shell sees of a command that has got SIGKILL, as from the OOM killer.
const killedStatus = 128 + 9

// launch is what a wrapper does to one process: it may limit its time, and may react to its exit status.
type launch struct {
	*wrapped
	host    *host
	args    []string
	given   wrapper.Conditions
	command wrapper.Command
	// alarm is the next signal of the command's timeout.
	alarm    sim.Alarm
	timedOut bool
}

// launch finds the command for a process that is about to start.
func (w *wrapped) launch(h *host) (*launch, error) {
	l := &launch{wrapped: w, host: h, args: h.program.Args, given: wrapper.Conditions{Hostname: h.hostname, Env: h.env}}
	commands, err := w.observe(l.args, l.given)
	if err != nil {
		return nil, err
	}
	if len(commands) != w.count || !commands[w.position].SameProgram(w.loaded) {
		return nil, fmt.Errorf("what it starts depends on the variables of the simulation: want always %s, or set them with --env", w.loaded)
	}
	l.command = commands[w.position]
	l.setAlarm(l.command.Timeout.After, l.timeOut)
	return l, nil
}

func (l *launch) setAlarm(after time.Duration, ring func()) {
	if m := l.host.p.Machine(); after > 0 {
		l.alarm = m.SetAlarm(clock.Monotonic, m.Read(clock.Monotonic)+after, ring)
	}
}

func (l *launch) timeOut() {
	timeout := l.command.Timeout
	if !timeout.Terminates() {
		l.host.Unsupported("the signal of timeout -s " + timeout.Signal)
		return
	}
	l.timedOut = true
	l.host.Terminate(false)
	l.setAlarm(timeout.KillAfter, func() { l.host.Unsupported("the signal of timeout -k") })
}

// end rules out a verdict on a run in which the wrapper would go on, since that could break the lock as well as repair it.
func (l *launch) end(status int) {
	h := l.host
	if h.terminated && !l.timedOut {
		h.log.AddOmission(evidence.Omission{What: "what the wrapper does on SIGTERM", Reason: "the signal goes straight to its command",
			Faults: []string{"sigterm"}, Assumption: "the wrapper only passes it on", Reach: evidence.Reach{Requests: slices.Clip(h.log.Requests)}})
	}
	if h.p.World().History().Stopped != 0 { // The end of the run is not an exit.
		return
	}
	l.alarm.Cancel()
	if l.timedOut {
		status = l.command.Timeout.Status(status)
	}
	// The failure of a set-up or a check is reported by itself.
	if status == 0 || h.program.isBackstage() {
		return
	}
	if reaction := l.reactionTo(status); reaction != "" {
		h.Unsupported("what the wrapper does after its command has failed (" + reaction + ")")
	}
}

// reactionTo says what the wrapper does after an exit status, or is "" if it only prints, waits and exits.
func (l *launch) reactionTo(status int) string {
	given := l.given
	given.Statuses = map[int]int{l.position: status}
	commands, err := l.observe(l.args, given)
	later := commands[min(l.position+1, len(commands)):]
	if i := slices.IndexFunc(later, works); i >= 0 {
		return "it starts " + later[i].String()
	}
	if err != nil {
		return err.Error()
	}
	return ""
}
