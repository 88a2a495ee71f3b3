package tell

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"locksim/check"
	"locksim/history"
	"locksim/internal/simulator/linearizability"
)

// item is one breach, window or harm.
type item struct {
	text string
	*check.Charge
}

// listing is the violations of one verdict, of which only the first are shown.
type listing struct {
	shown []item
	total int
}

// Verdicts writes the four verdicts on h, with figures, cause and blame, and porcupine's
// result below the promise. If the two disagree, it sets p.Err.
func (p *Page) Verdicts(h *history.History, v *check.Verdicts) {
	porcupine, err := linearizability.Confirm(check.Read(h), v.Promise.Status)
	p.VerdictsOf(h, v, porcupine)
	if p.Err == nil {
		p.Err = err
	}
}

// VerdictsOf is [Page.Verdicts] for any source of events, given the answer of [check.Porcupine].
// It explains the violations that it shows, unless they already have a cause.
func (p *Page) VerdictsOf(h history.Source, v *check.Verdicts, porcupine check.Status) {
	r := narrate(h)
	breaches, windows, harms := listing{total: len(v.Promise.Breaches)}, listing{total: len(v.Belief.Windows)}, listing{total: len(v.Damage.Events)}
	for i := range min(most, breaches.total) {
		b := &v.Promise.Breaches[i]
		text := fmt.Sprintf("%s at %s", b.Kind, seconds(b.At))
		if b.Early > 0 {
			text += fmt.Sprintf(", %s before the lease expired", Span(b.Early))
		}
		breaches.shown = append(breaches.shown, item{text, &b.Charge})
	}
	for i := range min(most, windows.total) {
		w := &v.Belief.Windows[i]
		windows.shown = append(windows.shown, item{fmt.Sprintf("%s from %s to %s", and(w.Holders), seconds(w.From), seconds(w.To)), &w.Charge})
	}
	for i := range min(most, harms.total) {
		e := &v.Damage.Events[i]
		what := strings.TrimSuffix(e.Kind+" by "+e.Client, " by ") // A wrong outcome may be no single client's.
		harms.shown = append(harms.shown, item{fmt.Sprintf("%s at %s (%s)", what, seconds(e.At), e.Class), &e.Charge})
	}
	overlap, touched := "", ""
	if windows.total > 0 {
		overlap = " for " + Span(v.Belief.Total)
	}
	if harms.total == 0 && !contains(history.Select(h, history.Write, history.Effect), touches) {
		touched = ": nothing was written"
		if contains(history.Select(h, history.Write), func(history.Event) bool { return true }) {
			touched += ", every write was refused"
		}
	}
	if contains(history.Select(h, history.Call), func(e history.Event) bool { return e.Why == history.AcquireUnknownTTL }) {
		p.verdict(r, "promise", v.Promise.Status, ": not checked, because the TTL is not known", listing{}, nil)
	} else {
		p.verdict(r, "promise", v.Promise.Status, "", breaches, nil)
		p.linearizability(porcupine, v.Promise.Status)
	}
	p.verdict(r, "belief", v.Belief.Status, overlap, windows, breaches.shown)
	p.verdict(r, "damage", v.Damage.Status, touched, harms, breaches.shown)
	p.verdict(r, "progress", v.Progress.Status, ", longest wait "+Span(v.Progress.Longest)+blame(&v.Progress.Charge), listing{}, nil)
	if cause := r.explained(&v.Progress.Charge); cause != "" {
		p.More(cause)
	}
	if others := len(v.Progress.OtherDeadlocks); others > 0 {
		p.More("and " + Count(others, "more deadlock"))
	}
	p.findings(r, &v.Progress)
}

// findings writes what is no failure by itself: a lock that was free for long while somebody
// waited, and what was lost with nothing wrong.
func (p *Page) findings(r *narrator, v *check.Progress) {
	if g := &v.Idle; g.To > 0 && v.Status == check.OK {
		p.More(strings.TrimSpace(fmt.Sprintf("Nobody has %s from %s to %s, although a client is waiting. %s", g.Lock, seconds(g.From), seconds(g.To), r.explained(&g.Charge))))
	}
	if g := &v.Vacant; g.To > 0 {
		p.More(fmt.Sprintf("Nobody leads: no client holds or requests %s from %s to the end at %s%s. %s", g.Lock, seconds(g.From), seconds(g.To), blame(&g.Charge), r.explained(&g.Charge)))
	}
	for i := range v.Lost[:min(most, len(v.Lost))] {
		l := &v.Lost[i]
		p.More(fmt.Sprintf("Lost without any injected fault: %s by %s at %s%s. %s", l.Lock, l.Client, seconds(l.At), blame(&l.Charge), r.explained(&l.Charge)))
	}
}

func contains(events iter.Seq2[int, history.Event], match func(history.Event) bool) bool {
	for _, e := range events {
		if match(e) {
			return true
		}
	}
	return false
}

// touches tells whether e changed anything: a write that was refused did not.
func touches(e history.Event) bool {
	return e.Kind == history.Write && e.Outcome == history.OK || e.Kind == history.Effect
}

// most is how many breaches, windows or harms are shown of each.
const most = 3

// verdict writes one verdict with its items. Those of told have just been read.
func (p *Page) verdict(r *narrator, name string, s check.Status, summary string, items listing, told []item) {
	if items.total == 0 {
		p.Entry(name, colour(s), string(s), summary)
	}
	for _, it := range items.shown {
		p.Entry(name, colour(s), string(s), fmt.Sprintf("%s: %s%s", summary, it.text, blame(it.Charge)))
		p.More(r.briefly(it.Charge, told))
		name, summary = "", ""
	}
	if items.total > most {
		p.More(fmt.Sprintf("and %d more", items.total-most))
	}
}

// briefly is a cause without what has just been read as the cause of a breach.
func (r *narrator) briefly(c *check.Charge, told []item) string {
	for _, t := range told {
		rest := slices.DeleteFunc(slices.Clone(c.Facts), func(f check.Fact) bool {
			return slices.Contains(t.Facts, f)
		})
		if len(t.Facts) > 0 && len(rest) == len(c.Facts)-len(t.Facts) {
			return strings.TrimSpace(r.cause(rest) + " Same cause as above.")
		}
	}
	return r.explained(c)
}

func (r *narrator) explained(c *check.Charge) string {
	if c.Cause != "" {
		return c.Cause
	}
	return r.cause(c.Facts)
}

// blame says whom a cause blames.
func blame(c *check.Charge) string {
	if c.Blame == "" {
		return ""
	}
	// No-break spaces keep the whole tag on one line.
	return " " + strings.ReplaceAll("[blame: "+strings.TrimSpace(string(c.Blame)+" "+c.Who)+"]", " ", "\u00a0")
}

// colour is green for what is good, red for what is bad.
func colour(s check.Status) Paint {
	switch s {
	case check.Kept, check.Exclusive, check.None, check.OK:
		return Green
	case check.Unknown:
		return Yellow
	}
	return Red
}
