// Package lockmap lists which locks each operation holds where it uses some data, and marks the data whose writers
// have no lock in common. That is the lockset analysis of Eraser (SOSP 1997). A mark decides no verdict.
package lockmap

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/outcome"
)

// use is an access in one of the runs.
type use struct {
	outcome.Use
	run *outcome.Trace
}

type builder struct {
	findings.LockMap
	// titles holds that of each operation by its name, and taken counts the operations with one title.
	titles map[string]string
	taken  map[string]int
	uses   []use
	// tables is the set of the places in which rows are written.
	tables map[string]bool
}

// Of returns the map of some operations, or nil if they write no data. It reads their runs alone, which
// need not start from the same data, and the serial runs of the specification. Each HTTP request is listed by itself.
func Of(operations []discover.Operation, spec *outcome.Spec) *findings.LockMap {
	b := builder{titles: map[string]string{}, taken: map[string]int{}, tables: map[string]bool{}}
	for _, operation := range operations {
		trace := spec.Trace(operation.Alone.Log)
		parts := partsOf(operation, trace)
		for _, o := range parts {
			title := cmp.Or(o.Process.Program, "the program")
			if o.Exchange != nil {
				title = o.Title()
				if len(operation.Positions) == 1 {
					title = cmp.Or(operation.Title(), title)
				}
				if operation.Program != operations[0].Program {
					title += " to " + operation.Program
				}
			}
			b.name(o, title)
			b.add(trace, o)
		}
	}
	for _, trace := range spec.SerialTraces() {
		for _, o := range trace.Operations {
			if b.titles[o.Name()] != "" {
				b.add(trace, o)
			}
		}
	}
	uses := b.usesByID()
	for _, id := range slices.Sorted(maps.Keys(uses)) {
		if slices.ContainsFunc(uses[id], func(u use) bool { return u.Writes }) { // What is only read needs no lock.
			b.Data = append(b.Data, b.datum(id, uses[id]))
		}
	}
	slices.SortStableFunc(b.Data, func(x, y findings.Datum) int { return cmp.Compare(x.Name, y.Name) })
	if len(b.Data) == 0 {
		return nil
	}
	return &b.LockMap
}

// partsOf returns an operation's process or its requests, without the logins that lead up to them.
func partsOf(operation discover.Operation, trace *outcome.Trace) []*outcome.Operation {
	return slices.DeleteFunc(slices.Clone(trace.Operations), func(o *outcome.Operation) bool {
		if o.Exchange == nil || len(operation.Positions) == 0 {
			return false
		}
		i := slices.Index(operation.Positions, o.Exchange.Position)
		return i < 0 || o.Exchange.Login && i < len(operation.Positions)-1
	})
}

func (b *builder) name(o *outcome.Operation, title string) {
	if b.titles[o.Name()] != "" {
		return
	}
	b.taken[title]++
	if n := b.taken[title]; n > 1 { // They differ in a body or a header.
		title += fmt.Sprintf(" (%d)", n)
	}
	b.titles[o.Name()], b.Operations = title, append(b.Operations, title)
}

func (b *builder) add(trace *outcome.Trace, o *outcome.Operation) {
	for _, u := range trace.Uses(o) {
		b.uses, b.tables[u.Place] = append(b.uses, use{u, trace}), b.tables[u.Place] || u.Row != ""
	}
}

func (b *builder) usesByID() map[string][]use {
	uses := map[string][]use{}
	for _, u := range b.uses {
		id := findings.DataID(u.Place)
		if b.tables[u.Place] {
			id = findings.TableID(u.Place)
		}
		uses[id] = append(uses[id], u)
	}
	return uses
}

// datum lists each kind of access once. Where keys differ only in a number, their family stands for them.
func (b *builder) datum(id string, uses []use) findings.Datum {
	d, positions := findings.Datum{ID: id, Name: uses[0].Place}, map[string]int{}
	for _, u := range uses {
		if u.Place != d.Name {
			d.Name = family(u.Place)
		}
		access, families := findings.Access{Operation: b.titles[u.Operation.Name()], Kind: u.kind(), Locks: u.Locks}, u.families()
		if len(u.Locks) > len(families)+1 { // It has locked a batch. The two locks of a transfer keep their names.
			access.Locks = families
		}
		kind := fmt.Sprint(access.Operation, access.Kind, families)
		if i, known := positions[kind]; !known {
			positions[kind], d.Accesses = len(d.Accesses), append(d.Accesses, access)
		} else if !slices.Equal(d.Accesses[i].Locks, access.Locks) {
			d.Accesses[i].Locks = families
		}
	}
	mark(&d, slices.DeleteFunc(slices.Clone(uses), func(u use) bool { return !u.Writes }))
	return d
}

func (u use) kind() findings.AccessKind {
	switch {
	case u.Adds:
		return findings.Insert
	case u.Writes:
		return findings.Write
	}
	return findings.Read
}

func (u use) families() []outcome.Lock { return renamed(u.Locks, family) }

// family replaces a token as a whole. A credential that only lacked its digits would no longer be recognized and hidden.
func family(key string) string {
	if table, row, found := strings.Cut(key, "/"); found && strings.HasPrefix(key, evidence.RowLock) {
		return table + "/" + family(row)
	}
	return evidence.Family(withoutTokens(key))
}

// renamed returns some locks under other names, each once.
func renamed(locks []outcome.Lock, name func(key string) string) []outcome.Lock {
	all, seen := []outcome.Lock{}, map[outcome.Lock]bool{}
	for _, lock := range locks {
		lock.Key = name(lock.Key)
		if !seen[lock] {
			all, seen[lock] = append(all, lock), true
		}
	}
	return all
}
