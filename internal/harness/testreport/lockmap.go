package testreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/tell"
)

// LockMap is a [findings.LockMap] with what the runs have shown. The data that needs a look comes first.
type LockMap struct {
	Operations []string `json:"operations"`
	Data       []Datum  `json:"data"`
}

// Datum is a table, or a family of keys.
type Datum struct {
	Name string        `json:"name"`
	Mark findings.Mark `json:"mark,omitempty"`
	// Harm is empty for data with neither a mark nor a finding.
	Harm Harm `json:"harm,omitempty"`
	// Findings holds the IDs of those that show the harm, as for --show, and Warnings those beside a confirmed one.
	Findings []string          `json:"findings,omitempty"`
	Warnings []string          `json:"warnings,omitempty"`
	Accesses []findings.Access `json:"accesses"`
}

// Harm is what the races have done to some data.
type Harm string

// The kinds of harm. Possible is that of a warning.
const (
	Confirmed Harm = "confirmed"
	Possible  Harm = "possible"
	Unknown   Harm = "unknown"
	NoneFound Harm = "none-found"
)

// addLockMap needs the findings and the gaps.
func (r *Result) addLockMap(report *findings.Report) {
	if report.LockMap == nil {
		return
	}
	r.LockMap = &LockMap{Operations: report.LockMap.Operations}
	for _, found := range report.LockMap.Data {
		d := Datum{Name: found.Name, Mark: found.Mark, Accesses: found.Accesses}
		for i, f := range r.Findings {
			switch {
			case !slices.Contains(f.harmed, found.ID):
			case f.Level == rules.Error:
				d.Findings, d.Harm = append(d.Findings, r.Examples[i].ID), Confirmed
			default:
				d.Warnings = append(d.Warnings, r.Examples[i].ID)
			}
		}
		if d.Harm == "" && len(d.Warnings) > 0 {
			d.Findings, d.Warnings, d.Harm = d.Warnings, nil, Possible
		}
		if d.Harm == "" && d.Mark != "" {
			d.Harm = Unknown
			if r.clears(report, found) {
				d.Harm = NoneFound
			}
		}
		r.LockMap.Data = append(r.LockMap.Data, d)
	}
	rank := func(d Datum) int { return slices.Index([]Harm{Confirmed, Possible, Unknown, NoneFound, ""}, d.Harm) }
	slices.SortStableFunc(r.LockMap.Data, func(a, b Datum) int { return cmp.Or(rank(a)-rank(b), b.interest()-a.interest()) })
}

// clears reports whether all writers that disagree were raced to the end, and no finding may be theirs. Whatever ends a
// test early leaves a blocking gap. An error that names no data, such as a failed --check, may be about any.
func (r *Result) clears(report *findings.Report, d findings.Datum) bool {
	mayHarm := func(f findings.Finding) bool {
		return slices.Contains(f.Harmed, d.ID) || len(f.Harmed) == 0 && f.Level == rules.Error && !f.Lint && len(f.Case.Faults.Lines()) == 0
	}
	return !d.Unobservable && !slices.ContainsFunc(report.Findings, mayHarm) &&
		!slices.ContainsFunc(r.NotTested, func(g runner.Gap) bool { return g.Blocking }) &&
		!slices.ContainsFunc(d.Pairs, func(pair string) bool { return !report.Raced[pair] })
}

// interest is highest for marked data, and then for what is written under a lock.
func (d Datum) interest() (interest int) {
	if d.Mark != "" {
		return 3
	}
	for _, a := range d.Accesses {
		if a.Kind != findings.Read {
			interest = max(interest, 1+min(1, len(a.Locks)))
		}
	}
	return interest
}

// Flaw is the mark in words, or "".
func (d Datum) Flaw() string {
	return map[findings.Mark]string{
		findings.Unlocked:       "Written with and without a lock.",
		findings.DifferentLocks: "Written under different locks.",
		findings.SharedLock:     "Written under a shared lock.",
	}[d.Mark]
}

// Effect is the harm in words, or "". The findings follow it.
func (d Datum) Effect() string {
	return map[Harm]string{
		Confirmed: "Harm confirmed:", Possible: "Possible harm:",
		Unknown: "Harm not ruled out by these runs.", NoneFound: "Raced, and no harm found.",
	}[d.Harm]
}

// accessRow is the operations that use some data in the same way.
type accessRow struct {
	Kinds string
	// Locks is empty for none.
	Locks      string
	Operations []string
	Writes     bool
}

