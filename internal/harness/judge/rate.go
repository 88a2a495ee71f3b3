package judge

import (
	"slices"

	"locksim/internal/harness/outcome"
)

// Overwork is a scheduled job that two copies do more often than one, because their clocks differ.
type Overwork struct {
	// Write is one that the second copy has added.
	outcome.Write
	// Alone and Skewed count the writes of one copy, and of the two.
	Alone, Skewed int
	// Declared means that the user has declared the effect to happen at most once.
	Declared bool
}

// Verdict implements [Fact].
func (Overwork) Verdict() Verdict { return Damage }

func (c *assessment) judgeRate() {
	if c.Tally == nil || c.Control == nil || c.Alone == nil {
		return
	}
	skewed, together, alone := c.additions(), c.Control.additions(), c.Alone.additions()
	if len(alone) == 0 || 2*len(skewed) < 3*len(alone) { // One more may only have slipped into the window.
		return
	}
	second := slices.IndexFunc(skewed, func(w outcome.Write) bool { return w.Request.Client != skewed[0].Request.Client })
	if second < 0 {
		return
	}
	o := Overwork{Write: skewed[second], Alone: len(alone), Skewed: len(skewed), Declared: slices.ContainsFunc(skewed, c.declaresWrite)}
	switch {
	case o.Declared:
		c.add(o, Bug, o.Request.Executed)
	case len(together) <= len(alone): // Otherwise every copy is meant to do it. Even so, a sweeper may run twice.
		c.add(o, Unknown, o.Request.Executed)
	}
}

// additions returns a write for each request of the tally that does more if it is repeated.
func (run *Run) additions() (additions []outcome.Write) {
	seen := map[string]bool{}
	for _, w := range run.writes(run.Log) {
		id := w.Key + " " + w.IdempotencyKey
		dropped := w.IdempotencyKey != "" && seen[id]
		seen[id] = true
		addsUp := w.Appends || w.Relative || run.Spec.Computes(w) || run.declaresWrite(w)
		counted := len(additions) > 0 && additions[len(additions)-1].Request == w.Request
		if addsUp && !dropped && !counted && run.Protects(w.Request) && run.Tally.has(w.Request.Executed) {
			additions = append(additions, w)
		}
	}
	return additions
}
