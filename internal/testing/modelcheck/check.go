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

// MaxCallers is how many operations may run at once.
const MaxCallers = 4

// world is the store and its callers.
type world struct {
	data
	locked  [2]bool
	callers [MaxCallers]caller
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

// Races reports whether some interleaving of so many operations ends as no serial order does. An operation that is refused may be
// left out of the order, and each of the others has to succeed or be refused there too.
func (p Program) Races(callers int) bool { return p.racesWith(nil, callers) }

func (p Program) racesWith(chosen []Operation, more int) bool {
	if more == 0 {
		s := search{chosen, p.Data, map[world]bool{}}
		return s.goesWrong(newWorld(p.Data))
	}
	for i, o := range p.Operations {
		if (Program{p.Operations[i:], p.Data}).racesWith(append(slices.Clip(chosen), o), more-1) {
			return true
		}
	}
	return false
}

// RacesLater reports whether two callers race on data that some operations, one at a time, lead to.
func (p Program) RacesLater(operations int) bool {
	return operations > 0 && slices.ContainsFunc(p.Operations, func(o Operation) bool {
		w := newWorld(p.Data)
		o.Run(w.execute)
		later := Program{p.Operations, w.cells}
		return w.cells != p.Data && (later.Races(2) || later.RacesLater(operations-1))
	})
}

type search struct {
	operations []Operation
	first      Cells
	visited    map[world]bool
}

func (s *search) goesWrong(w world) bool {
	if s.visited[w] {
		return false
	}
	s.visited[w] = true
	if !slices.ContainsFunc(w.callers[:len(s.operations)], func(c caller) bool { return !c.done }) {
		return !s.leadsTo(newWorld(s.first), w)
	}
	for i, o := range s.operations {
		if next := w; !w.callers[i].done {
			next.callers[i].advance(o, next.execute)
			if s.goesWrong(next) {
				return true
			}
		}
	}
	return false
}

// leadsTo reports whether the callers that are yet to come in a serial run can bring it to some end.
func (s *search) leadsTo(serial, end world) bool {
	matches := serial.data == end.data
	for i, o := range s.operations {
		if serial.callers[i].done {
			continue
		}
		next, refused := serial, end.callers[i].refused
		next.callers[i].done, matches = true, matches && refused
		if o.Run(next.execute) != refused && s.leadsTo(next, end) {
			return true
		}
	}
	return matches
}
