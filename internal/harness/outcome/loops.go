package outcome

import (
	"cmp"
	"slices"

	"locksim/internal/harness/evidence"
)

// Copies that loop over jobs may share them in any way, which no serial run does. Their outcome may then rightly differ, but
// together they must not do more of the jobs than in series.

// followsThrough reports whether an operation has made all its other usual writes in proportion to those like a change. It has then
// done some of its jobs, and has given up on none. A write may find nothing to change, if the operation goes on as if it had.
func (s *Spec) followsThrough(c *change) bool {
	o := c.operation
	upToLastChange := o.Requests[:slices.Index(o.Requests, o.changes[len(o.changes)-1].request)+1]
	return slices.ContainsFunc(s.behaviourOf(o).workloads, func(usual workload) bool {
		// One call that is recorded afterwards is delivered at least once, so its receiver may drop the repeat.
		if s.resultOf(o) == usual.result && (!IsExternal(c.place) || s.isInLoop(c)) {
			return usual.isMatchedBy(o.Requests, c)
		}
		return usual.isMatchedBy(upToLastChange, c)
	})
}

// countSent counts the requests with each signature that have been answered without an error.
func countSent(requests []*evidence.Request) map[string]int {
	sent := map[string]int{}
	for _, q := range requests {
		if q.Received.Happened() && !q.Failed {
			sent[q.Signature()]++
		}
	}
	return sent
}

// isMatchedBy reports whether some requests have some share of the writes like a change, and at least that of each other kind.
func (w workload) isMatchedBy(requests []*evidence.Request, c *change) bool {
	sent, own := countSent(requests), c.request.Signature()
	for writer, times := range w.writes {
		if sent[writer]*w.writes[own] < sent[own]*times {
			return false
		}
	}
	return 0 < sent[own] && sent[own] <= w.writes[own]
}

// shortensLoop reports whether an operation makes some write of a loop less often than in a sample.
func (s *Spec) shortensLoop(o *Operation) bool {
	sent := countSent(o.Requests)
	for _, w := range s.behaviourOf(o).workloads {
		for writer, times := range w.writes {
			if times > 1 && sent[writer] < times {
				return true
			}
		}
	}
	return false
}

// workload is what an operation does in one sample.
type workload struct {
	// writes counts its requests with each signature that changes protected data, or commits that.
	writes map[string]int
	// rereads is the set of the signatures with which it reads what it has changed before.
	rereads map[string]bool
	result  string
}

func (s *Spec) workloadOf(o *Operation) workload {
	w, writers := workload{map[string]int{}, map[string]bool{}, s.resultOf(o)}, map[string]bool{}
	for _, c := range keep(o.changes, func(c *change) bool { return s.Protects(c.place) }) {
		writers[c.request.Signature()], writers[cmp.Or(c.request.CommittedBy, c.request).Signature()] = true, true
	}
	written := map[string]bool{}
	for _, q := range o.Requests {
		if !q.Failed && writers[q.Signature()] {
			w.writes[q.Signature()]++
		}
		if q.HasOn(func(key string) bool { return written[key] }, evidence.Read) {
			w.rereads[q.Signature()] = true
		}
		for _, e := range q.Effects {
			written[e.Key] = written[e.Key] || e.Kind == evidence.Write
		}
	}
	return w
}

// resultOf returns the kind of an operation's response, or how its process ends.
func (s *Spec) resultOf(o *Operation) string {
	if o.Exchange == nil {
		return endingOf(o.Process)
	}
	return s.kindOf(o)
}

// sectionsOf is [Operation.sections]. A process without a lock that makes each write once has no loop, whatever else it repeats.
func (s *Spec) sectionsOf(o *Operation) map[*evidence.Request]int {
	writers := map[string]*evidence.Request{}
	loops := func(x *change) bool {
		writers[x.request.Signature()] = cmp.Or(writers[x.request.Signature()], x.request)
		return s.isInLoop(x) || writers[x.request.Signature()] != x.request
	}
	if len(o.holds) > 0 || len(s.Jobs) > 0 || len(s.jobsOf(o)) > 1 || slices.ContainsFunc(o.changes, loops) {
		return o.sections()
	}
	return map[*evidence.Request]int{}
}

// excessInLoops returns the protected changes of each write that is made for every job, and more often than in any serial run.
func (c *comparison) excessInLoops() (excess [][]*change) {
	changes, seen := keep(c.ownChanges(), func(x *change) bool { return c.spec.Protects(x.place) }), map[string]bool{}
	for _, x := range changes {
		signature := x.request.Signature()
		if seen[signature] || !c.spec.isInLoop(x) {
			continue
		}
		seen[signature] = true
		isAlike := func(other *change) bool {
			return other.request.Signature() == signature && c.spec.Protects(other.place)
		}
		alike := keep(changes, isAlike)
		if !slices.ContainsFunc(c.references, func(r reference) bool { return len(keep(r.changes, isAlike)) >= len(alike) }) {
			excess = append(excess, alike)
		}
	}
	return excess
}

func (s *Spec) isInLoop(x *change) bool {
	return slices.ContainsFunc(s.behaviourOf(x.operation).workloads, func(w workload) bool { return w.writes[x.request.Signature()] > 1 })
}

// doublesJob reports whether some places differ by a job that is done too often, and not only begun.
func (c *comparison) doublesJob(places []string) bool {
	differs := func(x *change) bool { return slices.Contains(places, x.place) }
	return slices.ContainsFunc(c.excessInLoops(), func(alike []*change) bool {
		firsts := slices.CompactFunc(slices.Clone(alike), func(a, b *change) bool { return a.operation == b.operation })
		return slices.ContainsFunc(alike, differs) && len(keep(firsts, c.spec.followsThrough)) == len(firsts)
	})
}

