package lockstep

import "locksim/internal/harness/guest"

// dialogue is the exchange with one process. It follows the cache until it gives
// an answer that is new. Only then does the process run.
type dialogue struct {
	program *Program
	first   start
	reuse   guest.Reuse
	// last is the latest turn, or nil before the first.
	last *turn
	// skipped holds the part that was taken from the cache.
	skipped []step
	// process is nil until it runs.
	process process
}

type step struct {
	answer string
	next   *turn
}

// send gives the process a line, and makes its next request the last turn.
func (d *dialogue) send(answer string) error {
	x, at := d.program, edge{d.last, answer}
	if d.process == nil {
		if next := x.cache.lookup(at); next != nil && d.trustsCache() {
			d.last, d.skipped = next, append(d.skipped, step{answer, next})
			return nil
		}
		if err := d.catchUp(); err != nil {
			return err
		}
	}
	line, err := d.process.exchange(answer)
	if err != nil {
		return err
	}
	if d.last, err = x.cache.record(at, line); err != nil {
		return err
	}
	return d.process.reached(d.last, false)
}

func (d *dialogue) trustsCache() bool {
	return d.program.reuse && (d.reuse == guest.ReuseBoot || d.reuse == guest.ReuseProven && d.program.launcher.proven())
}

// catchUp starts the process and checks that it repeats what was skipped.
func (d *dialogue) catchUp() (err error) {
	if d.process, d.skipped, err = d.program.launcher.launch(d.first, d.skipped); err != nil {
		return err
	}
	for _, s := range d.skipped {
		line, err := d.process.exchange(s.answer)
		if err != nil {
			return err
		}
		if err := s.next.verify(line); err != nil {
			return err
		}
		if err := d.process.reached(s.next, s.next == d.last); err != nil {
			return err
		}
	}
	d.skipped = nil
	return nil
}

func (d *dialogue) end() {
	if d.process != nil {
		d.process.end()
	}
}
