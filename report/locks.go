package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/experiment/tabletext"
	"locksim/internal/fault"
	"locksim/search"
	"locksim/tell"
)

type classes = []*experiment.Class

// columns are the fault groups of the lock comparison: a title, its abbreviation in two lines
// for a terminal, and the faults of which the worst counts.
var columns = []struct {
	title   string
	head    [2]string
	dangers classes
}{
	{"race", [2]string{"", "race"}, classes{experiment.Contention}},
	{"holder pause", [2]string{"", "pause"}, classes{experiment.Pause, experiment.Suspend}},
	{"holder partition", [2]string{"", "partition"}, classes{experiment.Partition, experiment.Reset}},
	{"holder clock jump", [2]string{"clock", "jump"}, classes{experiment.ClientClockAhead, experiment.ClientClockBack}},
	{"delayed write", [2]string{"delayed", "write"}, classes{experiment.LateMessage}},
	{"server hang", [2]string{"", "hang"}, classes{experiment.Hang, experiment.ServerPartition}},
	{"restart", [2]string{"", "restart"}, classes{experiment.Restart, experiment.RollingRestart}},
	{"power loss", [2]string{"power", "loss"}, classes{experiment.PowerLoss, experiment.Blackout}},
	{"failover", [2]string{"", "failover"}, classes{experiment.Failover, experiment.SplitBrain}},
	{"server clock jump", [2]string{"clock", "jump"}, classes{experiment.ServerClockAhead, experiment.ServerClockBack}},
	{"clock drift", [2]string{"clock", "drift"}, classes{experiment.Drift}},
}

// clientColumns is the number of leading columns that describe faults on the client side.
const clientColumns = 5

// violations are the two outcomes by which locks are compared.
var violations = []struct {
	title string
	of    func(*search.Answer) search.Limit
}{
	{"Two holders", func(a *search.Answer) search.Limit { return a.Two }},
	{"Data overwritten", func(a *search.Answer) search.Limit { return a.Data }},
}

// cellLegend explains the cells of the comparison.
var cellLegend = [][]string{
	{"✓", "no violation found"},
	{"✗", "violation"},
	{"7 s", "violation if the fault exceeds about 7 s (drift: a percentage)"},
	{"✗ 50 ms", "violation if the fault occurs within 50 ms of the acquire"},
	{"–", "cannot happen to this lock"},
	{"n/m", "not modelled: it can happen, but locksim does not simulate it"},
	{"?", "not tested: simrun break LOCK gives the reason"},
}

const aboutLocks = `The holder keeps working and renewing, and the database accepts every write. "lease" is an ideal lock service that never fails. Restarts and power losses hit one server or all of them, and last up to twice the TTL. Drift applies to server and client clocks. A percentage is the drift at which a lock stops surviving a partition; ✓ covers drift alone if a partition already breaks the lock. The rows compare these settings, not the products. For details and mitigations, run simrun break LOCK.`

// Locks compares locks: which faults lead to two holders, and which to overwritten data.
// names[i] is the lock of tables[i].
func Locks(w io.Writer, names []string, tables []*search.Table, o Options) error {
	p := newPage(w, o)
	for _, v := range violations {
		p.Line(p.In(tell.Bold, v.title+": client faults"))
		p.locks(0, clientColumns, names, tables, v.of)
		p.Line()
		p.Line(p.In(tell.Bold, v.title+": server faults"))
		p.locks(clientColumns, len(columns), names, tables, v.of)
		p.Line()
	}
	p.table(cellLegend)
	p.Line()
	p.Line(p.In(tell.Bold, "Assumed settings"))
	for _, row := range assumedSettings(names, tables) {
		p.hanging(tell.Pad(row[0], len("lock-service"))+tabletext.Gutter, tell.NoPaint, row[1])
	}
	p.Line()
	p.paragraph(tell.NoPaint, aboutLocks)
	return p.Err
}