// isRunningTotal reports whether each round of a loop reads and replaces the value of an update.
func (t *Trace) isRunningTotal(u LostUpdate) bool {
	o := t.owners[u.Request]
	return o != nil && u.Read != nil && !u.Deletes && slices.ContainsFunc(t.spec.behaviourOf(o).workloads, func(w workload) bool {
		return w.writes[u.Request.Signature()] > 1 && w.rereads[u.Read.Signature()]
	})
}

// losesRunningTotal reports whether some places differ by a lost update of such a value.
func (c *comparison) losesRunningTotal(places []string) bool {
	return slices.ContainsFunc(c.LostUpdates(), func(u LostUpdate) bool {
		return u.Running && u.Protected && slices.Contains(places, c.spec.PlaceOf(u.Request, u.Key))
	})
}

// sharesJobs reports whether several copies of one operation have each done a part of its loop, and none answers as
// if it had done all or nothing. That accounts for a difference in some places, unless they race there too.
func (c *comparison) sharesJobs(places []string) bool {
	s := c.spec
	active := keep(c.Operations, func(o *Operation) bool { return s.hasEffect(o) && !isLogin(o) })
	if slices.ContainsFunc(active, func(o *Operation) bool { return o.Name() != active[0].Name() || len(c.Fallbacks(o)) > 0 }) {
		return false
	}
	workers := keep(active, func(o *Operation) bool { return slices.ContainsFunc(o.changes, s.isInLoop) })
	// If the claim is all of the work, each copy sends every write.
	isUnusual := func(o *Operation) bool { return !s.behaviourOf(o).paths[s.pathOf(o)] }
	isDivided := slices.ContainsFunc(workers, s.shortensLoop) || len(keep(workers, isUnusual)) == len(workers)
	misleads := func(o *Operation) bool {
		return !c.disturbed(o) && (o.Failed() || s.claimsRefusal(o) || isUnusual(o) && s.claimsSuccess(o) && !s.answersAlikeWhenIdle(o))
	}
	return len(workers) > 1 && isDivided && !slices.ContainsFunc(workers, misleads) &&
		len(c.excessInLoops()) == 0 && len(c.writesOnOldReads(places)) == 0
}

// appendsOnOldRead reports whether a round adds a record to one of some places after an outdated look at those of the rounds
// before. That is how two jobs get the same number.
func (t *Trace) appendsOnOldRead(places []string) bool {
	return slices.ContainsFunc(t.writesOnOldReads(places), func(e edge) bool {
		rereads := func(w workload) bool { return w.rereads[e.from.Request.Signature()] }
		return e.to.commutes && slices.ContainsFunc(t.spec.behaviourOf(e.to.Operation).workloads, rereads)
	})
}

// writesOnOldReads returns each read of some places that a rival's change outdates, with its operation's next step there if that
// is a write without a condition.
func (t *Trace) writesOnOldReads(places []string) (all []edge) {
	for _, place := range places {
		all = append(all, t.writesOnOldReadsOf(place)...)
	}
	return all
}

func (t *Trace) writesOnOldReadsOf(place string) (all []edge) {
	accesses := keep(t.accesses(), func(a Access) bool { return a.Operation != nil && slices.Contains(t.spec.placesOf(a), place) })
	slices.SortStableFunc(accesses, func(a, b Access) int { return a.Request.Sent.Seq - b.Request.Sent.Seq })
	reads := map[*Operation][]Access{}
	for _, a := range accesses {
		earlier := reads[a.Operation]
		if !a.Writes {
			reads[a.Operation] = append(keep(earlier, func(read Access) bool { return read.Request == a.Request }), a)
			continue
		}
		delete(reads, a.Operation)
		isChecked := func(e evidence.Effect) bool {
			return e.Kind == evidence.Write && (e.Conditional || e.Relative && !e.Appends)
		}
		isOld := func(read Access) bool {
			return t.spec.isCheck(read) && slices.ContainsFunc(accesses, func(x Access) bool {
				return x.Operation != a.Operation && read.precedes(x) && x.to.Before(a.to)
			})
		}
		if i := slices.IndexFunc(earlier, isOld); i >= 0 && !slices.ContainsFunc(a.Request.Effects, isChecked) {
			all = append(all, edge{earlier[i], a})
		}
	}
	return all
}

// answersAlikeWhenIdle reports whether an operation answers as in a sample that has an effect, such as a log entry, but no loop.
func (s *Spec) answersAlikeWhenIdle(o *Operation) bool {
	return slices.ContainsFunc(s.behaviourOf(o).workloads, func(w workload) bool {
		return w.result == s.resultOf(o) && !slices.ContainsFunc(o.changes, func(x *change) bool {
			return s.isInLoop(x) && w.writes[x.request.Signature()] > 0
		})
	})
}

// skipsRounds reports whether a process works under its lock, but in fewer holds than in each serial run.
func (c *comparison) skipsRounds(o *Operation) bool {
	rounds := func(o *Operation) int {
		return len(keep(o.holds, func(h *evidence.Hold) bool {
			return slices.ContainsFunc(o.changes, func(x *change) bool { return x.request.Hold == h })
		}))
	}
	return o.Exchange == nil && rounds(o) > 0 && !slices.ContainsFunc(c.references, func(r reference) bool {
		return r.counterparts[o] != nil && rounds(r.counterparts[o]) <= rounds(o)
	})
}
