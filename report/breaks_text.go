package report

import (
	"locksim/internal/experiment"
	"locksim/internal/experiment/tabletext"
	"locksim/tell"
)

// faultTable lays out t for a terminal, with a blank line between sections.
func (p *page) faultTable(t *experiment.Table) {
	p.paragraph(tell.Bold, t.Conclusion)
	if len(t.Faults) > 0 {
		p.Line()
		tabletext.Faults(p.Page, t, tell.StandardWidth)
	}
	p.paragraphs(t.Notes)
	if len(t.Mitigations) > 0 {
		p.Line()
		tabletext.Mitigations(p.Page, t)
	}
	p.paragraphs(t.Footer)
	if len(t.Faults) > 0 {
		p.paragraph(tell.Dim, "Add --show N for the timeline of fault N, or --html FILE for pictures.")
	}
}

// paragraphs writes a section of short statements, indenting their continuation lines.
func (p *page) paragraphs(texts []string) {
	if len(texts) > 0 {
		p.Line()
	}
	for _, text := range texts {
		p.wrapped(text)
	}
}
