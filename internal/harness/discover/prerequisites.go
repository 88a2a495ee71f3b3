package discover

import (
	"maps"
	"slices"
	"time"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/runner"
)

// A request needs those whose responses it uses. No file says that it also needs a login for its cookie, or a registration for its
// row. So a request that does nothing is tried again, after each that sets a cookie or writes what it has looked at.

// maxAttempts bounds those of one request in each round.
const maxAttempts = 8

// tryAll finds out which requests work, and after which others.
func (c *collection) tryAll() {
	c.listEntries()
	// Those that fail get a second round, since what they need may come later in the file. Another login is the
	// last resort, and what that lets in may be needed in a third.
	for round, rounds := 0, 2; round < rounds; round++ {
		for _, e := range c.entries {
			if e.rank > 0 || c.ctx.Err() != nil {
				continue
			}
			c.tryEntry(e)
			if c.lacksDatabase(e) {
				return
			}
			if c.logsInAtEachCopy(e) {
				c.tryAll()
				return
			}
			if round > 0 && c.tryOtherLogins(e) {
				rounds = 3
			}
			if round > 0 {
				c.tryLater(e)
			}
			if e.problem == "" && (e.isDone() || round > 0 || !e.Used && len(e.exchange().Cookies) > 0) {
				c.working = append(c.working, e)
				e.rank = len(c.working)
			}
		}
	}
}

// listEntries takes a request that a file repeats for one, unless the responses to both are used.
func (c *collection) listEntries() {
	c.entries, c.working, c.byPosition = nil, nil, map[int]*entry{}
	seen := map[string]bool{}
	operations := slices.Clone(c.Preparer.Requests)
	var used []int
	for _, text := range operations {
		used = union(used, httpfile.ParseTemplate(text).Needs())
	}
	for position := c.Program.Prelude; position < len(operations); position++ {
		t := httpfile.ParseTemplate(operations[position])
		t.Used = slices.Contains(used, position) // Its copy in the prelude may have taken its place.
		if t.Used || !seen[t.Wire] {
			c.byPosition[position], seen[t.Wire] = &entry{Template: t, position: position}, true
			c.entries = append(c.entries, c.byPosition[position])
		}
		operations[position] = asOperation(t)
	}
	c.Program.Requests = operations
}

// asOperation returns the text of a request that no other follows.
func asOperation(t httpfile.Template) string {
	t.Used, t.Login = false, false
	return t.String()
}

// isDone reports whether an entry does what it is for. One that only takes a lock may have refused with the status of a success.
func (e *entry) isDone() bool {
	if e.problem != "" || e.Used {
		return e.serves
	}
	return e.IsSafe() || len(e.leaves()) > 0 || e.Login && len(e.exchange().Cookies) > 0
}

func (c *collection) tryEntry(e *entry) {
	var named []*entry
	for _, position := range e.Needs() {
		switch needed := c.byPosition[position]; {
		case needed == nil: // It is in the prelude.
		case needed.rank == 0:
			e.problem = "it needs " + needed.Title() + ", which is skipped"
			return
		default:
			named = append(named, needed)
		}
	}
	if e.run == nil {
		session := c.sessionBefore(e)
		e.attempt = c.try(e, slices.Concat(named, session)...)
		if !e.isDone() && len(e.needs) > len(withNeeds(named)) {
			e.improve(c.try(e, named...))
		}
		e.bare = e.attempt
	}
	for range maxAttempts {
		helper := c.likeliestHelper(e)
		if helper == nil {
			return
		}
		e.tried = append(e.tried, helper)
		wasTurnedAway := e.isTurnedAway()
		if e.improve(c.try(e, append(slices.Clip(e.needs), helper)...)) {
			e.tried = nil
			helper.hasHelped = true
		}
		if wasTurnedAway {
			e.bare = e.attempt
		}
	}
}

// tryLater keeps a request that does nothing with its data until that has aged, such as the closing of an auction.
func (c *collection) tryLater(e *entry) {
	if e.IsSafe() || e.Used || len(e.work) == 0 || e.isDone() || e.isTurnedAway() || e.exchange().Failed() {
		return
	}
	choices := [][]*entry{e.needs}
	if len(e.tried) > 0 {
		choices = append(choices, append(slices.Clip(e.needs), e.tried[0]))
	}
	lulls := ages[1:]
	for _, needs := range choices {
		late := c.tryAfter(lulls[len(lulls)-1], e, needs)
		for late.isTurnedAway() && len(lulls) > 1 {
			lulls = lulls[:len(lulls)-1]
			late = c.tryAfter(lulls[len(lulls)-1], e, needs)
		}
		if late.problem == "" && len(late.leaves()) > len(e.leaves()) {
			e.attempt = c.try(e, needs...)
			e.problem, e.worksLater = "", true
			return
		}
	}
}

