package guest

import (
	"cmp"
	"slices"
)

// maxStrands bounds the size of a step, and the cost of comparing two.
const maxStrands = 64

// Step is the place of one call in the lineage of its process: the partial order
// in which a call follows those that its own goroutine, thread or task made
// before it, and those that led to the start of that actor. It is immutable.
//
// A step is a vector clock over strands. A strand is a series of steps of which
// each follows the one before.
type Step struct {
	mark
	// others holds the last step that it follows on each other strand, newest first.
	others []mark
	// forgotten is the newest step that others had no room for, or 0.
	forgotten uint32
}

// mark names a step by its strand and its number. Numbers count the steps of a process, from 1.
type mark struct{ strand, number uint32 }

// Follows reports whether s is earlier or descends from it. Both must belong to
// one process. It errs towards true for steps that are too many strands ago.
func (s *Step) Follows(earlier *Step) bool {
	reaches := func(m mark) bool { return m.strand == earlier.strand && m.number >= earlier.number }
	return reaches(s.mark) || earlier.number <= s.forgotten || slices.ContainsFunc(s.others, reaches)
}

// Lineage creates the steps of one process. The zero value is ready to use.
type Lineage struct {
	count uint32
	// tips holds the number of each strand's last step.
	tips []uint32
}

// Add returns a new step that follows the given ones. It ignores nil steps.
func (l *Lineage) Add(after ...*Step) *Step {
	var s Step
	if len(after) == 1 && after[0] != nil && l.isTip(after[0].mark) {
		s = *after[0]
	} else {
		s = l.join(after)
	}
	l.count++
	s.number, l.tips[s.strand] = l.count, l.count
	return &s
}

func (l *Lineage) isTip(m mark) bool { return l.tips[m.strand] == m.number }

// join merges clocks into a step that has a strand but no number yet.
func (l *Lineage) join(steps []*Step) (s Step) {
	var marks []mark
	for _, step := range steps {
		if step != nil {
			marks = append(append(marks, step.mark), step.others...)
			s.forgotten = max(s.forgotten, step.forgotten)
		}
	}
	slices.SortFunc(marks, func(a, b mark) int { return cmp.Compare(b.number, a.number) })
	for _, m := range marks {
		if slices.ContainsFunc(s.others, func(newer mark) bool { return newer.strand == m.strand }) {
			continue
		}
		if len(s.others) == maxStrands {
			s.forgotten = max(s.forgotten, m.number)
			break
		}
		s.others = append(s.others, m)
	}
	if i := slices.IndexFunc(s.others, l.isTip); i >= 0 {
		s.strand = s.others[i].strand
		s.others = slices.Delete(s.others, i, i+1)
	} else {
		s.strand, l.tips = uint32(len(l.tips)), append(l.tips, 0)
	}
	return s
}

// Continues reports whether c is the actor that made an earlier call of the same
// process, or descends from that call. If nothing tells them apart, it is.
func (c Caller) Continues(earlier Caller) bool {
	switch {
	case c.Thread != 0 && c.Thread == earlier.Thread:
		return true
	case c.Step != nil && earlier.Step != nil:
		return c.Step.Follows(earlier.Step)
	}
	return c.Thread == 0 || earlier.Thread == 0
}
