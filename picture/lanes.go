package picture

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/fault"
	"locksim/tell"
)

// believes shows one belief on the lane of its client, and what it stood on.
func (s *scene) believes(b *check.Believer) {
	events := s.h.Events
	own, who := s.lane(client, b.Client), s.who(b.Client)
	start := &events[b.From]
	from := start.At
	until, _ := b.Term(b.From)
	over := []string{"expired, still believes", "still believes", "expired"}
	for i := b.From + 1; i < b.To; i++ { // each new term begins a stretch where the last was over
		e := &events[i]
		extended := e.Kind == history.Return && e.Verb == history.Extend && e.Grant == start.Grant && e.Outcome == history.OK
		if !extended && e.Kind != history.Freed {
			continue
		}
		next, _ := b.Term(i)
		if until < e.At && next > until {
			own.span(holds, from, until, who, s.of("holds", b.Lock), "holds")
			own.span(outlived, until, e.At, who, over...)
			from = e.At
		}
		until = next
	}
	own.span(holds, from, min(until, b.Ended), who, s.of("holds", b.Lock), "holds")
	own.span(outlived, max(from, until), b.Ended, who, over...)
	s.promises(b, start)
}

// promises shows until when the service had promised the lock, and which servers stood for that.
func (s *scene) promises(b *check.Believer, start *history.Event) {
	got := s.Acquired(start.Grant)
	if got == nil || got.Outcome != history.OK {
		return
	}
	who, until := s.who(b.Client), s.promisedUntil(b, start.Grant)
	name := b.Client
	if got.Token != 0 {
		name += " · token " + strconv.FormatInt(got.Token, 10)
	}
	l := s.lane(promise, s.promise(b.Lock))
	l.span(promised, got.At, until, who, name, b.Client)
	for i := range s.h.Events {
		if e := &s.h.Events[i]; e.Kind == history.Return && e.Verb == history.Extend && e.Grant == start.Grant && e.Outcome == history.OK {
			l.mark(renewed, e.At, who, "")
		}
	}
	if !strings.Contains(got.Votes, ",") {
		return
	}
	for _, node := range strings.Split(got.Votes, ",") {
		s.lane(server, node).span(keyed, got.At, s.freed(node, got, until), who, b.Client)
	}
}

// promise is how the lane of a lock's promise is called.
func (s *scene) promise(lock string) string {
	if s.Several() {
		return lock + " is"
	}
	return "granted to"
}

// of is what a client does, with the lock's name where there are several.
func (s *scene) of(what, lock string) string {
	if s.Several() {
		return what + " " + lock
	}
	return what
}

// promisedUntil is when the promise to b was over: with its term, or with its release.
func (s *scene) promisedUntil(b *check.Believer, grant int32) time.Duration {
	until, _ := b.Term(len(s.h.Events) - 1)
	for i := range s.h.Events {
		if e := &s.h.Events[i]; e.Kind == history.Call && e.Verb == history.Release && e.Grant == grant {
			until = min(until, e.At)
		}
	}
	return min(until, s.h.End)
}

// freed is when a server dropped the key of the grant that got tells of.
func (s *scene) freed(server string, got *history.Event, until time.Duration) time.Duration {
	for i := range s.h.Events {
		if e := &s.h.Events[i]; e.Kind == history.Freed && e.Who == server && e.Lock == got.Lock && e.Value == got.Value && e.At >= got.At {
			return e.At
		}
	}
	return until
}

// asks shows how long a client asks for the lock in the step of its script that event i begins.
func (s *scene) asks(i int, step *history.Event) {
	from, to := time.Duration(-1), step.At
	got, lock := false, ""
	for _, e := range s.h.Events[i+1:] {
		if e.Who != step.Who || e.Verb != history.Acquire && e.Kind != history.Step && e.Kind != history.End {
			continue
		}
		if e.Kind == history.Step || e.Kind == history.End {
			break
		}
		if from < 0 {
			from, lock = e.At, e.Lock
		}
		if to = e.At; e.Kind == history.Return && e.Outcome == history.OK {
			got = true
			break
		}
	}
	switch l := s.lane(client, step.Who); {
	case from < 0:
	case l.busy(from, to):
		l.span(waitsToo, from, to, s.who(step.Who), s.of("waits", "for "+lock))
	case got:
		l.span(waits, from, to, s.who(step.Who), s.of("waits", "for "+lock), "waits")
	default:
		l.span(waits, from, to, s.who(step.Who), "is refused", "refused")
		l.mark(denied, to, s.who(step.Who), "refused")
	}
}