// Rows groups the accesses, the writes first.
func (d Datum) Rows() (rows []accessRow) {
	type holder struct{ operation, locks string }
	var holders []holder
	kinds := map[holder][]string{}
	for _, kind := range []findings.AccessKind{findings.Write, findings.Insert, findings.Read} {
		for _, a := range d.Accesses {
			if a.Kind != kind {
				continue
			}
			var locks []string
			for _, lock := range a.Locks {
				locks = append(locks, lock.String())
			}
			h := holder{a.Operation, strings.Join(locks, " + ")}
			if kinds[h] == nil {
				holders = append(holders, h)
			}
			kinds[h] = slices.Insert(kinds[h], 0, string(kind))
		}
	}
	for _, h := range holders {
		text := strings.Join(kinds[h], ", ")
		i := slices.IndexFunc(rows, func(row accessRow) bool { return row.Kinds == text && row.Locks == h.locks })
		if i < 0 {
			i, rows = len(rows), append(rows, accessRow{Kinds: text, Locks: h.locks, Writes: text != string(findings.Read)})
		}
		rows[i].Operations = append(rows[i].Operations, h.operation)
	}
	return rows
}

// A large map shows so much at first sight. The page unfolds the rest.
const (
	operationsPerRow = 3
	dataOnPage       = 6
	dataOnScreen     = 20
)

// First returns the operations that are always shown.
func (row accessRow) First() []string {
	if len(row.Operations) <= operationsPerRow+1 {
		return row.Operations
	}
	return row.Operations[:operationsPerRow]
}

// Rest returns the others.
func (row accessRow) Rest() []string { return row.Operations[len(row.First()):] }

// split returns all data that needs a look, filled up to some number, and the rest.
func (m *LockMap) split(least int) (first, rest []Datum) {
	n := min(least, len(m.Data))
	for n < len(m.Data) && m.Data[n].Harm != "" {
		n++
	}
	return m.Data[:n], m.Data[n:]
}

// Summary counts the operations and the data.
func (m *LockMap) Summary() string {
	marked := len(slices.DeleteFunc(slices.Clone(m.Data), func(d Datum) bool { return d.Mark == "" }))
	data := fmt.Sprint(len(m.Data), " tables or keys")
	if len(m.Data) == 1 {
		data = "1 table or key"
	}
	return fmt.Sprintf("%s, %s, %d marked (!)", tell.Count(len(m.Operations), "operation"), data, marked)
}

func (s screen) lockMap(m *LockMap) {
	if m == nil {
		return
	}
	const indent, kinds, gap = 4, len("read, insert"), 2
	first, rest := m.split(dataOnScreen)
	locks := len("locks held")
	for _, d := range first {
		for _, row := range d.Rows() {
			locks = max(locks, min(s.Width/3, tell.Cells(row.Locks)))
		}
	}
	write := func(kind, lock string, operations ...string) {
		columns := [3][]string{fold(kind, kinds), fold(lock, locks)}
		for _, operation := range operations {
			columns[2] = append(columns[2], fold(operation, s.Width-indent-kinds-locks-2*gap)...)
		}
		for i := range max(len(columns[0]), len(columns[1]), len(columns[2])) {
			var cells [3]string
			for j, column := range columns {
				if i < len(column) {
					cells[j] = column[i]
				}
			}
			s.Line(strings.TrimRight(tell.Pad("", indent)+tell.Pad(cells[0], kinds+gap)+tell.Pad(cells[1], locks+gap)+cells[2], " "))
		}
	}
	s.heading("Lock map: " + m.Summary())
	write("access", "locks held", "operations")
	for _, d := range first {
		sign := "  "
		if d.Mark != "" {
			sign = "! "
		}
		for _, line := range fold(d.Name, s.Width-len(sign)) {
			s.Line(sign, s.In(tell.Bold, line))
			sign = "  "
		}
		for _, row := range d.Rows() {
			operations := row.Operations
			if more := len(row.Rest()); more > 0 && (d.Mark == "" || !row.Writes) {
				operations = append(slices.Clip(row.First()), fmt.Sprintf("and %d more", more))
			}
			write(row.Kinds, cmp.Or(row.Locks, "none"), operations...)
		}
		if d.Harm != "" {
			s.hanging("    ", d.Flaw()+" "+d.Effect()+" "+strings.Join(d.Findings, ", "))
		}
		if len(d.Warnings) > 0 {
			s.hanging("    ", "Possible harm: "+strings.Join(d.Warnings, ", "))
		}
	}
	if len(rest) > 0 {
		s.hanging("  ", fmt.Sprintf("%d more without a mark or a finding: see --html or --format json.", len(rest)))
	}
}
