package testreport

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/tell"
)

// briefOutcomes is how many outcomes the brief text shows, the observed one included.
const briefOutcomes = 3

// selectList matches the columns of a query, which say less than its table and its condition.
var selectList = regexp.MustCompile(`(?is)^SELECT\s.*?,.*?\sFROM\b`)

// longDigest matches a hash or a random ID, behind which a key may have the part that tells it from another.
var longDigest = regexp.MustCompile(`\b([0-9a-f]{6})[0-9a-f]{26,}\b`)

// race writes the requests that decide a wrong outcome, and that outcome beside the serial ones. Cut
// keeps each request and response to one line, and the data of an outcome to two.
func (s screen) race(race *findings.Race, cut bool) {
	write := func(prefix, text string, lines int) {
		if cut {
			text = shortened(escape.Line(text), lines*max(s.Width-tell.Cells(prefix), 20)-(lines-1)*s.Width/8)
		}
		s.hanging(prefix, text)
	}
	operations, sites := 0, 0
	for _, step := range race.Steps {
		operations, sites = max(operations, tell.Cells(s.label(step.Operation))), max(sites, tell.Cells(s.placeOf(step)))
	}
	for _, step := range race.Steps {
		prefix, text := "    "+tell.Pad(s.label(step.Operation), operations+2)+tell.Pad(s.placeOf(step), sites+2), step.Text
		if cut && tell.Cells(prefix+text) > s.Width {
			text = longDigest.ReplaceAllString(selectList.ReplaceAllString(text, "SELECT … FROM"), "$1…")
			text = withReply(text, s.Width-tell.Cells(prefix))
		}
		if room := s.Width - tell.Cells(prefix); !cut && room < s.Width/2 && tell.Cells(text) > 3*room { // It would be a narrow strip.
			s.hanging("    ", strings.TrimSpace(prefix))
			prefix = "      "
		}
		write(prefix, text, 1)
	}
	if len(race.Steps) > 0 {
		s.Line()
	}
	all, outcomes := race.Outcomes, race.Outcomes
	if cut {
		all = s.contrast(all)
		outcomes = all[:min(len(all), briefOutcomes)]
	}
	differs := slices.ContainsFunc(outcomes, func(o rules.Outcome) bool { return len(o.Data) > 0 })
	for _, o := range outcomes {
		title, parts, separator := headingOf(o)
		if whole := title + strings.Join(parts, separator); len(o.Answers) == 0 || tell.Cells("    "+whole) <= s.Width {
			parts = []string{strings.Join(parts, separator)}
		}
		for _, part := range parts {
			write("    "+title, part, 1)
			title = strings.Repeat(" ", len(title))
		}
		if differs {
			write("      ", outcomeText(o, all, cut), 2)
		}
	}
}

// contrast shortens the responses and changes that are too long for a line.
func (s screen) contrast(outcomes []rules.Outcome) (brief []rules.Outcome) {
	var all []string
	for _, o := range outcomes {
		all = slices.Concat(all, o.Answers, o.Data)
	}
	fit := func(texts []string, cells int) (fitting []string) {
		for _, text := range texts {
			if tell.Cells(text) > cells {
				text = contrasted(text, all)
			}
			fitting = append(fitting, text)
		}
		return fitting
	}
	for _, o := range outcomes {
		title, _, _ := headingOf(o)
		o.Answers, o.Data = fit(o.Answers, s.Width-len("    "+title)), fit(o.Data, s.Width)
		brief = append(brief, o)
	}
	return brief
}

// withReply cuts a query to some cells, if that saves its brief reply. What a check has seen matters more than the end of its text.
func withReply(step string, cells int) string {
	i := strings.LastIndex(step, " -> ")
	if i < 0 || !strings.HasPrefix(strings.ToUpper(step), "SELECT") || tell.Cells(step[i:]) > cells/4 {
		return step
	}
	return shortened(step[:i], cells-tell.Cells(step[i:])) + step[i:]
}

