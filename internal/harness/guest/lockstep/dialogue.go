package lockstep

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// dialogue is the exchange with one process. It follows the cache until it gives
// an answer that is new. Only then does the process run, from its beginning.
type dialogue struct {
	program *Program
	// env is the interpreter's environment, and key selects those that can be reused.
	env []string
	key string
	// last is the latest turn, or nil before the first.
	last *turn
	// skipped holds the part that was taken from the cache.
	skipped []step
	// child is nil until the process runs.
	child *child
}

type step struct {
	answer string
	next   *turn
}

func (x *Program) newDialogue(first start) *dialogue {
	env := slices.Concat([]string{"TZ=UTC", "LC_ALL=C.UTF-8"}, x.language.Env)
	// Some builds need this to find their own libraries. The program does not see it.
	if path := os.Getenv("LD_LIBRARY_PATH"); path != "" {
		env = append(env, "LD_LIBRARY_PATH="+path)
	}
	for _, pair := range first.Env {
		if strings.HasPrefix(pair, x.language.EnvPrefix) || strings.HasPrefix(pair, "TZ=") {
			env = append(env, pair)
		}
	}
	d := &dialogue{program: x, env: env, key: strings.Join(env, "\x00")}
	if x.language.Forks {
		d.key = encode(first)
	}
	return d
}

// exchange gives the process a line and returns its next request.
func (d *dialogue) exchange(answer string) (*request, error) {
	x, at := d.program, edge{d.last, answer}
	if d.child == nil {
		if next := x.cache.lookup(at); next != nil && x.reuse && x.pool.proven() {
			d.last, d.skipped = next, append(d.skipped, step{answer, next})
			return &next.request, nil
		}
		if err := d.catchUp(); err != nil {
			return nil, err
		}
	}
	line, err := d.child.exchange(answer, x.patience, x.interrupted)
	if err != nil {
		return nil, err
	}
	if d.last, err = x.cache.record(at, line); err != nil {
		return nil, err
	}
	return &d.last.request, nil
}

// catchUp starts the process and checks that it repeats what was skipped.
func (d *dialogue) catchUp() (err error) {
	x := d.program
	if d.child = x.pool.take(d.key); d.child == nil {
		if d.child, err = startChild(x.language.Command(x.bootstrap), d.env, filepath.Dir(x.file)); err != nil {
			return err
		}
	}
	for _, s := range d.skipped {
		line, err := d.child.exchange(s.answer, x.patience, x.interrupted)
		if err != nil {
			return err
		}
		if err := s.next.verify(line); err != nil {
			return err
		}
	}
	d.skipped = nil
	return nil
}

// end stops the process, and keeps its interpreter if that can run another.
func (d *dialogue) end() {
	if d.child == nil {
		return
	}
	// An interpreter that cannot clean up just exits, so an error is no failure.
	if line, err := d.child.exchange(stopLine, shortPatience, nil); err == nil && line == idleLine {
		d.program.pool.put(d.key, d.child)
	} else {
		d.child.kill()
	}
}
