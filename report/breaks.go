package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/models"
	"locksim/search"
	"locksim/tell"
	"locksim/web"
)

// Breaks writes the fault table of a lock: the conclusion, the faults that break it, and the
// mitigations. about names the servers, and taken lists the settings that were assumed.
func Breaks(w io.Writer, t *search.Table, about models.About, taken string, o Options) error {
	p := newPage(w, o)
	p.faultTable(faultTable(t, about, taken))
	return p.Err
}

// FaultTable returns the content of [Breaks], which the text, HTML and JSON forms share.
func FaultTable(t *search.Table, about models.About, taken string) *web.FaultTable {
	model := faultTable(t, about, taken)
	table := &web.FaultTable{Conclusion: model.Conclusion, Notes: model.Notes, Footer: model.Footer}
	for _, row := range model.Faults {
		table.Faults = append(table.Faults, web.Fault(row))
	}
	for _, m := range model.Mitigations {
		mitigation := web.Mitigation{Name: m.Name, Flags: m.Flags}
		for _, effect := range m.Effects {
			mitigation.Effects = append(mitigation.Effects, web.Effect(effect))
		}
		table.Mitigations = append(table.Mitigations, mitigation)
	}
	return table
}

func faultTable(t *search.Table, about models.About, taken string) *experiment.Table {
	b := newBreaks(t, about)
	table := &experiment.Table{Conclusion: b.conclusion(), Notes: b.notes()}
	for i, r := range b.rows {
		table.Faults = append(table.Faults, experiment.Row{
			Number: i + 1, Text: capitalize(r.text), Anchor: r.dangers[0], Inherent: r.common, TwoHolders: r.two(), Data: b.data(&r),
		})
	}
	for i := range t.Cures {
		table.Mitigations = append(table.Mitigations, b.mitigation(&t.Cures[i]))
	}
	table.Footer = append(table.Footer, workload(t))
	if taken != "" {
		table.Footer = append(table.Footer, "Assumed settings: "+taken+".")
	}
	if about.Client != "" && t.Program == nil {
		table.Footer = append(table.Footer, "Also assumed: "+about.Client+".")
	}
	table.Footer = append(table.Footer, "Tested: "+tell.Count(t.Runs, "simulated run")+", with pauses and partitions of up to "+limit(t.MaxDuration())+".")
	if gaps := t.Coverage.Gaps(); gaps != "" {
		table.Footer = append(table.Footer, "Not tested: "+gaps+".")
	}
	return table
}

// workload describes the simulated clients, from whose timing the thresholds follow.
func workload(t *search.Table) string {
	text := "Workload: two clients, no TTL"
	if t.Term > 0 {
		text = "Workload: two clients, TTL " + about(t.Term)
	}
	if t.Renew > 0 {
		text += ", renewed every " + about(t.Renew)
	}
	if t.Work > 0 {
		text += ", " + about(t.Work) + " of work under the lock"
	}
	return text + "."
}

// Conclusion says in a sentence or two what the table of [Breaks] means.
func Conclusion(t *search.Table, about models.About) string {
	return newBreaks(t, about).conclusion()
}

// breaks is a search result with its harmful faults grouped into rows.
type breaks struct {
	t     *search.Table
	about models.About
	rows  []breakRow
}

func newBreaks(t *search.Table, about models.About) *breaks {
	b := &breaks{t: t, about: about}
	b.rows = b.merge()
	return b
}

// of returns the answer about a class of fault.
func (b *breaks) of(class *experiment.Class) search.Answer { return b.t.Of(class.Break.ID) }

// breakRow is one line of the table: dangers that come to the same.
type breakRow struct {
	dangers []string
	text    string
	common  bool // every lock with a term has it
	search.Answer
}

