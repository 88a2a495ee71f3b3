package discover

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
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/runner"
)

// What is not simulated fails as it could in production, so a finding of such a run is true. But a pass would say
// nothing of work that has failed or was left out for it. This file tells whether the locked work needed such a thing.

// longWait is the least that client libraries let a caller wait for a server that is down.
const longWait = 5 * time.Second

// directNeed says how the locked work itself has come to miss something, or is "".
func directNeed(r *runner.Run, works []runner.Work, m *evidence.Miss) string {
	if r.IsLockCommand(m) {
		return "the lock uses it"
	}
	first := true
	for _, k := range works {
		if k.Client != m.Client || m.Kind == guest.Setting {
			continue
		}
		if k.Spans(m.Moment) && k.Includes(m.Client, m.Caller) {
			return "the locked work uses it"
		}
		crashes := func(p *evidence.Process) bool { return p.Name == m.Client && p.Exit.Crashed && isBlamed(m, p) }
		if k.Spans(m.Moment) && !k.To.Happened() && slices.ContainsFunc(r.Processes, crashes) {
			return "a holder crashes without it"
		}
		// What follows a release is no step towards the next acquire, unless both serve one request.
		x := r.ExchangeAt(m.Client, m.Moment)
		prepares := first && m.Kind == guest.Store || x != nil && x == r.ExchangeAt(k.Client, k.From)
		if prepares && m.Before(k.From) && slices.ContainsFunc(k.Actors, func(c guest.Caller) bool { return c.Continues(m.Caller) }) {
			return "the program uses it on its way to the lock, and may leave out work without it"
		}
		first = false
	}
	return ""
}

// DescribeMisses lists what a run has missed.
func (s *Profile) DescribeMisses(r *runner.Run, report *findings.Report) {
	works := r.Works()
	for _, m := range r.OwnMisses() {
		if !slices.ContainsFunc(report.Gaps, func(g runner.Gap) bool { return g.What == m.What && g.Blocking }) {
			report.AddGap(s.missGap(r, m, directNeed(r, works, m)))
		}
	}
}

// missGap returns the gap for a miss, given how the locked work depends on it.
func (s *Profile) missGap(r *runner.Run, m *evidence.Miss, dependence string) runner.Gap {
	switch {
	case s.exempts(m.Need) && !r.IsLockCommand(m):
		return runner.Gap{What: m.What, Reason: findings.NotSimulated + " and fails in every run, and --ignore-data exempts it"}
	case dependence == "":
		return runner.Gap{What: m.What, Reason: findings.NotSimulated + " and fails in every run, but the locked work does not use it"}
	}
	reason := findings.NotSimulated + ", and " + dependence + "; " + remedyFor(m.Need)
	if m.Name != "" && !r.IsLockCommand(m) {
		reason += ", or pass --ignore-data " + m.Name + " if the lock need not protect it"
	}
	return runner.Gap{What: m.What, Reason: reason, Blocking: true}
}

func remedyFor(need guest.Need) string {
	return cmp.Or(need.Remedy, "turn it off or replace it with a stub for the test")
}

func (s *Profile) exempts(need guest.Need) bool {
	if host, _, err := net.SplitHostPort(need.Name); err == nil {
		return s.Program.Ignored.Match(need.Name) || s.Program.Ignored.Match(host)
	}
	return need.Name != "" && matchesPath(s.Program.Ignored, need.Name)
}

// describeHiddenNeeds reports what the locked work needs although other threads or tasks use it, as those of a
// client library do, and the files that it keeps data in. It reports whether the test can go on.
func (d *discovery) describeHiddenNeeds(solo *runner.Run) bool {
	misses, works := solo.OwnMisses(), solo.Works()
	if solo.Err != nil || len(misses) == 0 && len(solo.Files) == 0 {
		return true
	}
	needed := func(m *evidence.Miss) bool { return !d.exempts(m.Need) && directNeed(solo, works, m) != "" }
	if len(works) == 0 || solo.IsDistorted() || failure(solo) != "" && slices.ContainsFunc(misses, needed) {
		d.describeFirstCause(solo)
		return false
	}
	var control *runner.Run
	withoutWork := func() *runner.Run {
		if control == nil {
			control = d.withoutWork(solo, works[0])
		}
		return control
	}
	for _, m := range runner.FirstMisses(misses) {
		if dependence := hiddenNeed(solo, works, m, withoutWork); dependence != "" && !needed(m) {
			d.report.AddGap(d.missGap(solo, m, dependence))
		}
	}
	d.describeFiles(solo, works, withoutWork)
	return true
}

// hiddenNeed says what shows that the locked work depends on something that others have missed, or is "".
func hiddenNeed(r *runner.Run, works []runner.Work, first *evidence.Miss, withoutWork func() *runner.Run) string {
	followsRelease := func(k runner.Work) bool { return k.To.Before(first.Moment) && k.Includes(first.Client, first.Caller) }
	x := r.ExchangeAt(first.Client, first.Moment)
	inSameRequest := func(k runner.Work) bool { return followsRelease(k) && (x == nil || x.Sent.Before(k.To)) }
	if first.Kind == guest.Setting || slices.ContainsFunc(works, inSameRequest) {
		return ""
	}
	same := func(m *evidence.Miss) bool { return m.What == first.What }
	if (x != nil || works[0].Held.Before(first.Moment)) && !slices.ContainsFunc(withoutWork().Misses, same) {
		return "only the tested work makes the program use it"
	}
	if first.Kind != guest.Store {
		return ""
	}
	if !slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.WritesData() && (q.Hold != nil || len(r.Holds) == 0) }) {
		return "the locked work writes to no other server, so it may be done there"
	}
	for _, k := range works {
		complains := func(c evidence.Complaint) bool { return k.Spans(c.Moment) && k.Includes(c.Client, c.Caller) }
		if slices.ContainsFunc(r.Complaints, complains) {
			return "the locked work reports a server that does not answer"
		}
		retries := func(m *evidence.Miss) bool { return same(m) && k.Spans(m.Moment) }
		if longestSilence(r, k) >= longWait && slices.ContainsFunc(r.Misses, retries) {
			return "the locked work may be waiting for it"
		}
	}
	return ""
}

