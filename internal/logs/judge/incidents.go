package judge

import (
	"cmp"
	"slices"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
)

// Incident is a group of violations on one lock that overlap in time or follow from one expired lease.
type Incident struct {
	Lock     string
	From, To time.Duration
	// Kinds lists the kinds of breach and harm, "overlap", "deadlocked" and "stalled", in order of time.
	Kinds []string
	// Processes lists the processes involved, sorted by name.
	Processes []string
	// Charges points to the cause of each violation in the verdicts.
	Charges []*check.Charge
	Origin  Origin
}

// Origin locates the causes of an incident in its log, for [Excerpt] and [SilentHolder].
type Origin struct {
	// grants are the indexes of the first maxGrants acquires that the causes refer to.
	grants []int32
	// at is the time of the earliest event that the causes refer to.
	at time.Duration
}

// maxGrants is the number of grants that an excerpt shows however old they are.
const maxGrants = 10

// Incidents groups all violations in v, the verdicts on h, in order of time.
func Incidents(h history.Source, v *check.Verdicts) []Incident {
	all := violations(h, v)
	if len(all) == 0 {
		return nil
	}
	slices.SortStableFunc(all, func(a, b violation) int { return cmp.Compare(a.from, b.from) })
	g := grouper{indexAcquires(h)}
	incidents := make([]Incident, g.assign(all))
	for i := range all {
		g.add(&incidents[all[i].incident], &all[i])
	}
	for i := range incidents {
		slices.Sort(incidents[i].Processes)
		incidents[i].Processes = slices.Compact(incidents[i].Processes)
	}
	return incidents
}

// violation is a breach, an overlap, a harm or a stall.
type violation struct {
	kind, lock string
	from, to   time.Duration
	charge     *check.Charge
	processes  []string
	// incident is the index of the incident that it belongs to.
	incident int
}

func violations(h history.Source, v *check.Verdicts) []violation {
	list := make([]violation, 0, len(v.Promise.Breaches)+len(v.Belief.Windows)+len(v.Damage.Events)+1)
	for i := range v.Promise.Breaches {
		b := &v.Promise.Breaches[i]
		list = append(list, violation{kind: b.Kind, lock: b.Lock, from: b.At, to: b.At, charge: &b.Charge})
	}
	for i := range v.Belief.Windows {
		w := &v.Belief.Windows[i]
		list = append(list, violation{kind: "overlap", lock: w.Lock, from: w.From, to: w.To, charge: &w.Charge, processes: w.Holders})
	}
	for i := range v.Damage.Events {
		harm := &v.Damage.Events[i]
		list = append(list, violation{kind: harm.Kind, from: harm.At, to: harm.At, charge: &harm.Charge, processes: []string{harm.Client}})
	}
	switch end, _ := h.Ending(); v.Progress.Status {
	case check.Stalled:
		list = append(list, violation{kind: string(check.Stalled), from: end, to: end, charge: &v.Progress.Charge})
	case check.Deadlocked:
		list = append(list, deadlock(h, &v.Progress.Charge))
		for i := range v.Progress.OtherDeadlocks {
			list = append(list, deadlock(h, &v.Progress.OtherDeadlocks[i]))
		}
	}
	return list
}

// deadlock dates a wait cycle by the last request in it.
func deadlock(h history.Source, cycle *check.Charge) violation {
	v := violation{kind: string(check.Deadlocked), charge: cycle}
	v.to, _ = h.Ending()
	for _, wait := range cycle.Facts {
		v.from = max(v.from, h.Time(int(wait.Event)))
	}
	return v
}

// grouper makes incidents of violations.
type grouper struct{ acquireIndex }

// acquireOf returns the Call of the grant that a fact is about, if there is one.
func (g *grouper) acquireOf(fact check.Fact) (history.Event, bool) {
	if fact.Event == none {
		return history.Event{}, false
	}
	return g.call(g.h.Event(int(fact.Event)).Grant)
}

// expiredGrant returns the number of the grant whose holder went on after its lease, or 0.
func (g *grouper) expiredGrant(v *violation) int32 {
	if i := slices.IndexFunc(v.charge.Facts, func(f check.Fact) bool { return f.Is == check.Expires && f.Event != none }); i >= 0 {
		return g.h.Event(int(v.charge.Facts[i].Event)).Grant
	}
	return 0
}

// assign sets the lock and incident of violations that are sorted by time, and counts the incidents.
func (g *grouper) assign(all []violation) int {
	var ends []time.Duration
	latest, ofExpired := map[string]int{}, map[int32]int{}
	for i := range all {
		v := &all[i]
		for k := 0; v.lock == "" && k < len(v.charge.Facts); k++ {
			call, _ := g.acquireOf(v.charge.Facts[k])
			v.lock = call.Lock
		}
		incident, ok := latest[v.lock]
		expired := g.expiredGrant(v)
		if earlier, continues := ofExpired[expired]; continues {
			incident = earlier
		} else if !ok || v.from > ends[incident] {
			incident, ends = len(ends), append(ends, v.to)
		}
		if latest[v.lock] = incident; expired != 0 {
			ofExpired[expired] = incident
		}
		v.incident, ends[incident] = incident, max(ends[incident], v.to)
	}
	return len(ends)
}

func (g *grouper) add(in *Incident, v *violation) {
	if in.Charges == nil {
		in.Lock, in.From, in.To, in.Origin.at = v.lock, v.from, v.to, v.from
	}
	in.To, in.Charges = max(in.To, v.to), append(in.Charges, v.charge)
	if !slices.Contains(in.Kinds, v.kind) {
		in.Kinds = append(in.Kinds, v.kind)
	}
	for _, process := range v.processes {
		in.addProcess(process)
	}
	for _, fact := range v.charge.Facts {
		if fact.Event != none {
			in.Origin.at = min(in.Origin.at, g.h.Time(int(fact.Event)))
		}
		if call, ok := g.acquireOf(fact); ok {
			in.addProcess(call.Who)
			in.addGrant(call.Grant)
		}
		if fact.Is == check.WaitsFor {
			in.addGrant(g.h.Event(int(fact.Other)).Grant)
		}
	}
}

func (in *Incident) addGrant(number int32) {
	if len(in.Origin.grants) < maxGrants {
		in.Origin.grants = append(in.Origin.grants, number-1)
	}
}

// addProcess skips a name that was added recently. The remaining duplicates are removed at the end.
func (in *Incident) addProcess(name string) {
	const recent = 8
	if !slices.Contains(in.Processes[max(0, len(in.Processes)-recent):], name) {
		in.Processes = append(in.Processes, name)
	}
}

// SilentHolder returns a process that is blamed for one of the incidents under r although it logs
// nothing under its grant once the lease has expired. It returns "" if there is none.
func SilentHolder(l *oplog.Log, r interpret.Reading, incidents []Incident) string {
	if r.Expire || len(incidents) == 0 {
		return ""
	}
	holds := interpret.NewHolds(l, r)
	expiries := holds.SilentExpiries()
	for _, in := range incidents {
		for _, grant := range in.Origin.grants {
			if expiries[grant] > 0 && expiries[grant] <= int64(in.From) {
				return l.Names[l.Operations[grant].Process]
			}
		}
	}
	return ""
}
