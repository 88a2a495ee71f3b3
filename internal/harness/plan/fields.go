package plan

import (
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// Two callers with the very same request can hide a race. They share a lock that is per user, the second is refused as a duplicate,
// or one overwrites the other with an equal value. So a request that checks and then writes is also sent with one field changed.

// maxFields is how many of an operation's fields are tried. Each costs a run, and some the interleavings too.
const maxFields = 8

// maxPeers is how many seeded values are tried for one of them.
const maxPeers = 3

// Variant is a scene in which the callers differ in a field, or lack a record.
type Variant struct {
	*discover.Profile
	// Gap is what the result has to say if the scene shows harm, or cannot be raced to its end.
	Gap runner.Gap
	// OneSwitch means that the limits and later paths of the usual callers hold for it too.
	OneSwitch bool
}

// Variants holds an operation that has raced an equal one without harm, and what its probe finds.
type Variants struct {
	Found []Variant

	operation discover.Operation
	checks    []*evidence.Request
	// isStale means that one of the two has acted on an outdated read.
	isStale bool
}

// EqualCallers returns an entry for each operation that may need variants.
func (t *Planner) EqualCallers(interleaved []Outcome) (all []*Variants) {
	meetings := t.harmless(interleaved)
	for _, o := range t.Operations {
		self := pairing{first: o, second: o}
		own := slices.DeleteFunc(slices.Clone(meetings), func(m meeting) bool { return m.id() != self.id() })
		if len(own) == 0 || !self.isOfRequests() || len(t.Preparation.Again) > 0 {
			continue
		}
		solo := t.Baseline.Spec.Trace(o.Alone.Log)
		if checks := solo.ChecksOf(caller{}.operations(solo), caller{}.operations(solo)); len(checks) > 0 {
			isStale := slices.ContainsFunc(own, func(m meeting) bool { return len(m.Trace().StaleChecks(outcome.LikelyStale)) > 0 })
			all = append(all, &Variants{operation: o, checks: checks, isStale: isStale})
		}
	}
	return all
}

// Probe returns the experiment that fills in Found, and names the differences that it cannot bring about.
func (v *Variants) Probe() Experiment { return interleaving(func(w *tester) { w.probeFields(v) }) }

func (w *tester) probeFields(v *Variants) {
	o := v.operation
	fields, hasUser := w.fieldsOf(o)
	if len(fields) == 0 && !hasUser {
		return
	}
	alone, inSeries := w.workAlone(o), w.Series.Case(append(o.StepsOn(1), o.StepsOn(0)...), w.Series.Slot)
	refusesRepeat := alone.Exceeds(w.observeLatecomer(inSeries, 1).Work)
	guards := v.guards(refusesRepeat)
	if hasUser && len(guards) > 0 && !w.Sends(o, httpfile.Template.NamesCaller) {
		w.report.AddGap(discover.EqualCallersGap("their login", v.checks[0]))
	}
	for i, field := range fields {
		if i < maxFields && w.tryField(v, field, inSeries, refusesRepeat) {
			continue
		}
		hasNamesake := slices.ContainsFunc(fields, func(f httpfile.Field) bool { return f != field && f.Value == field.Value })
		shared := slices.IndexFunc(v.checks, func(q *evidence.Request) bool { return hasNamesake || !mentioning(field)(q) })
		isGuard := shared >= 0 && slices.ContainsFunc(guards, mentioning(field))
		works := func(peer httpfile.Field) bool { return w.tryField(v, peer, inSeries, refusesRepeat) }
		if i < maxFields && (isGuard || v.isStale) && slices.ContainsFunc(w.withSeededPeers(field), works) {
			continue
		}
		if isGuard {
			w.report.AddGap(discover.EqualCallersGap(field.Title(), v.checks[shared]))
		}
	}
}

// withSeededPeers returns a field with each of a few other values from the test's databases, for the users who are not numbered.
func (w *tester) withSeededPeers(f httpfile.Field) (all []httpfile.Field) {
	if _, err := strconv.ParseFloat(f.Value, 64); err == nil { // It would be found anywhere.
		return nil
	}
	for _, db := range w.Databases() {
		for _, f.Second = range f.PeersIn(db.Setup().Schema) {
			all = append(all, f)
		}
	}
	return all[:min(len(all), maxPeers)]
}

// fieldsOf returns those of an operation that reach a server, and whether it is sent by a user who is logged in. If it takes a lock, the
// others follow, since the key may be a hash of them.
func (w *tester) fieldsOf(o discover.Operation) (fields []httpfile.Field, hasUser bool) {
	var hidden []httpfile.Field
	own, _ := w.TemplatesOf(o)
	for _, t := range own {
		hasUser = hasUser || t.HasCredentials()
		for _, f := range t.Fields() {
			switch {
			case t.Login || slices.Contains(fields, f) || slices.Contains(hidden, f):
			case slices.ContainsFunc(o.Alone.Requests, mentioning(f)):
				fields = append(fields, f)
			case len(o.Alone.Holds) > 0 && (!f.IsInPath() || strings.ContainsAny(f.Value, "0123456789")):
				hidden = append(hidden, f)
			}
		}
	}
	all := slices.Concat(o.Alone.Preparations, o.Alone.Preludes, o.Alone.Exchanges)
	return append(fields, hidden...), hasUser || slices.ContainsFunc(all, func(x *evidence.Exchange) bool { return x.Login })
}

// guards returns the requests that may keep an equal caller from racing.
func (v *Variants) guards(refusesRepeat bool) []*evidence.Request {
	return slices.DeleteFunc(slices.Clone(v.operation.Alone.Requests), func(q *evidence.Request) bool {
		locksFirst := q.Has(evidence.Grant, evidence.Write) && q.Sent.Before(v.checks[len(v.checks)-1].Sent)
		return !locksFirst && !(refusesRepeat && q.Has(evidence.Grant, evidence.Write))
	})
}

// tryField runs a varied caller before the usual one, and adds a variant if the two may race. It reports whether it can tell.
func (w *tester) tryField(v *Variants, field httpfile.Field, inSeries runner.Case, refusesRepeat bool) bool {
	inSeries.Callers = runner.Callers{Variation: process.Variation{Field: field}, Advisory: true}
	r := w.Observe(inSeries, runner.MaxEvents)
	if !r.IsWhole() {
		return false
	}
	trace := r.Trace()
	usual, varied := caller{}.operations(trace), caller{client: 1}.operations(trace)
	if checks := trace.ChecksOf(usual, varied); len(checks) > 0 {
		losesGuard := refusesRepeat || !slices.Equal(v.keysBeforeChecks(usual), v.keysBeforeChecks(varied))
		if v.isStale || losesGuard {
			scene := w.With(inSeries.Callers)
			scene.Operations = []discover.Operation{v.operation}
			v.Found = append(v.Found, Variant{scene, discover.EqualCallersGap(field.Title(), checks[0]), !losesGuard})
		}
		return true
	}
	isRoute := field.IsInPath() && field.Second == "" && !slices.ContainsFunc(r.Requests, mentioning(httpfile.Field{Value: field.For(2)}))
	return isRoute || countChanges(varied) >= countChanges(usual) && trace.WorkOfCaller(varied).Errors == 0
}

// keysBeforeChecks returns what a caller locks or writes before its last check.
func (v *Variants) keysBeforeChecks(operations []*outcome.Operation) (keys []string) {
	guards := v.guards(false)
	for _, o := range operations {
		for _, q := range o.Requests {
			if slices.ContainsFunc(guards, func(g *evidence.Request) bool { return g.Signature() == q.Signature() }) {
				for _, e := range q.Effects {
					keys = append(keys, e.Key)
				}
			}
		}
	}
	return keys
}

func countChanges(operations []*outcome.Operation) (n int) {
	for _, o := range operations {
		for _, q := range o.Requests {
			n += len(q.Changes)
		}
	}
	return n
}

// mentioning returns a test for the requests that have the value of a field in their text, their keys or what they store.
func mentioning(f httpfile.Field) func(*evidence.Request) bool {
	return func(q *evidence.Request) bool {
		texts := append([]string{q.Text, q.Excerpt}, q.Keys...)
		for _, c := range q.Changes {
			if c.New != nil {
				texts = append(texts, *c.New)
			}
		}
		return slices.ContainsFunc(texts, func(text string) bool { return len(f.OffsetsIn(text)) > 0 })
	}
}
