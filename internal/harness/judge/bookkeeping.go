package judge

import (
	"maps"
	"slices"

	"locksim/internal/harness/evidence"
)

// A client that is refused, or meets an error, often records that with the same helper as a holder records its success: an
// audit log, a metric, the status of its own order. A client that falls back on working without the lock also comes to
// a holder's lines by a new path. But that one does the whole work, or changes what the holder had to look at first.

// work holds the [Writer] of each protected write of a hold, and whether the holder had read its key.
type work map[string]bool

// LearnWork notes what the holds of a solo run write. It needs Protected.
func (b *Baseline) LearnWork(solo *evidence.Log) {
	b.works = nil
	for _, h := range solo.Holds {
		steps, read := work{}, map[string]bool{}
		for _, q := range solo.Requests {
			for _, e := range q.Effects {
				switch {
				case q.Hold != h:
				case e.Kind == evidence.Read && !q.Has(evidence.Write):
					read[e.Key] = true
				case e.Data && b.Protects(q):
					steps[Writer(q, e)] = steps[Writer(q, e)] || read[e.Key]
				}
			}
		}
		if !slices.ContainsFunc(b.works, func(known work) bool { return maps.Equal(known, steps) }) {
			b.works = append(b.works, steps)
		}
	}
}

// keepsBooks reports whether a write comes by a path that no holder takes, and is only a side issue of the work.
func (run *Run) keepsBooks(write *evidence.Request) bool {
	if _, usual := run.Protected[write.Signature()]; usual {
		return false
	}
	made := map[string]bool{}
	for _, q := range run.Requests {
		for _, e := range q.Effects {
			if q.Client == write.Client && q.Hold == nil && e.Kind == evidence.Write {
				made[Writer(q, e)] = true
			}
		}
	}
	isPart := false
	for _, e := range write.Effects {
		for _, steps := range run.works {
			checked, found := steps[Writer(write, e)]
			if e.Kind != evidence.Write || !found {
				continue
			}
			omits := slices.ContainsFunc(slices.Collect(maps.Keys(steps)), func(step string) bool { return !made[step] })
			if checked || e.Declared || !omits {
				return false
			}
			isPart = true
		}
	}
	return isPart
}
