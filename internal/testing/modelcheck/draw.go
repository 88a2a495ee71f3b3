package modelcheck

import (
	"math/rand/v2"
	"slices"
)

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// Draw returns a program with some number of operations, each of which succeeds and changes something when it runs alone.
func Draw(random *rand.Rand, operations int) Program {
	p := Program{Data: Cells{oneOf(random, 0, 1, 2, 5), oneOf(random, 0, 1, 2, 5)}}
	for len(p.Operations) < operations {
		o, w := drawOperation(random), newWorld(p.Data)
		if o.Run(w.execute) && w.data != newWorld(p.Data).data {
			p.Operations = append(p.Operations, o)
		}
	}
	return p
}

// drawOperation puts a lock around all of some work, a part of it, each of two parts, or nothing.
func drawOperation(random *rand.Rand) Operation {
	work := drawWork(random)
	if random.IntN(3) == 0 {
		work = append(work, drawWork(random)...)
	}
	lock, busy, cut := oneOf(random, 0, 0, 0, 1), oneOf(random, Refuse, Retry), random.IntN(len(work))
	locked := func(steps Operation) Operation {
		if len(steps) == 0 {
			return nil
		}
		return slices.Concat(Operation{{Kind: Acquire, Cell: lock, Else: busy}}, steps, Operation{{Kind: Release, Cell: lock}})
	}
	if slices.ContainsFunc(work, func(s Step) bool { return s.Else == Retry }) { // It must not jump across an acquire.
		cut = 0
	}
	head, tail := work[:cut], work[cut:]
	return oneOf(random, work, work, locked(work), locked(work), locked(work),
		slices.Concat(head, locked(tail)), slices.Concat(locked(head), tail), slices.Concat(locked(head), locked(tail)))
}

// drawWork returns a check, a change and a consequence. The first and the last may be missing.
func drawWork(random *rand.Rand) Operation {
	cell := oneOf(random, 0, 0, 1)
	other, n := 1-cell, oneOf(random, 1, -1)
	read, readOther := Step{Kind: Read, Cell: cell}, Step{Kind: Read, Cell: other}
	limit := Step{Kind: Above, Cell: cell}
	if n > 0 {
		limit = Step{Kind: Below, Cell: cell, N: oneOf(random, 1, 3, 6)}
	}
	check := oneOf(random, Operation{read}, Operation{read, limit}, Operation{read, limit}, Operation{read, limit, read, limit},
		Operation{read, limit, read}, Operation{read, readOther, {Kind: SumAbove, N: 1}}, Operation{readOther, {Kind: Above, Cell: other}, read})
	add, set := Step{Kind: Add, Cell: cell, N: n}, Step{Kind: Set, Cell: cell, N: oneOf(random, 0, 1, 7)}
	change := oneOf(random, add, add, set, Step{Kind: Delete, Cell: cell},
		Step{Kind: Write, Cell: cell, From: cell, N: n}, Step{Kind: Write, Cell: other, From: cell, N: n},
		Step{Kind: Swap, Cell: cell, N: n, Else: Retry}, Step{Kind: Swap, Cell: cell, N: n, Else: oneOf(random, Refuse, Ignore)})
	work := append(check, change)
	if random.IntN(5) == 0 {
		work = oneOf(random, Operation{add}, Operation{set}, Operation{add, limit})
	}
	return append(work, oneOf(random, nil, nil, Operation{{Kind: Append, Cell: cell}}, Operation{{Kind: Post}},
		Operation{{Kind: Add, Cell: other, N: -n}})...)
}

// DrawBranching returns a program whose operation adds to a cell in one way, and in another when it is not the first or loses a race.
func DrawBranching(random *rand.Rand) Program {
	read, end := Step{Kind: Read}, Step{Kind: End}
	check := oneOf(random, Operation{read}, Operation{read}, Operation{read, {Kind: Below, N: oneOf(random, 2, 3, 6)}})
	consequence := oneOf(random, nil, nil, Operation{{Kind: Post}})
	work := func(check Operation, change Kind, otherwise Reaction) Operation {
		return slices.Concat(check, Operation{{Kind: change, N: 1, Else: otherwise}}, consequence)
	}
	locked := func(steps Operation, busy Reaction) Operation {
		return slices.Concat(Operation{{Kind: Acquire, Else: busy}}, steps, Operation{{Kind: Release}})
	}
	recheck := oneOf(random, check, check, Operation{read})
	second := oneOf(random, work(recheck, Add, Refuse), work(recheck, Write, Refuse), work(recheck, Swap, Retry),
		work(recheck, Swap, oneOf(random, Refuse, Ignore)), locked(work(recheck, Write, Refuse), Retry))
	attempt := append(work(check, Swap, Branch), end)
	isEarly := Operation{read, {Kind: Below, N: oneOf(random, 1, 1, 1, 3), Else: Branch}}
	first := oneOf(random, attempt, slices.Repeat(attempt, 2), append(work(isEarly, Swap, oneOf(random, Refuse, Branch)), end),
		append(locked(work(check, Swap, Retry), Branch), end))
	return Program{Operations: []Operation{slices.Concat(first, second)}, Data: Cells{oneOf(random, 0, 0, 1)}}
}
