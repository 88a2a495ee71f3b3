package judge

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
)

// effect is something that adds up if it is repeated: a POST, an inserted row or a pushed item.
type effect struct {
	Write
	// exact is its target and content, and kind the same without what varies by time, chance or sender.
	exact, kind string
}

// effectsOf returns the effects of a run, without the repeats that an idempotency key makes harmless.
func (r *Reference) effectsOf(log *evidence.Log) []effect {
	var effects []effect
	seen := map[string]bool{}
	for _, w := range r.writes(log) {
		if !w.Appends && !(w.IsExternal() && r.Once.MatchData(w.Key)) {
			continue
		}
		exact, kind := w.Value, r.masks.apply(w, valuePart)
		if n := len(effects) - 1; n >= 0 && effects[n].Request == w.Request && effects[n].Key == w.Key { // another column
			effects[n].exact, effects[n].kind = effects[n].exact+" "+exact, effects[n].kind+" "+columnKind(w, kind)
			continue
		}
		if id := w.Key + " " + w.IdempotencyKey; w.IdempotencyKey == "" || !seen[id] {
			seen[id] = true
			effects = append(effects, effect{w, w.Key + " " + exact, r.target(w) + " " + columnKind(w, kind)})
		}
	}
	for i := range effects {
		e := &effects[i]
		e.exact, e.kind = anonymous(e.exact, e.Request.Client), anonymous(e.kind, e.Request.Client)
	}
	return effects
}

// isRow reports whether the write is one column of an inserted row.
func (w Write) isRow() bool { return w.Appends && w.Field != "" && !w.IsExternal() }

// target returns where an effect goes. A new row goes to its table, since its key is often a serial number.
func (r *Reference) target(w Write) string {
	if w.isRow() {
		table, _, _ := strings.Cut(w.Key, "/")
		return table
	}
	return r.masks.apply(w, keyPart)
}

// columnKind hides the numbers in the key of a new row.
func columnKind(w Write, value string) string {
	if w.isRow() && strings.HasSuffix(w.Key, "/"+w.Value) {
		return evidence.Family(value)
	}
	return value
}

func (r *Reference) declaredOnce(w Write) bool {
	return (w.Appends || w.IsExternal()) && (r.Once.MatchData(w.Key) || r.Once.Match(r.target(w)))
}

// effectCounts is how often the samples have had one kind of effect.
type effectCounts struct {
	// alone and inSeries are the most in a run of one copy, and of two in series.
	alone, inSeries int
	// distinct is the most with different contents in a run of one copy.
	distinct int
}

func (r *Reference) learnEffects(s Samples) {
	r.effects = map[string]effectCounts{}
	for i, log := range slices.Concat(s.Solo, s.Serial) {
		total, distinct, seen := map[string]int{}, map[string]int{}, map[string]bool{}
		for _, e := range r.effectsOf(log) {
			if total[e.kind]++; !seen[e.exact] {
				seen[e.exact] = true
				distinct[e.kind]++
			}
		}
		for kind, n := range total {
			counts := r.effects[kind]
			if i < len(s.Solo) {
				counts.alone, counts.distinct = max(counts.alone, n), max(counts.distinct, distinct[kind])
			} else {
				counts.inSeries = max(counts.inSeries, n)
			}
			r.effects[kind] = counts
		}
	}
}

// Repeat is an effect that has happened before.
type Repeat struct {
	Write
	Earlier *evidence.Request
	// Declared means that the user has declared it to happen at most once. Otherwise a second copy
	// omits it if it runs after the first.
	Declared bool
}

// repeats returns the effects of a run that happen more often than they should.
func (r *Reference) repeats(log *evidence.Log) []Repeat {
	var repeats []Repeat
	byKind, byContent := map[string][]*evidence.Request{}, map[string]*evidence.Request{}
	for _, e := range r.effectsOf(log) {
		counts, earlier := r.effects[e.kind], byKind[e.kind]
		omittedInSeries := r.finite && counts.inSeries > 0 && counts.inSeries <= counts.alone
		switch declared := r.declaredOnce(e.Write); {
		case declared && r.Scheduled && counts.alone > counts.distinct: // It is due at every tick, so only its rate can be wrong.
		case declared && byContent[e.exact] != nil:
			repeats = append(repeats, Repeat{e.Write, byContent[e.exact], true})
		case declared && r.finite && counts.distinct > 0 && len(earlier) >= counts.distinct:
			repeats = append(repeats, Repeat{e.Write, earlier[0], true})
		case !declared && omittedInSeries && len(earlier) >= counts.alone:
			repeats = append(repeats, Repeat{e.Write, earlier[0], false})
		}
		byKind[e.kind], byContent[e.exact] = append(earlier, e.Request), e.Request
	}
	return repeats
}

// HasDeclaredEffect reports whether a run has an effect that [Scope.Once] matches.
func (r *Reference) HasDeclaredEffect(log *evidence.Log) bool {
	return slices.ContainsFunc(r.writes(log), r.declaredOnce)
}

// Rerun is a job that a second copy has done again within the period that its key stands for.
type Rerun struct {
	// Released is the first copy's claim, and Effect what the second has repeated.
	Released *evidence.Claim
	Effect   *evidence.Request
	Period   time.Duration
}

// reruns returns the periodic jobs that a run has done twice.
func (r *Reference) reruns(log *evidence.Log) []Rerun {
	if len(r.Periods) == 0 {
		return nil
	}
	var reruns []Rerun
	claims, effects := r.claims(log), r.effectsOf(log)
	under := func(c *evidence.Claim) []effect {
		return slices.DeleteFunc(slices.Clone(effects), func(e effect) bool {
			return e.Request.Client != c.Client() || !c.Request.Executed.Before(e.Request.Sent) || !c.LiveAt(e.Request.Sent)
		})
	}
	for i, first := range claims {
		// A shorter TTL shows that the key is not meant to last for its period.
		period := r.Periods[first.Request.Shape]
		if period == 0 || first.TTL < period/2 || !first.Surrendered() {
			continue
		}
		done := under(first)
		for _, second := range claims[i+1:] {
			if second.Key != first.Key || second.Client() == first.Client() {
				continue
			}
			for _, e := range under(second) {
				if slices.ContainsFunc(done, func(earlier effect) bool { return earlier.kind == e.kind }) {
					reruns = append(reruns, Rerun{first, e.Request, period})
				}
			}
		}
	}
	return reruns
}
