package outcome

import (
	"encoding/json"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

// No operation of a serial run finds a lock busy, so none shows what an attempt may leave behind: an audit row, a
// counter, a token that it has drawn, a row that it has created for whoever comes first.

// cell is a column of a row, or else a whole value.
type cell struct{ key, part string }

// cellsOf returns the cells of which a change alters more than what is volatile.
func (m *masks) cellsOf(c evidence.Change) (cells []cell) {
	if c.Kind != evidence.Row {
		return []cell{{c.Key, c.Member}}
	}
	before := fieldsOf(m.valueOf(c, c.Old))
	for column, text := range fieldsOf(m.valueOf(c, c.New)) {
		if text != before[column] {
			cells = append(cells, cell{c.Key, column})
		}
	}
	return cells
}

// isTraceOfAttempt reports whether a change may be the record of an attempt that has failed. It is made without a lock, and adds
// something, or comes from code that no serial run reaches. Or its operation never gets its lock, and no holder changes those cells.
func (s *Spec) isTraceOfAttempt(c *change) bool {
	o, b := c.operation, s.behaviourOf(c.operation)
	if s.mayBeCalledOff(c) {
		return true
	}
	if isLocked(c.request) || s.IsRelayed(c.request) {
		return false
	}
	if !s.givesUp(o) && (o.Exchange != nil || b.paths[s.pathOf(o)] || s.standsIn(o) || s.followsThrough(c)) {
		return false
	}
	if b.writers[c.request.Signature()] && slices.ContainsFunc(o.changes, func(x *change) bool { return isLocked(x.request) }) {
		return false // It belongs to the work, even if a fault has cut off the answer.
	}
	isMaintained := func(changed cell) bool { return s.maintained[changed] }
	isAside := b.locks && len(o.holds) == 0 && c.New != nil && !slices.ContainsFunc(s.masks.cellsOf(c.Change), isMaintained)
	return c.Old == nil || !b.writers[c.request.Signature()] || isAside
}

// mayBeCalledOff reports whether a change is a call to a host that its operation calls again before it gives up, from code that
// only a lost race reaches. That is how a charge is refunded, but nothing here knows what the second call does.
func (s *Spec) mayBeCalledOff(c *change) bool {
	o := c.operation
	if !IsExternal(c.place) || !s.givesUp(o) || len(s.mishapsOf(o)) > 0 {
		return false
	}
	calls := keep(o.changes, func(x *change) bool { return IsExternal(x.place) && hostOf(x.Key) == hostOf(c.Key) })
	return s.sampled[calls[0].request.Signature()] && !s.sampled[calls[len(calls)-1].request.Signature()]
}

func hostOf(key string) string {
	_, address, _ := strings.Cut(key, "://")
	host, _, _ := strings.Cut(address, "/")
	return host
}

// onlyPrepares reports whether a request is refused halfway, and has only stored what it stores whatever it finds. If a rival has
// stored the same, nothing is left of it.
func (s *Spec) onlyPrepares(o *Operation) bool {
	isComputed := func(c *change) bool {
		return slices.ContainsFunc(c.request.Effects, func(e evidence.Effect) bool {
			return e.Kind == evidence.Write && (e.Relative || e.Appends || s.Computes(Write{e, c.request}))
		})
	}
	return s.givesUp(o) && !o.Failed() && !s.behaviourOf(o).paths[s.pathOf(o)] && !slices.ContainsFunc(o.changes, isComputed)
}

// searchWithoutAttempts tries the orders that lack the operations which have only tried.
func (c *comparison) searchWithoutAttempts(modes []Mode, isCutShort func(*Operation) bool) (Result, Doubt) {
	s, gaveUp, marked := c.spec, map[*Operation]bool{}, map[cell]bool{}
	// A record that an attempt has added may be updated when it fails.
	added := map[[2]string]*Operation{}
	rest := keep(c.ownChanges(), func(x *change) bool {
		id := [2]string{x.Key, x.Member}
		isTrace := s.isTraceOfAttempt(x) && !(x.operation.IsRound && c.OverwritesRound(x.operation.Client()))
		if isTrace && x.Old == nil {
			added[id] = x.operation
		}
		for _, changed := range s.masks.cellsOf(x.Change) {
			marked[changed] = marked[changed] || isTrace && x.Kind != evidence.Item && !s.maintained[changed] &&
				(x.Old != nil || x.Kind == evidence.Value)
		}
		isTrace = isTrace || added[id] == x.operation && !isLocked(x.request)
		gaveUp[x.operation] = gaveUp[x.operation] || isTrace
		return !isTrace
	})
	if len(rest) == len(c.ownChanges()) {
		return Different, 0
	}
	onlyTried := func(o *Operation) bool {
		works := func(x *change) bool { return x.operation == o && s.Protects(x.place) }
		return s.isRefused(o) || gaveUp[o] && !slices.ContainsFunc(rest, works)
	}
	orders := c.orders(onlyTried)
	if len(orders) == 0 { // There are too many.
		return Undecided, 0
	}
	result, doubt, state := Different, Doubt(0), s.state(without(rest, marked))
	for _, mode := range modes {
		for _, order := range orders {
			r, usable := c.run(order, mode, isCutShort)
			if usable && c.matches(r, c.state) { // The others would have done the same, as with "create if missing".
				return Same, 0
			}
			// A request that a fault has failed stays in the order for the sake of its retry, and adds its record there too.
			works := keep(r.changes, func(x *change) bool { return x.Old != nil || !x.operation.Failed() || !s.isTraceOfAttempt(x) })
			sameLength := func(a, b []*change) bool { return len(a) == len(b) }
			for _, changes := range slices.CompactFunc([][]*change{r.changes, works}, sameLength) {
				if r.state = s.state(without(changes, marked)); usable && c.matches(r, state) {
					result, doubt = Doubtful, Attempt
				}
			}
		}
		if result != Different {
			break
		}
	}
	return result, doubt
}

// without returns some changes as if some cells did not exist.
func without(changes []*change, cells map[cell]bool) (rest []*change) {
	for _, c := range changes {
		if c.Kind == evidence.Row {
			narrowed := *c
			narrowed.Old, narrowed.New = withoutColumns(c.Key, c.Old, cells), withoutColumns(c.Key, c.New, cells)
			rest = append(rest, &narrowed)
		} else if !cells[cell{c.Key, c.Member}] {
			rest = append(rest, c)
		}
	}
	return rest
}

// columnsOf returns nil for what is no JSON object.
func columnsOf(row *string) (columns map[string]json.RawMessage) {
	if row == nil || json.Unmarshal([]byte(*row), &columns) != nil {
		return nil
	}
	return columns
}

// withoutColumns returns the text of a row without some cells. One that is no JSON object has no columns, and stays as it is.
func withoutColumns(key string, row *string, cells map[cell]bool) *string {
	columns := columnsOf(row)
	if columns == nil {
		return row
	}
	for name := range columns {
		if cells[cell{key, name}] {
			delete(columns, name)
		}
	}
	text, err := json.Marshal(columns)
	if err != nil {
		panic(err) // Each part has just been decoded.
	}
	return new(string(text))
}
