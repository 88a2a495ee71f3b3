package tell

import (
	"fmt"
	"slices"
	"strings"

	"locksim/check"
	"locksim/history"
)

// Sentence says in one sentence what happened in h: what struck, what two clients came to
// believe, and what became of the data. A cause is in it only where the verdicts v name one.
func Sentence(h *history.History, v *check.Verdicts) string {
	for _, c := range v.Charges() {
		if len(c.Facts) == 0 && c.Cause != "" { // It is known from outside the history.
			return c.Cause
		}
	}
	s := sentence{read(h), v}
	text, fault := s.came(), s.fault()
	switch {
	case fault == nil:
	case s.charge() != nil:
		text = befell(fault) + ", so " + text
	case len(v.Progress.Facts) > 0:
		text = befell(fault) + ", and " + text
	default:
		text = befell(fault) + ", but " + text
	}
	return s.begin(text) + "."
}

// befell is whom the fault of e struck, and what it did.
func befell(e *history.Event) string {
	if what := Struck(e); strings.HasPrefix(what, "’s") {
		return e.Who + what
	}
	return e.Who + " " + Struck(e)
}

// sentence is what it takes to say one.
type sentence struct {
	*run
	v *check.Verdicts
}

// charge is why something went wrong, of what the sentence is about first; nil for nothing.
func (s *sentence) charge() *check.Charge {
	switch v := s.v; {
	case len(v.Belief.Windows) > 0:
		return &v.Belief.Windows[0].Charge
	case len(v.Promise.Breaches) > 0:
		return &v.Promise.Breaches[0].Charge
	case len(v.Damage.Events) > 0:
		return &v.Damage.Events[0].Charge
	}
	return nil
}

// fault is what the first thing that went wrong came from: the fault that is among what
// proves it, or that struck who is to blame. Where nobody is to blame, it is the first of all.
func (s *sentence) fault() *history.Event {
	charge := s.charge()
	if charge == nil {
		return s.first("")
	}
	for _, f := range charge.Facts {
		if f.Event < 0 {
			continue
		}
		e := &s.h.Events[f.Event]
		if c := s.h.Cause(e); c != nil && c.Kind == history.Fault {
			return c
		}
		if e.Kind == history.Fault {
			return e
		}
	}
	if charge.Who == "" {
		return nil
	}
	return s.first(charge.Who)
}

// first is the first fault that struck who, or anybody; nil for none. A pause of no length is none.
func (s *sentence) first(who string) *history.Event {
	for i := range s.h.Events {
		if e := &s.h.Events[i]; e.Kind == history.Fault && (who == "" || e.Who == who) && !isVoid(e) {
			return e
		}
	}
	return nil
}

// came is what came of it.
func (s *sentence) came() string {
	var parts []string
	if w := s.v.Belief.Windows; len(w) > 0 {
		all := "both"
		if len(w[0].Holders) > 2 {
			all = "all"
		}
		parts = append(parts, fmt.Sprintf("%s %s believed they held the lock for %s", and(w[0].Holders), all, Brief(s.v.Belief.Total)))
	} else if b := s.v.Promise.Breaches; len(b) > 0 {
		parts = append(parts, breaches[b[0].Kind])
	}
	if d := s.v.Damage.Events; len(d) > 0 {
		parts = append(parts, harmed(&d[0]))
	}
	if len(parts) > 0 {
		text := strings.Join(parts, ", and ")
		if refused := s.refused(); len(s.v.Damage.Events) == 0 && refused != "" {
			text += ", but " + refused
		}
		return text
	}
	switch {
	case s.v.Belief.Status == check.Broken:
		return "a client acted as the holder without the lock"
	case s.v.Progress.Status == check.OK && s.v.Progress.Vacant.To > 0:
		return "the last holder lost the lock and no client requested it again"
	case s.v.Progress.Status == check.Deadlocked:
		return "the clients are deadlocked"
	case s.v.Progress.Status == check.Stalled:
		return s.h.Events[s.v.Progress.Facts[0].Event].Who + " waits indefinitely for a lock that nobody holds"
	case slices.Contains([]check.Status{s.v.Promise.Status, s.v.Belief.Status, s.v.Damage.Status, s.v.Progress.Status}, check.Unknown):
		return "the result is inconclusive: at least one verdict is unknown"
	case s.v.Belief.Status == check.Exclusive:
		return "only one client at a time believed it held the lock"
	}
	return "nothing went wrong"
}

// breaches are the broken promises that nobody suffered from yet.
var breaches = map[string]string{
	check.DoubleGrant:        "the lock was granted twice",
	check.StaleRead:          "a client was told the wrong holder",
	check.TokenOrder:         "a newer lock came with an older token",
	check.LostLease:          "a client was told that it had lost a lock which it still had",
	check.ConfirmedAfterLoss: "an operation succeeded on a lock that was already lost",
}

// harmed is one thing that went wrong with the data, or with another's lock.
func harmed(d *check.Harm) string {
	switch d.Kind {
	case check.StaleWrite:
		return d.Client + "’s late write replaced newer data"
	case check.LostUpdate:
		return d.Client + "’s write undid another client’s update"
	case check.TornWrite:
		return "only half of " + d.Client + "’s change was stored"
	case check.BrokenInvariant:
		return "the data breaks an invariant"
	case check.DuplicateEffect:
		return "the same work was done twice"
	case check.WrongRelease:
		return d.Client + " released another client’s lock"
	}
	return d.Client + " renewed another client’s lock"
}

// refused is the write that the store did not take; empty for none. It was late where another
// had been given the lock since.
func (s *sentence) refused() string {
	newest := map[string]int32{} // the newest grant of another than a client, by its name
	for i := range s.h.Events {
		e := &s.h.Events[i]
		switch {
		case e.Kind == history.Write && e.Outcome != history.OK && newest[e.Peer] > e.Grant:
			return "the store refused " + e.Peer + "’s late write"
		case e.Kind == history.Write && e.Outcome != history.OK:
			return "the store refused " + e.Peer + "’s write"
		case e.Kind == history.Believe:
			for _, other := range s.Clients() {
				if other != e.Who {
					newest[other] = e.Grant
				}
			}
		}
	}
	return ""
}

// begin is text with a capital letter; a name at its beginning is told apart by what it is.
func (s *sentence) begin(text string) string {
	name, rest, _ := strings.Cut(text, " ")
	name = strings.TrimRight(strings.TrimSuffix(name, "’s"), ",")
	several := strings.HasPrefix(rest, "and ") || strings.Contains(text, name+", ")
	switch {
	case slices.Contains(s.Clients(), name) && several:
		return "Clients " + text
	case slices.Contains(s.Clients(), name):
		return "Client " + text
	case slices.ContainsFunc(s.h.Events, func(e history.Event) bool { return e.Who == name }):
		return "Server " + text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