// locks writes columns[from:to] of the comparison for one kind of violation.
func (p *page) locks(from, to int, names []string, tables []*search.Table, of func(*search.Answer) search.Limit) {
	rows := [][]string{{"", ""}, {"lock", "TTL"}}
	for _, c := range columns[from:to] {
		rows[0], rows[1] = append(rows[0], c.head[0]), append(rows[1], c.head[1])
	}
	for i, t := range tables {
		rows = append(rows, append([]string{names[i], term(t)}, comparisonCells(t, of)[from:to]...))
	}
	p.table(rows)
}

// comparisonCells returns a cell for each of the columns.
func comparisonCells(t *search.Table, of func(*search.Answer) search.Limit) []string {
	cells := make([]string, len(columns))
	for i, c := range columns {
		cells[i], _ = survived(t, c.dangers, of)
	}
	return cells
}

// LocksMarkdown returns the comparison of [Locks] as Markdown tables.
func LocksMarkdown(names []string, tables []*search.Table) string {
	var b strings.Builder
	header := []string{"lock", "TTL"}
	for _, c := range columns {
		header = append(header, c.title)
	}
	for _, v := range violations {
		fmt.Fprintf(&b, "### %s\n\n| %s |\n|%s\n", v.title, strings.Join(header, " | "), strings.Repeat("---|", len(header)))
		for i, t := range tables {
			fmt.Fprintf(&b, "| %s | %s | %s |\n", names[i], term(t), strings.Join(comparisonCells(t, v.of), " | "))
		}
		b.WriteString("\n")
	}
	b.WriteString("| cell | meaning |\n|---|---|\n")
	for _, row := range cellLegend {
		fmt.Fprintf(&b, "| %s |\n", strings.Join(row, " | "))
	}
	b.WriteString("\n| lock | assumed settings |\n|---|---|\n")
	for _, row := range assumedSettings(names, tables) {
		fmt.Fprintf(&b, "| %s |\n", plain(strings.Join(row, " | ")))
	}
	return b.String() + "\n" + aboutLocks + "\n"
}

// term is for how long a lock is promised.
func term(t *search.Table) string {
	if t.Term == 0 {
		return "–"
	}
	return about(t.Term)
}

// table writes rows in columns that are as wide as they must be.
func (p *page) table(rows [][]string) {
	for _, row := range rows {
		var b strings.Builder
		for i, cell := range row {
			wide := 0
			for _, r := range rows {
				wide = max(wide, tell.Cells(r[i]))
			}
			b.WriteString(tell.Pad(plain(cell), wide) + tabletext.Gutter)
		}
		p.Line(strings.TrimRight(b.String(), " "))
	}
}

// survived is the worst that some dangers do to a lock, and which of them does it.
func survived(t *search.Table, dangers classes, of func(*search.Answer) search.Limit) (text, danger string) {
	text, least := cleanCell(t, dangers), time.Duration(-1)
	for _, class := range dangers {
		name := class.Break.ID
		a := t.Of(name)
		l := of(&a)
		if !l.Yes {
			continue
		}
		size, cell := l.Size, ""
		switch when := t.Until(&l); {
		case class == experiment.Drift:
			cell = fmt.Sprintf("%.1f%%", float64(l.Size)/fault.Percent)
		case a.Sized && class != experiment.LateMessage:
			cell = limit(l.Size)
		case when > 0:
			size, cell = search.Long-when, "✗ "+about(when)
		default:
			cell = "✗"
		}
		if least < 0 || size < least {
			text, danger, least = cell, name, size
		}
	}
	return text, danger
}

// cleanCell is the cell for a group of faults of which none caused a violation.
func cleanCell(t *search.Table, dangers classes) string {
	cell := "–"
	for _, class := range dangers {
		name := class.Break.ID
		switch a := t.Of(name); {
		case a.NotTested != "":
			return "?"
		case slices.Contains(t.NotModelled(), name):
			return "n/m"
		case a.Name != "":
			cell = "✓"
		}
	}
	return cell
}
