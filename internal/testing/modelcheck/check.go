package modelcheck

import "slices"

// data is what outlasts the operations.
type data struct {
	cells  Cells
	exists [2]bool
	// list holds a byte for each item, sorted.
	list  string
	posts int
}

// world is the store and two callers.
type world struct {
	data
	locked  [2]bool
	callers [2]caller
}

func newWorld(cells Cells) world {
	return world{data: data{cells: cells, exists: [2]bool{cells[0] != 0, cells[1] != 0}}}
}

func (w *world) execute(r Request) (value int, ok bool) {
	set := func(value int) { w.cells[r.Cell], w.exists[r.Cell] = value, r.Kind != Delete }
	if r.Kind == Swap && w.cells[r.Cell] != r.Seen[r.Cell] || r.Kind == Acquire && w.locked[r.Cell] {
		return 0, false
	}
	switch r.Kind {
	case Write:
		set(r.Seen[r.From] + r.N)
	case Set, Delete:
		set(r.N)
	case Add, Swap:
		set(w.cells[r.Cell] + r.N)
	case Append:
		items := append([]byte(w.list), byte(r.Seen[r.Cell]))
		slices.Sort(items)
		w.list = string(items)
	case Post:
		w.posts++
	case Acquire, Release:
		w.locked[r.Cell] = r.Kind == Acquire
	}
	return w.cells[r.Cell], true
}

// Races reports whether some interleaving of two operations ends as no serial order does. An operation that is refused may be left
// out of the order, and one that succeeds has to succeed there.
func (p Program) Races() bool {
	for i, first := range p.Operations {
		for _, second := range p.Operations[i:] {
			s := search{[2]Operation{first, second}, p.Data, map[world]bool{}}
			if s.goesWrong(newWorld(p.Data)) {
				return true
			}
		}
	}
	return false
}

// RacesLater reports whether the program races on data that some of its operations, one at a time, lead to.
func (p Program) RacesLater(operations int) bool {
	return operations > 0 && slices.ContainsFunc(p.Operations, func(o Operation) bool {
		w := newWorld(p.Data)
		o.Run(w.execute)
		later := Program{p.Operations, w.cells}
		return w.cells != p.Data && (later.Races() || later.RacesLater(operations-1))
	})
}

type search struct {
	pair    [2]Operation
	first   Cells
	visited map[world]bool
}

func (s *search) goesWrong(w world) bool {
	if s.visited[w] {
		return false
	}
	s.visited[w] = true
	if w.callers[0].done && w.callers[1].done {
		return !slices.ContainsFunc([][]int{{0, 1}, {1, 0}, {0}, {1}, {}}, func(order []int) bool { return s.explains(order, w) })
	}
	for i, o := range s.pair {
		if next := w; !w.callers[i].done {
			next.callers[i].advance(o, next.execute)
			if s.goesWrong(next) {
				return true
			}
		}
	}
	return false
}

func (s *search) explains(order []int, end world) bool {
	serial, succeeds := newWorld(s.first), [2]bool{}
	for _, i := range order {
		succeeds[i] = s.pair[i].Run(serial.execute)
	}
	return serial.data == end.data && (succeeds[0] || end.callers[0].refused) && (succeeds[1] || end.callers[1].refused)
}