func (e *entry) improve(a attempt) (better bool) {
	better = a.isBetterThan(e.attempt)
	if better {
		e.attempt = a
	}
	return better
}

// sessionBefore returns the entries whose cookies a client would have by another: for each name the last login, or else the first to set it.
func (c *collection) sessionBefore(e *entry) []*entry {
	setters := map[string]*entry{}
	for _, earlier := range c.working {
		for _, name := range earlier.exchange().Cookies {
			if earlier.position < e.position && (setters[name] == nil || earlier.Login) {
				setters[name] = earlier
			}
		}
	}
	return withNeeds(slices.Collect(maps.Values(setters)))
}

// likeliestHelper returns the entry after which another is to be tried next, or nil. A handler gives up after what it has looked at last.
func (c *collection) likeliestHelper(e *entry) (best *entry) {
	if e.exchange() == nil || e.isDone() {
		return nil
	}
	var bestScore []int
	for _, other := range c.working {
		look, letsIn := e.lastLookAt(other.leaves()), e.problem != "" && len(other.exchange().Cookies) > 0
		if look < 0 && !letsIn || slices.Contains(e.needs, other) || slices.Contains(e.tried, other) {
			continue
		}
		distance := e.position - other.position
		if distance < 0 { // Earlier ones come first.
			distance = other.position
		}
		score := []int{oneIf(letsIn && e.isTurnedAway()), look, oneIf(other.hasHelped), -distance}
		if best == nil || slices.Compare(score, bestScore) > 0 {
			best, bestScore = other, score
		}
	}
	return best
}

func oneIf(holds bool) int {
	if holds {
		return 1
	}
	return 0
}

// withNeeds returns some entries with all that they need, each after its own needs.
func withNeeds(entries []*entry) (all []*entry) {
	for _, e := range entries {
		all = append(append(all, e.needs...), e)
	}
	slices.SortFunc(all, func(a, b *entry) int { return a.rank - b.rank })
	return slices.Compact(all)
}

func positionsOf(entries []*entry) (positions []int) {
	for _, e := range entries {
		positions = append(positions, e.position)
	}
	return positions
}

// preparationOf returns the preparation that sends some entries.
func (c *collection) preparationOf(needs []*entry) runner.Preparation {
	shared := slices.Clone(c.base)
	for position := 0; len(needs) > 0 && position < c.Program.Prelude; position++ {
		shared = append(shared, position)
	}
	return runner.Preparation{Shared: union(shared, positionsOf(needs))}
}

// logsInAtEachCopy moves the login of an entry into the prelude, if only the copy that has got the login lets it in. Such a
// service keeps its sessions, or the key to them, in memory. It reports whether it has.
func (c *collection) logsInAtEachCopy(e *entry) bool {
	if !e.isTurnedAway() || c.Program.PreludeDue > 0 {
		return false
	}
	needs := withNeeds(slices.Concat(e.needs, c.sessionBefore(e)))
	var login *entry
	for _, needed := range needs {
		if needed.Login || len(needed.exchange().Cookies) > 0 {
			login = needed
		}
	}
	if login == nil {
		return false
	}
	prepared := append(c.preparationOf(needs).Shared, e.position)
	r := c.askAlone(e.position, prepared)
	if len(r.Preparations) < len(prepared) || turnsAway(r, r.Preparations[len(prepared)-1]) {
		return false
	}
	forms := slices.DeleteFunc(slices.Clone(login.needs), func(needed *entry) bool { return !needed.IsSafe() })
	c.copyIntoPrelude(positionsOf(append(forms, login)), positionsOf(login.needs))
	c.report.AddGap(runner.Gap{What: "one session at two copies",
		Reason: "only the copy that has answered " + login.Title() + " knows its caller, so each caller logs in by itself"})
	return true
}

// copyIntoPrelude lets each caller send some requests, once a preparation has sent those that they need.
func (c *collection) copyIntoPrelude(copied, needed []int) {
	prelude, old := c.Program.Prelude, c.Preparer.Requests
	moved := func(position int) int {
		if i := slices.Index(copied, position); i >= 0 {
			return prelude + i
		}
		return position + len(copied)*oneIf(position >= prelude)
	}
	requests := slices.Clone(old[:prelude])
	for _, position := range copied {
		requests = append(requests, old[position])
	}
	requests = append(requests, old[prelude:]...)
	for i, text := range requests {
		requests[i] = httpfile.ParseTemplate(text).Renumbered(moved).String()
	}
	for _, position := range needed {
		c.base = append(c.base, moved(position))
	}
	c.Preparer.Requests, c.Program.Prelude, c.Program.PreludeDue = requests, prelude+len(copied), c.TriggerDelay
	c.TriggerDelay += (runner.UsualBoot(max(2, c.Clients-1)) + runner.PreparationTime).Truncate(time.Second)
}
