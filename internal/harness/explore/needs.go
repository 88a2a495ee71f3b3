package explore

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
)

// What is not simulated fails as it could in production, so a finding of such a run is true. But a pass would say
// nothing of work that has failed or was left out for it. This file tells whether the locked work needed such a thing.

const (
	// longWait is the least that client libraries let a caller wait for a server that is down.
	longWait = 5 * time.Second
	// notSimulated begins the reason of each gap about something that is missing.
	notSimulated = "it is not simulated"
)

// misses returns what the copies of a run have missed.
func (r *run) misses() []*evidence.Miss {
	return slices.DeleteFunc(slices.Clone(r.Misses), func(m *evidence.Miss) bool { return m.Client == process.SetupClient })
}

// firstMisses returns the first miss of each thing.
func firstMisses(all []*evidence.Miss) (first []*evidence.Miss) {
	for _, m := range all {
		if !slices.ContainsFunc(first, func(known *evidence.Miss) bool { return known.What == m.What }) {
			first = append(first, m)
		}
	}
	return first
}

// distorted reports whether a run shows nothing about the program: it has got an answer that no real server would
// give, or a command of the lock itself is not simulated.
func (r *run) distorted() bool {
	return len(r.Unsupported) > 0 || slices.ContainsFunc(r.Misses, r.isLockCommand)
}

func (r *run) isLockCommand(m *evidence.Miss) bool {
	q := m.Request
	if q == nil || m.Kind == guest.Setting || m.Client == process.SetupClient {
		return false
	}
	framed := q.Phase == evidence.Acquiring || q.Phase == evidence.Releasing
	return r.IsLockRequest(q) || slices.ContainsFunc(m.Words, r.LockKeys.Match) || framed && m.Kind == guest.Store && r.inWork(m)
}

// work is a time in which a copy does what is tested: a hold, or all the requests of a copy without a lock.
type work struct {
	client string
	// actors holds the callers that have begun it.
	actors []guest.Caller
	// from is when it began to acquire, held when it had the lock, and to when it had released it, if ever.
	from, held, to evidence.Moment
}

func (k work) includes(client string, from guest.Caller) bool {
	return client == k.client && slices.ContainsFunc(k.actors, from.Continues)
}

func (k work) spans(m evidence.Moment) bool { return !m.Before(k.from) && m.Before(k.to) }

func (r *run) works() (all []work) {
	for _, h := range r.Holds {
		all = append(all, work{h.Client, h.Acquirers, h.Attempted, h.From, h.Done})
	}
	if len(r.LockKeys) > 0 || len(all) > 0 {
		return all
	}
	for _, q := range r.Requests {
		if len(q.Effects) == 0 {
			continue
		}
		// Any later step may be a part of the work, since no release ends it.
		if i := slices.IndexFunc(all, func(k work) bool { return k.client == q.Client }); i < 0 {
			all = append(all, work{client: q.Client, actors: []guest.Caller{q.Caller}, from: q.Sent, held: q.Sent})
		} else if q.WritesData() && !all[i].includes(q.Client, q.Caller) {
			all[i].actors = append(all[i].actors, q.Caller)
		}
	}
	return all
}

func (r *run) inWork(m *evidence.Miss) bool {
	return slices.ContainsFunc(r.works(), func(k work) bool { return k.spans(m.Moment) && k.includes(m.Client, m.Caller) })
}

// directNeed says how the locked work itself has come to miss something, or is "".
func (r *run) directNeed(works []work, m *evidence.Miss) string {
	if r.isLockCommand(m) {
		return "the lock uses it"
	}
	first := true
	for _, k := range works {
		if k.client != m.Client || m.Kind == guest.Setting {
			continue
		}
		if k.spans(m.Moment) && k.includes(m.Client, m.Caller) {
			return "the locked work uses it"
		}
		crashes := func(p *evidence.Process) bool { return p.Name == m.Client && p.Exit.Crashed && isBlamed(m, p) }
		if k.spans(m.Moment) && !k.to.Happened() && slices.ContainsFunc(r.Processes, crashes) {
			return "a holder crashes without it"
		}
		// What follows a release is no step towards the next acquire, unless both serve one request.
		x := r.ExchangeAt(m.Client, m.Moment)
		prepares := first && m.Kind == guest.Store || x != nil && x == r.ExchangeAt(k.client, k.from)
		if prepares && m.Before(k.from) && slices.ContainsFunc(k.actors, func(c guest.Caller) bool { return c.Continues(m.Caller) }) {
			return "the program uses it on its way to the lock, and may leave out work without it"
		}
		first = false
	}
	return ""
}

// describeMisses lists what a run has missed.
func (s *subject) describeMisses(r *run, report *Report) {
	works := r.works()
	for _, m := range r.misses() {
		if !slices.ContainsFunc(report.Gaps, func(g Gap) bool { return g.What == m.What && g.Blocking }) {
			report.addGap(s.missGap(r, m, r.directNeed(works, m)))
		}
	}
}

