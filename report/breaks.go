package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"locksim/models"
	"locksim/search"
	"locksim/tell"
	"locksim/web"
)

// Breaks writes the fault table of a lock: the conclusion, the faults that break it, and the
// mitigations. about names the servers, and taken lists the settings that were assumed.
func Breaks(w io.Writer, t *search.Table, about models.About, taken string, o Options) error {
	p := newPage(w, o)
	p.faultTable(FaultTable(t, about, taken))
	return p.Err
}

// FaultTable returns the content of [Breaks], which the text, HTML and JSON forms share.
func FaultTable(t *search.Table, about models.About, taken string) *web.FaultTable {
	b := newBreaks(t, about)
	table := &web.FaultTable{Conclusion: b.conclusion(), Notes: b.notes()}
	for i, r := range b.rows {
		table.Faults = append(table.Faults, web.Fault{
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

// sayings describe each fault. row is its table row, where % stands for the server, and short
// is its name in a list. both replaces row if the next fault has the same effect, and bare
// replaces it if the lock must be held on a bare majority of # servers.
var sayings = []struct{ danger, row, short, both, bare string }{
	{"race", "two clients acquire concurrently", "concurrent acquires", "", ""},
	{"reset", "the holder's connection is reset", "connection reset", "", ""},
	{"asking", "the client is paused during acquire", "pause during acquire", "", ""},
	{"pause", "the holder is paused (GC, VM)", "holder pause", "the holder is paused (GC, VM)", ""},
	{"suspend", "the holder's machine is suspended", "holder suspend", "", ""},
	{"restart", "% restarts", "server restart", "% restarts", "one node of a #-node majority restarts empty"},
	{"power", "% loses power", "power loss on one server", "", "one node of a #-node majority loses power"},
	{"rolling", "all nodes restart without data, one by one", "rolling restart", "all nodes restart without their data", ""},
	{"blackout", "all nodes lose power at once", "power loss on all servers", "", ""},
	{"failover", "a failover occurs", "failover", "", ""},
	{"replaced", "% is partitioned and replaced (split brain)", "split brain", "", ""},
	{"unreachable", "the holder is partitioned", "holder partition", "", ""},
	{"hang", "% hangs or is down", "server hang", "", "one node of a #-node majority hangs"},
	{"cut", "% is partitioned from the others", "partition between servers", "", ""},
	{"late", "a timed-out write reaches the database late", "delayed write", "", ""},
	{"full", "% runs out of memory", "server out of memory", "", "one node of a #-node majority runs out of memory"},
	{"ahead", "%'s clock jumps ahead", "server clock jump ahead", "", "one clock in a #-node majority jumps ahead"},
	{"back", "%'s clock jumps back", "server clock jump back", "", "one clock in a #-node majority jumps back"},
	{"my-ahead", "the holder's clock jumps ahead", "holder clock jump ahead", "", ""},
	{"my-back", "the holder's clock jumps back", "holder clock jump back", "", ""},
	{"drift", "clocks drift apart", "clock drift up to 50\u00a0%", "", ""},
}

// outageSayings replace the row of a fault that does harm only if it lasts.
var outageSayings = map[string]string{
	"restart":  "% is down",
	"rolling":  "all nodes restart one by one, each down",
	"failover": "a failover leaves no primary",
}

// merge makes the rows, in the order of the answers.
func (b *breaks) merge() []breakRow {
	var rows []breakRow
	skip := ""
	for i, s := range sayings {
		a := b.t.Of(s.danger)
		if !a.Harmful() || s.danger == skip {
			continue
		}
		r := breakRow{dangers: []string{s.danger}, text: s.row, common: slices.Contains(b.t.Common, s.danger), Answer: a}
		if s.both != "" {
			if next := b.t.Of(sayings[i+1].danger); b.same(&a, &next) {
				r.text, skip = s.both, next.Name
				r.dangers = append(r.dangers, skip)
			}
		}
		if a.Bare > 0 {
			r.text = strings.ReplaceAll(s.bare, "#", fmt.Sprint(a.Bare))
		}
		if a.Sized {
			r.text = cmp.Or(outageSayings[a.Name], r.text)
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
	switch when := b.t.Until(&l); {
	case a.Name == "late":
		return ""
	case a.Partitioned:
		return fmt.Sprintf(" by over %.1f\u00a0%% while the holder is partitioned", float64(l.Size)/1e7)
	case a.Name == "drift":
		return fmt.Sprintf(" by over %.1f %%", float64(l.Size)/1e7)
	case strings.HasSuffix(a.Name, "ahead") || strings.HasSuffix(a.Name, "back"):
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
		return "unknown"
	case !r.Two.Yes:
		return "no"
	case r.Sized && r.Over < time.Second && partlyTested(&r.Answer) == "":
		return "briefly"
	}
	return "yes"
}

func (b *breaks) data(r *breakRow) string {
	switch {
	case !b.t.Writes:
		return "unknown"
	case r.Risk:
		return "at risk"
	case r.Data.Yes:
		return "overwritten"
	case partlyTested(&r.Answer) != "":
		return "unknown"
	}
	return "safe"
}
