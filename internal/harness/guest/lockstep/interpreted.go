package lockstep

import (
	"slices"
	"time"
)

const (
	// A process of a script is kept as a snapshot once it has run for so long since its last one:
	// scriptBranchWorth where its dialogue leaves the known ones, and scriptTurnWorth anywhere.
	scriptBranchWorth = 10 * time.Millisecond
	scriptTurnWorth   = 50 * time.Millisecond
	maxNested         = 6
)

// interpreted is an interpreter, and the process that it runs.
type interpreted struct {
	launcher *interpreters
	// key selects the processes for which the interpreter can be reused.
	key   string
	child *child
	// snapshots holds the turns of one path at which a process waits for its fork to end. Only the last can be resumed.
	snapshots []*turn
	// running means that the next line goes to a process, and not to a snapshot or an idle interpreter.
	running bool
	// unsaved is how long the process has run since its first request or its last snapshot.
	unsaved time.Duration
}

func (p *interpreted) exchange(answer string) (string, error) {
	began := time.Now()
	line, err := p.child.exchange(answer, p.launcher.program.patience)
	if p.running || len(p.snapshots) > 0 {
		p.unsaved += time.Since(began)
	}
	p.running = true
	return line, err
}

func (p *interpreted) reached(t *turn, branches bool) error {
	if t.Op == "listen" {
		p.launcher.program.noteLoaded(p.child.command.Process)
	}
	possible := p.launcher.script.Forks && p.launcher.program.reuse && len(p.snapshots) < maxNested
	worthwhile := p.unsaved >= scriptTurnWorth || branches && p.unsaved >= scriptBranchWorth
	if !possible || !worthwhile || !t.mayBranch(branches) {
		return nil
	}
	line, err := p.exchange(keepLine)
	if p.unsaved = 0; line == idleLine {
		p.snapshots, p.running = append(p.snapshots, t), false
	}
	return err
}

// snapshotsOn returns how many snapshots lie on a path, and the steps after them.
func (p *interpreted) snapshotsOn(path []step) (count int, rest []step) {
	for _, at := range p.snapshots {
		i := slices.IndexFunc(path, func(s step) bool { return s.next == at })
		if i < 0 {
			break
		}
		count, path = count+1, path[i+1:]
	}
	return count, path
}

// rewind drops the snapshots that are not on a path, and returns the steps that remain to be taken.
func (p *interpreted) rewind(path []step) (rest []step, ok bool) {
	count, rest := p.snapshotsOn(path)
	for range p.snapshots[count:] {
		if !p.stop() {
			return nil, false
		}
	}
	p.snapshots, p.unsaved = p.snapshots[:count], 0
	return rest, true
}

// stop ends the process, or else the last snapshot, and reports whether the interpreter has survived.
func (p *interpreted) stop() bool {
	// An interpreter that cannot clean up just exits, so an error is no failure.
	if line, err := p.child.exchange(stopLine, patience{limit: shortPatience}); err != nil || line != idleLine {
		p.child.kill()
		return false
	}
	p.running = false
	return true
}

// end stops the process, and keeps its interpreter if that can run another.
func (p *interpreted) end() {
	if !p.running || p.stop() {
		p.launcher.put(p)
	}
}