// inOneRace reports whether two races have a line in common that decides them. Each may be nil.
func inOneRace(a, b *findings.Race) bool {
	return a != nil && b != nil && slices.ContainsFunc(a.Steps, func(x findings.RaceStep) bool {
		return x.Line > 0 && !x.Commit && slices.ContainsFunc(b.Steps, func(y findings.RaceStep) bool { return x.Site == y.Site })
	})
}

// haveSameLines reports whether two races take the same steps of the code, as one between two copies and one within a copy do.
func haveSameLines(a, b *findings.Race) bool {
	return slices.EqualFunc(a.Steps, b.Steps, func(x, y findings.RaceStep) bool { return x.Site == y.Site })
}

// racers returns the names of the operations of a race, sorted.
func racers(race *findings.Race) (names []string) {
	for _, step := range race.Steps {
		names = append(names, step.Operation)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// label cuts a name in a column to a third of the screen.
func (s screen) label(text string) string { return shortened(escape.Line(text), s.Width/3) }

func shortened(text string, cells int) string {
	if tell.Cells(text) <= cells {
		return text
	}
	runes := []rune(text)
	runes = runes[:min(len(runes), cells)]
	for len(runes) > 0 && tell.Cells(string(runes)) >= cells {
		runes = runes[:len(runes)-1]
	}
	return string(runes) + "…"
}

// placeOf returns the line of a step without its folder, or "".
func (s screen) placeOf(step findings.RaceStep) string {
	if step.Line == 0 {
		return ""
	}
	return guest.Site{File: s.label(path.Base(step.File)), Line: step.Line}.String()
}

// headingOf returns the title of an outcome, its responses or else its order, and what comes between those.
func headingOf(o rules.Outcome) (title string, parts []string, separator string) {
	title, parts, separator = "In series: ", o.Order, ", then "
	if len(o.Order) == 0 {
		title, separator = "Observed:  ", ", "
	}
	if len(o.Answers) > 0 {
		parts = o.Answers
	}
	return title, parts, separator
}

// outcomeText returns the changes of an outcome. If it may be cut, it begins with what tells it from the others.
func outcomeText(o rules.Outcome, all []rules.Outcome, cut bool) string {
	if !cut || len(o.Data) < 2 {
		return cmp.Or(strings.Join(o.Data, "; "), "no change")
	}
	var own, repeated, common []string
	for _, line := range slices.Compact(slices.Clone(o.Data)) { // They are sorted.
		timesIn := func(x rules.Outcome) int {
			return len(slices.DeleteFunc(slices.Clone(x.Data), func(l string) bool { return l != line }))
		}
		text := line
		if times := timesIn(o); times > 1 {
			text = fmt.Sprintf("%d times %s", times, line)
		}
		switch {
		case slices.ContainsFunc(all, func(other rules.Outcome) bool { return !slices.Contains(other.Data, line) }):
			own = append(own, text)
		case text != line:
			repeated = append(repeated, text)
		default:
			common = append(common, text)
		}
	}
	count := ""
	if slices.ContainsFunc(all, func(other rules.Outcome) bool { return len(other.Data) != len(o.Data) }) {
		count = tell.Count(len(o.Data), "change") + ": "
	}
	return count + strings.Join(slices.Concat(own, repeated, common), "; ")
}

// interleavings says how many there were, and of what, or is "".
func (r *Result) interleavings() string {
	if r.Interleavings == 0 && len(r.Operations) == 0 {
		return ""
	}
	text := tell.Count(r.Interleavings, "interleaving")
	if c := r.Collection; c != nil {
		return text + " of " + tell.Count(c.Pairs, "conflicting pair") + " among " + tell.Count(c.Requests-len(c.Skipped), "request")
	}
	if len(r.Operations) > 0 {
		text += " of " + firstOf(r.Operations, 3)
	}
	return text
}