// missGap returns the gap for a miss, given how the locked work depends on it.
func (s *subject) missGap(r *run, m *evidence.Miss, dependence string) Gap {
	switch {
	case s.exempts(m.Need) && !r.isLockCommand(m):
		return Gap{What: m.What, Reason: notSimulated + " and fails in every run, and --ignore-data exempts it"}
	case dependence == "":
		return Gap{What: m.What, Reason: notSimulated + " and fails in every run, but the locked work does not use it"}
	}
	reason := notSimulated + ", and " + dependence + "; " + remedyFor(m.Need)
	if m.Name != "" && !r.isLockCommand(m) {
		reason += ", or pass --ignore-data " + m.Name + " if the lock need not protect it"
	}
	return Gap{What: m.What, Reason: reason, Blocking: true}
}

func remedyFor(need guest.Need) string {
	return cmp.Or(need.Remedy, "turn it off or replace it with a stub for the test")
}

func (s *subject) exempts(need guest.Need) bool {
	if host, _, err := net.SplitHostPort(need.Name); err == nil {
		return s.Program.Ignored.Match(need.Name) || s.Program.Ignored.Match(host)
	}
	return need.Name != "" && matchesPath(s.Program.Ignored, need.Name)
}

// describeHiddenNeeds reports what the locked work needs although other threads or tasks use it, as those of a
// client library do, and the files that it keeps data in. It reports whether the test can go on.
func (d *discovery) describeHiddenNeeds(solo *run) bool {
	misses, works := solo.misses(), solo.works()
	if solo.err != nil || len(misses) == 0 && len(solo.Files) == 0 {
		return true
	}
	needed := func(m *evidence.Miss) bool { return !d.exempts(m.Need) && solo.directNeed(works, m) != "" }
	if len(works) == 0 || solo.distorted() || solo.failure() != "" && slices.ContainsFunc(misses, needed) {
		d.describeFirstCause(solo)
		return false
	}
	var control *run
	withoutWork := func() *run {
		if control == nil {
			control = d.withoutWork(solo, works[0])
		}
		return control
	}
	for _, m := range firstMisses(misses) {
		if dependence := solo.hiddenNeed(works, m, withoutWork); dependence != "" && !needed(m) {
			d.report.addGap(d.missGap(solo, m, dependence))
		}
	}
	d.describeFiles(solo, works, withoutWork)
	return true
}

// hiddenNeed says what shows that the locked work depends on something that others have missed, or is "".
func (r *run) hiddenNeed(works []work, first *evidence.Miss, withoutWork func() *run) string {
	followsRelease := func(k work) bool { return k.to.Before(first.Moment) && k.includes(first.Client, first.Caller) }
	x := r.ExchangeAt(first.Client, first.Moment)
	inSameRequest := func(k work) bool { return followsRelease(k) && (x == nil || x.Sent.Before(k.to)) }
	if first.Kind == guest.Setting || slices.ContainsFunc(works, inSameRequest) {
		return ""
	}
	same := func(m *evidence.Miss) bool { return m.What == first.What }
	if (x != nil || works[0].held.Before(first.Moment)) && !slices.ContainsFunc(withoutWork().Misses, same) {
		return "only the tested work makes the program use it"
	}
	if first.Kind != guest.Store {
		return ""
	}
	if !slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.WritesData() && (q.Hold != nil || len(r.Holds) == 0) }) {
		return "the locked work writes to no other server, so it may be done there"
	}
	for _, k := range works {
		complains := func(c evidence.Complaint) bool { return k.spans(c.Moment) && k.includes(c.Client, c.Caller) }
		if slices.ContainsFunc(r.Complaints, complains) {
			return "the locked work reports a server that does not answer"
		}
		retries := func(m *evidence.Miss) bool { return same(m) && k.spans(m.Moment) }
		if r.longestSilence(k) >= longWait && slices.ContainsFunc(r.Misses, retries) {
			return "the locked work may be waiting for it"
		}
	}
	return ""
}

// longestSilence returns the longest time in which finished work has sent nothing but requests for its lock.
func (r *run) longestSilence(k work) (longest time.Duration) {
	last := k.held.At
	for _, q := range r.Requests {
		if k.spans(q.Sent) && k.includes(q.Client, q.Caller) && !r.IsLockRequest(q) {
			longest, last = max(longest, q.Sent.At-last), max(q.Sent.At, q.Received.At)
		}
	}
	return max(longest, k.to.At-last)
}

// withoutWork repeats a solo run without its work: a service gets no request, and a job no answer to the first of its work.
// What the program still does then, it does in the background.
func (d *discovery) withoutWork(solo *run, first work) *run {
	last := first.held.At
	for _, m := range firstMisses(solo.misses()) {
		last = max(last, m.At)
	}
	for _, use := range solo.Files {
		last = max(last, use.At)
	}
	t, c := d.Target, solo.source
	c.Horizon = min(last+time.Second, first.held.At+firstLook)
	if len(solo.Exchanges) > 0 && solo.Exchanges[0].Sent.Before(first.from) {
		t.Program.Requests, t.Program.Idle = nil, 0
	} else if i := slices.IndexFunc(solo.Requests, func(q *evidence.Request) bool { return !q.Sent.Before(first.from) }); i >= 0 {
		q := solo.Requests[i]
		for _, server := range addOnce(d.lockServers, q.Server) {
			c = c.with(fault.Before(q.Client, "request", q.Number).Do(fault.Delay(q.Client, server, c.Horizon)))
		}
	}
	return d.simulate(&t, c, maxEvents)
}

