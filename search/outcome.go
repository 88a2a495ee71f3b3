package search

import (
	"math"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/trial"
)

// Outcome is what became of the holder c1, of the other client c2 and of the data.
type outcome struct {
	two     bool          // both believed at once that they hold the lock,
	over    time.Duration // for so long
	data    bool          // what somebody else wrote was overwritten
	stop    bool          // the holder gave up its work
	deaf    bool          // it was told that its lock is lost, and wrote on
	learns  time.Duration // how long it went on after the other had got the lock
	starved bool          // the other never got the lock
	stalled bool          // somebody waits for ever
	wait    time.Duration // how long it waited after the holder's death; Long: to the end
	// opening is when a contender with other timing might have acquired the lock. Only inject sets it.
	opening opening
}

func judge(r *trial.Result) outcome {
	o := outcome{two: len(r.Belief.Windows) > 0, over: r.Belief.Total, starved: true}
	o.stalled = r.Progress.Status == check.Stalled || r.Progress.Status == check.Deadlocked
	for _, d := range r.Damage.Events {
		// Another's lock that was released is no loss of data.
		o.data = o.data || d.Kind != check.WrongRelease && d.Kind != check.WrongRenewal && replaced(r.History, &d) != d.Client
	}
	var died, served time.Duration
	dead, told := false, math.MaxInt // the event with which it was told of its loss
	for i := range r.History.Events {
		e := &r.History.Events[i]
		switch {
		case e.Who == "c1" && e.Kind == history.Return && e.Verb == history.Extend:
			if told = math.MaxInt; e.Outcome == history.NotHeld {
				told = i
			}
		case e.Who == "c1" && e.Kind == history.Doubt && e.Why == history.DoubtRelease:
			told = math.MaxInt
		case e.Kind == history.Write && e.Peer == "c1" && e.Outcome == history.OK:
			o.deaf = o.deaf || int(e.Because)-1 > told // the request, which may have been on its way before
		case e.Who == "c1" && e.Kind == history.Doubt:
			o.stop = true
			if served > 0 && o.learns == 0 {
				o.learns = e.At - served
			}
		case e.Who == "c1" && e.Kind == history.End && e.Why == history.DoubtDeath:
			if dead, died = true, e.At; o.starved {
				o.wait = Long
			}
		case e.Who == "c2" && e.Kind == history.Believe:
			o.starved = false
			if !dead && served == 0 {
				served = e.At
			}
			if dead && o.wait == Long {
				o.wait = e.At - died
			}
		}
	}
	return o
}

// replaced is whose write the harm replaced: the client's own, where one of its writes came
// late.
func replaced(h *history.History, d *check.Harm) string {
	last := ""
	for i := range h.Events {
		e := &h.Events[i]
		if e.Kind != history.Write || e.Outcome != history.OK {
			continue
		}
		if e.At == d.At && e.Peer == d.Client {
			return last
		}
		last = e.Peer
	}
	return ""
}