// capitalize starts text with a capital letter, unless it begins with etcd's lower-case name.
func capitalize(text string) string {
	if text == "" || strings.HasPrefix(text, "etcd") {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// about is a duration that reads well: "20 s".
func about(d time.Duration) string {
	if hair := d / 100; d < time.Second && hair > time.Millisecond {
		d = d.Round(10 * time.Millisecond)
	}
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d\u00a0ms", d.Round(time.Millisecond)/time.Millisecond)
	case d < 10*time.Second:
		return fmt.Sprintf("%.3g\u00a0s", d.Round(100*time.Millisecond).Seconds())
	case d < 3*time.Minute:
		return fmt.Sprintf("%.0f\u00a0s", d.Seconds())
	}
	if d >= 100*time.Minute || d.Round(time.Minute) == time.Hour {
		return fmt.Sprintf("%.0f\u00a0h", d.Hours())
	}
	return fmt.Sprintf("%.0f\u00a0min", d.Minutes())
}

// limit is how much of a danger a lock survives, rounded down: bisection ends a hair above it.
func limit(d time.Duration) string {
	if d >= 100*time.Minute { // The nearest whole hour could be a fifth too much.
		return fmt.Sprintf("%g\u00a0h", float64((d+30*time.Second)/(6*time.Minute))/10)
	}
	unit := time.Second
	if d < 10*time.Second {
		unit = 100 * time.Millisecond
	}
	if d < time.Second {
		unit = time.Millisecond
	}
	return about((d + min(d/200, unit/2)).Truncate(unit))
}

// merge makes the rows, in the order of the answers.
func (b *breaks) merge() []breakRow {
	var rows []breakRow
	skip := ""
	classes := experiment.BreakRows()
	for i, class := range classes {
		a, words := b.of(class), class.Break
		if !a.Harmful() || a.Name == skip {
			continue
		}
		r := breakRow{dangers: []string{a.Name}, text: words.Text, common: slices.Contains(b.t.Common, a.Name), Answer: a}
		if words.WithNext != "" {
			if next := b.of(classes[i+1]); b.same(&a, &next) {
				r.text, skip = words.WithNext, next.Name
				r.dangers = append(r.dangers, skip)
			}
		}
		if a.Bare > 0 {
			r.text = strings.ReplaceAll(words.OnBareMajority, "#", fmt.Sprint(a.Bare))
		}
		if a.Sized {
			r.text = cmp.Or(words.AsOutage, r.text)
		}
		r.text = strings.ReplaceAll(r.text, "% restarts", b.about.Server+" "+cmp.Or(b.about.Crash, "restarts"))
		r.text = strings.ReplaceAll(r.text, "%", b.about.Server) + b.from(&a)
		rows = append(rows, r)
	}
	slices.SortStableFunc(rows, func(x, y breakRow) int { return b.place(x.Name) - b.place(y.Name) })
	return rows
}

// place is where a danger stands among the answers.
func (b *breaks) place(danger string) int {
	return slices.IndexFunc(b.t.Answers, func(a search.Answer) bool { return a.Name == danger })
}

// from says from where on it does harm.
func (b *breaks) from(a *search.Answer) string {
	l := a.Two
	if !l.Yes {
		l = a.Data
	}
	switch class, when := experiment.ByBreakID(a.Name), b.t.Until(&l); {
	case class == experiment.LateMessage:
		return ""
	case a.Partitioned:
		return fmt.Sprintf(" by over %.1f\u00a0%% while the holder is partitioned", float64(l.Size)/fault.Percent)
	case class == experiment.Drift:
		return fmt.Sprintf(" by over %.1f %%", float64(l.Size)/fault.Percent)
	case class.IsClockJump():
		return " by over " + limit(l.Size)
	case a.Sized:
		return " for over " + limit(l.Size)
	case when > 0:
		return " within " + about(when) + " of the acquire"
	}
	return ""
}

// same tells whether two dangers come to the same, with limits within a quarter.
func (b *breaks) same(x, y *search.Answer) bool {
	near := func(x, y search.Limit) bool {
		return x.Yes == y.Yes && (x.Size-y.Size).Abs() <= max(time.Second, x.Size/4) && b.t.Until(&x) == b.t.Until(&y)
	}
	return near(x.Two, y.Two) && near(x.Data, y.Data) && x.Bare == y.Bare && x.Sized == y.Sized && partlyTested(x) == partlyTested(y)
}

func (r *breakRow) two() string {
	switch {
	case !r.Two.Yes && partlyTested(&r.Answer) != "":
		return experiment.Unknown
	case !r.Two.Yes:
		return experiment.No
	case r.Sized && r.Over < time.Second && partlyTested(&r.Answer) == "":
		return experiment.Briefly
	}
	return experiment.Yes
}

func (b *breaks) data(r *breakRow) string {
	switch {
	case !b.t.Writes:
		return experiment.Unknown
	case r.Risk:
		return experiment.AtRisk
	case r.Data.Yes:
		return experiment.Overwritten
	case partlyTested(&r.Answer) != "":
		return experiment.Unknown
	}
	return experiment.Safe
}