// failure says how a solo run has gone wrong, or is "".
func (r *run) failure() string {
	if p := r.Processes[0]; p.Exit.Code != 0 {
		return fmt.Sprint("exits with status ", p.Exit.Code)
	}
	if i := slices.IndexFunc(r.Exchanges, (*evidence.Exchange).Failed); i >= 0 {
		return "answers " + r.Exchanges[i].Text + " with " + r.Exchanges[i].Outcome()
	}
	return ""
}

// cannotWork reports whether a first solo run already shows that no later one would say anything, and then says why.
func (d *discovery) cannotWork(solo *run) bool {
	if solo.err != nil {
		return false
	}
	lacksDatabase := solo.WantedServer != "" && d.database() == nil
	blamed := solo.failure() != "" && slices.ContainsFunc(solo.misses(), func(m *evidence.Miss) bool {
		return m.Kind == guest.Store && !d.exempts(m.Need) && isBlamed(m, solo.Processes[0]) && solo.Processes[0].Exit.Crashed
	})
	if len(solo.Unsupported) == 0 && !lacksDatabase && !blamed {
		return false
	}
	d.count(solo)
	d.describeFirstCause(solo)
	return true
}

// refusal matches what programs print when they cannot start a subprocess or use another part of the machine.
var refusal = regexp.MustCompile(`(?i)EACCES|permission denied|spawn|subprocess|exec|fork`)

// isBlamed reports whether the last output of a process tells of a miss.
func isBlamed(m *evidence.Miss, p *evidence.Process) bool {
	output := strings.Join(p.Output, "\n")
	if _, port, err := net.SplitHostPort(m.Name); err == nil {
		return regexp.MustCompile(`\b` + regexp.QuoteMeta(port) + `\b`).MatchString(output)
	}
	if m.Request != nil {
		return strings.Contains(strings.ToLower(output), "unknown ")
	}
	if thing, _, _ := strings.Cut(m.What, " at "); strings.Contains(output, " is not simulated") { // A bootstrap has named it.
		return strings.Contains(output, thing+" is not simulated")
	}
	return refusal.MatchString(output)
}

// byBlame orders misses by how likely each is to be why a process has failed, and else by time.
func byBlame(misses []*evidence.Miss, p *evidence.Process) []*evidence.Miss {
	rank := func(m *evidence.Miss) int {
		if isBlamed(m, p) {
			return -1
		}
		return int(m.Kind)
	}
	misses = firstMisses(misses)
	slices.SortStableFunc(misses, func(a, b *evidence.Miss) int { return rank(a) - rank(b) })
	return misses
}

// describeFirstCause reports what keeps a solo run from working, in place of all that follows from it.
func (d *discovery) describeFirstCause(solo *run) {
	p, symptom := solo.Processes[0], solo.failure()
	switch {
	case symptom != "":
	case len(d.Program.Requests) > 0 && len(p.Listeners) == 0:
		symptom = "never listens"
	case !slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Grant) }):
		symptom = "takes no lock"
	default:
		symptom = "cannot be tested"
	}
	var causes []Gap
	for _, what := range solo.Unsupported {
		causes = append(causes, unsupportedGap(what))
	}
	certain := len(causes) > 0
	for i, m := range byBlame(solo.misses(), p) {
		gap := Gap{What: m.What, Reason: notSimulated + "; " + remedyFor(m.Need), Blocking: true}
		if i == 0 && (isBlamed(m, p) || solo.isLockCommand(m) || !certain && m.Kind == guest.Store) {
			gap.Reason = notSimulated + ", and without it the program " + symptom + "; " + remedyFor(m.Need)
			causes, certain = slices.Insert(causes, 0, gap), true
		} else {
			causes = append(causes, gap)
		}
	}
	if len(causes) == 0 {
		return
	}
	// Without a cause that is certain, what else went wrong may matter more.
	others := slices.DeleteFunc(slices.Clone(d.report.Gaps), func(g Gap) bool {
		return g.Blocking && certain || slices.ContainsFunc(causes, func(cause Gap) bool { return cause.What == g.What })
	})
	if !certain {
		d.report.Gaps = slices.Concat(others, causes)
		return
	}
	causes[0].Output = p.Output
	d.report.Gaps = slices.Concat(causes, others)
}

func unsupportedGap(what string) Gap { return Gap{What: what, Reason: notSimulated, Blocking: true} }

// missedIn returns a sentence on what was missing in the run of a finding, or "".
func missedIn(r *run) string {
	var things []string
	for _, m := range firstMisses(r.misses()) {
		things = append(things, m.What)
	}
	if len(things) == 0 {
		return ""
	}
	return " Not simulated, and failing in this run: " + strings.Join(things, "; ") + "."
}