// obtains shows how long a program asks for the lock in the operation that begins with event i. Its
// library asks the servers as often as it likes, and may do so to the end of the run.
func (s *scene) obtains(i int, call *history.Event) {
	l, who := s.lane(client, call.Who), s.who(call.Who)
	for _, e := range s.h.Events[i+1:] {
		switch {
		case e.Who != call.Who || e.Kind != history.End && (e.Kind != history.Return || e.Op != call.Op):
			continue
		case e.Outcome != history.OK:
			l.mark(denied, e.At, who, "gives up")
		}
		l.span(waits, call.At, e.At, who, s.of("waits", "for "+call.Lock), "waits")
		return
	}
	l.span(waits, call.At, s.h.End, who, "still waits", "waits")
	s.end = s.h.End
}

// hurries shows where a client asks servers time and again, without a rest of 10 ms.
func (s *scene) hurries(name string) {
	const many = 100
	var from, to time.Duration
	count := 0
	for i := range s.h.Events {
		e := &s.h.Events[i]
		last := i == len(s.h.Events)-1
		asks := e.Kind == history.Send && e.Verb == history.Request && e.Who == name
		if last || asks && e.At > to+10*time.Millisecond {
			if count >= many {
				s.lane(client, name).span(hurry, from, to, s.who(name), fmt.Sprintf("tries %d times", count))
			}
			from, count = e.At, 0
		}
		if asks {
			to, count = e.At, count+1
		}
	}
}

// leftover shows the key that a failed attempt had on a server all the same, until event i ended it.
func (s *scene) leftover(i int, e *history.Event) {
	for _, r := range s.h.Events {
		if r.Kind == history.Return && r.Verb == history.Acquire && r.Outcome != history.OK && r.Value == e.Value && e.Value != "" && s.votes {
			call := slices.IndexFunc(s.h.Events, func(c history.Event) bool { return c.Kind == history.Call && c.Op == r.Op })
			s.lane(server, e.Who).span(keyed, s.h.Events[call].At, e.At, s.who(r.Who), r.Who)
			return
		}
	}
}

// busy tells whether a client has another lock from an instant to another.
func (l *lane) busy(from, to time.Duration) bool {
	return slices.ContainsFunc(l.spans, func(s span) bool { return s.is == holds && s.from < to && s.to > from })
}

// writes shows what a resource made of a write or an effect.
func (s *scene) writes(e *history.Event) {
	m := mark{accepted, e.At, s.who(e.Peer), e.Peer + " writes"}
	switch {
	case e.Kind == history.Effect:
		m.text = e.Lock + " for " + e.Peer
	case e.Outcome != history.OK:
		m.is, m.text = refused, e.Peer+" refused"
	}
	for i := range s.v.Damage.Events {
		if d := &s.v.Damage.Events[i]; d.At == e.At && d.Client == e.Peer && m.is == accepted {
			m.is, m.text = harmful, e.Peer+" "+harms[d.Kind]
		}
	}
	if e.Token != 0 {
		m.text += ", token " + strconv.FormatInt(e.Token, 10)
	}
	l := s.lane(resource, e.Who)
	l.marks = append(l.marks, m)
}

// harms are what a harmful write or effect did.
var harms = map[string]string{
	check.StaleWrite:      "overwrites newer data",
	check.LostUpdate:      "undoes another write",
	check.TornWrite:       "changes only half",
	check.DuplicateEffect: "does it again",
}

// strikes shows the fault of event i on the machine that it befalls.
func (s *scene) strikes(i int, e *history.Event) {
	role := server
	switch {
	case s.who(e.Who) >= 0:
		role = client
	case slices.ContainsFunc(s.h.Events, func(w history.Event) bool { return w.Kind == history.Write && w.Who == e.Who }):
		role = resource
	}
	l, what := s.lane(role, e.Who), caption(e)
	switch fault.Recorded(e.Value).Kind {
	case fault.KindPause:
		l.span(paused, e.At, s.healed(i), -1, what)
	case fault.KindPartition, fault.KindCut:
		l.span(cut, e.At, s.healed(i), -1, what)
	case fault.KindRestart:
		if to := s.healed(i); to > e.At {
			l.span(off, e.At, to, -1, what)
			return
		}
		l.mark(injected, e.At, -1, what)
	default:
		l.mark(injected, e.At, -1, what)
	}
}

// healed is when the fault of event i was over; its own instant where it was at once.
func (s *scene) healed(i int) time.Duration {
	f := &s.h.Events[i]
	for _, e := range s.h.Events[i+1:] {
		if e.Kind == history.Heal && e.Who == f.Who && e.Value == f.Value && e.Why != "still paused" {
			return e.At
		}
	}
	if a := fault.Recorded(f.Value); a.Kind == fault.KindRestart && !a.HasDuration() {
		return f.At
	}
	return s.h.End
}

// caption is what a fault did, without the words that its place says.
func caption(e *history.Event) string {
	what := tell.Struck(e)
	for _, word := range []string{"’s ", "was "} {
		what = strings.TrimPrefix(what, word)
	}
	return what
}
