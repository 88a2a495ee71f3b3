// Package tabletext lays out a fault table for a terminal.
package tabletext

import (
	"fmt"
	"strconv"
	"strings"

	"locksim/internal/experiment"
	"locksim/tell"
)

// Gutter separates the columns of a table.
const Gutter = "  "

// Column is an additional column of outcomes, with a cell for each row.
type Column struct {
	Heading string
	Cells   []string
}

// Faults writes the rows of a table in at most width columns.
func Faults(p *tell.Page, t *experiment.Table, width int, extra ...Column) {
	const numberWidth, outcomeWidth = 2, len("Two holders")
	widths := []int{numberWidth, 0, outcomeWidth, outcomeWidth}
	headings := []string{unbroken(" #"), "Fault", "Two holders", "Data"}
	room := min(p.Width, width) - numberWidth - 2*outcomeWidth - 3*len(Gutter)
	for _, c := range extra {
		cells := tell.Cells(c.Heading)
		for _, cell := range c.Cells {
			cells = max(cells, tell.Cells(cell))
		}
		widths, headings, room = append(widths, cells), append(headings, c.Heading), room-cells-len(Gutter)
	}
	widths[1] = max(20, room)
	row(p, tell.Dim, widths, headings...)
	for i, f := range t.Faults {
		cells := []string{unbroken(fmt.Sprintf("%2d", f.Number)), f.Text, f.TwoHolders, f.Data}
		if f.Inherent {
			cells[1] += unbroken(" *")
		}
		for _, c := range extra {
			cells = append(cells, c.Cells[i])
		}
		row(p, tell.NoPaint, widths, cells...)
	}
	if note := t.Footnote(); note != "" {
		footnote(p, note)
	}
}

// Mitigations writes the effect of each mitigation on each row as a matrix.
func Mitigations(p *tell.Page, t *experiment.Table) {
	numbers := make([]string, len(t.Faults))
	for i, f := range t.Faults {
		numbers[i] = strconv.Itoa(f.Number)
	}
	header := unbroken(strings.Join(numbers, " "))
	widths := matrixWidths(t.Mitigations, min(p.Width, tell.StandardWidth), tell.Cells(header))
	row(p, tell.Dim, widths, "Mitigation (re-tested per fault #)", "Flags", header)
	for _, m := range t.Mitigations {
		symbols := make([]string, len(m.Effects))
		for i, effect := range m.Effects {
			symbols[i] = fmt.Sprintf("%*s", len(numbers[i]), effect.Symbol())
		}
		row(p, tell.NoPaint, widths, m.Name, breakBetweenFlags(m.Flags), unbroken(strings.Join(symbols, " ")))
	}
	footnote(p, strings.Join(t.Legend(), unbroken("  ")+" "))
}

// matrixWidths divides a line among the names, the flags and the matrix. No flag is split
// from its value, and flags get whatever the names do not need.
func matrixWidths(mitigations []experiment.Mitigation, line, matrix int) []int {
	const roomyName = 36
	room := line - matrix - 2*len(Gutter)
	flags := len("Flags")
	for _, m := range mitigations {
		for _, flag := range tell.Wrap(breakBetweenFlags(m.Flags), room-roomyName) {
			flags = max(flags, tell.Cells(flag))
		}
	}
	return []int{max(room-flags, 12), flags, matrix}
}

// breakBetweenFlags allows a line break only before a flag.
func breakBetweenFlags(flags string) string {
	return strings.ReplaceAll(unbroken(flags), unbroken(" --"), " --")
}

// wrapCell wraps text to width, indenting continuation lines where there is room so that they
// do not look like new rows.
func wrapCell(text string, width int) []string {
	lines := tell.Wrap(text, width)
	for i := 1; i < len(lines); i++ {
		if tell.Cells(lines[i]) < width {
			lines[i] = " " + lines[i]
		}
	}
	return lines
}

// row writes one row of a table, wrapping each cell within its column.
func row(p *tell.Page, c tell.Paint, widths []int, cells ...string) {
	wrapped := make([][]string, len(cells))
	height := 0
	for i, cell := range cells {
		wrapped[i] = wrapCell(cell, widths[i])
		height = max(height, len(wrapped[i]))
	}
	for line := range height {
		parts := make([]string, len(cells))
		for i := range cells {
			if line < len(wrapped[i]) {
				parts[i] = wrapped[i][line]
			}
			parts[i] = tell.Pad(parts[i], widths[i])
		}
		p.Line(p.In(c, strings.TrimRight(strings.Join(parts, Gutter), " ")))
	}
}

// footnote writes a remark below a table, aligned with its second column.
func footnote(p *tell.Page, text string) {
	const indent = "    "
	for _, line := range tell.Wrap(text, max(p.Width-len(indent), 20)) {
		p.Line(indent, p.In(tell.Dim, line))
	}
}

// unbroken joins the words of text with no-break spaces, so that wrapping keeps them together.
func unbroken(text string) string { return strings.ReplaceAll(text, " ", "\u00a0") }