// longestSilence returns the longest time in which finished work has sent nothing but requests for its lock.
func longestSilence(r *runner.Run, k runner.Work) (longest time.Duration) {
	last := k.Held.At
	for _, q := range r.Requests {
		if k.Spans(q.Sent) && k.Includes(q.Client, q.Caller) && !r.IsLockRequest(q) {
			longest, last = max(longest, q.Sent.At-last), max(q.Sent.At, q.Received.At)
		}
	}
	return max(longest, k.To.At-last)
}

// withoutWork repeats a solo run without its work: a service gets no request, and a job no answer to the first of its work.
// What the program still does then, it does in the background.
func (d *discovery) withoutWork(solo *runner.Run, first runner.Work) *runner.Run {
	last := first.Held.At
	for _, m := range runner.FirstMisses(solo.OwnMisses()) {
		last = max(last, m.At)
	}
	for _, use := range solo.Files {
		last = max(last, use.At)
	}
	t, c := d.Target, solo.Case
	c.Horizon = min(last+time.Second, first.Held.At+firstLook)
	if len(solo.Exchanges) > 0 && solo.Exchanges[0].Sent.Before(first.From) {
		t.Program.Requests, t.Program.Prelude, t.Program.Idle = nil, 0, 0
	} else if i := slices.IndexFunc(solo.Requests, func(q *evidence.Request) bool { return !q.Sent.Before(first.From) }); i >= 0 {
		q := solo.Requests[i]
		for _, server := range AddOnce(d.LockServers, q.Server) {
			c = c.With(fault.Before(q.Client, "request", q.Number).Do(fault.Delay(q.Client, server, c.Horizon)))
		}
	}
	return d.Simulate(&t, c, runner.MaxEvents)
}

// failure says how a solo run has gone wrong, or is "".
func failure(r *runner.Run) string {
	if p := r.Processes[0]; p.Exit.Code != 0 {
		return fmt.Sprint("exits with status ", p.Exit.Code)
	}
	if i := slices.IndexFunc(r.Exchanges, (*evidence.Exchange).Failed); i >= 0 {
		return "answers " + r.Exchanges[i].Text + " with " + r.Exchanges[i].Outcome()
	}
	return ""
}

// cannotWork reports whether a first solo run already shows that no later one would say anything, and then says why.
func (d *discovery) cannotWork(solo *runner.Run) bool {
	if solo.Err != nil {
		return false
	}
	lacksDatabase := solo.WantedServer != "" && len(d.Databases()) == 0
	blamed := failure(solo) != "" && slices.ContainsFunc(solo.OwnMisses(), func(m *evidence.Miss) bool {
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
	misses = runner.FirstMisses(misses)
	slices.SortStableFunc(misses, func(a, b *evidence.Miss) int { return rank(a) - rank(b) })
	return misses
}

// describeFirstCause reports what keeps a solo run from working, in place of all that follows from it.
func (d *discovery) describeFirstCause(solo *runner.Run) {
	p, symptom := solo.Processes[0], failure(solo)
	switch {
	case symptom != "":
	case len(d.Program.Requests) > 0 && len(p.Listeners) == 0:
		symptom = "never listens"
	case !slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool { return q.Has(evidence.Grant) }):
		symptom = "takes no lock"
	default:
		symptom = "cannot be tested"
	}
	var causes []runner.Gap
	for _, what := range solo.Unsupported {
		causes = append(causes, findings.UnsupportedGap(what))
	}
	certain := len(causes) > 0
	for i, m := range byBlame(solo.OwnMisses(), p) {
		gap := runner.Gap{What: m.What, Reason: findings.NotSimulated + "; " + remedyFor(m.Need), Blocking: true}
		if i == 0 && (isBlamed(m, p) || solo.IsLockCommand(m) || !certain && m.Kind == guest.Store) {
			gap.Reason = findings.NotSimulated + ", and without it the program " + symptom + "; " + remedyFor(m.Need)
			causes, certain = slices.Insert(causes, 0, gap), true
		} else {
			causes = append(causes, gap)
		}
	}
	if len(causes) == 0 {
		return
	}
	// Without a cause that is certain, what else went wrong may matter more.
	others := slices.DeleteFunc(slices.Clone(d.report.Gaps), func(g runner.Gap) bool {
		return g.Blocking && certain || slices.ContainsFunc(causes, func(cause runner.Gap) bool { return cause.What == g.What })
	})
	if !certain {
		d.report.Gaps = slices.Concat(others, causes)
		return
	}
	causes[0].Output = p.Output
	d.report.Gaps = slices.Concat(causes, others)
}

// MissedIn returns a sentence on what was missing in the run of a finding, or "".
func MissedIn(r *runner.Run) string {
	var things []string
	for _, m := range runner.FirstMisses(r.OwnMisses()) {
		things = append(things, m.What)
	}
	if len(things) == 0 {
		return ""
	}
	return " Not simulated, and failing in this run: " + strings.Join(things, "; ") + "."
}
