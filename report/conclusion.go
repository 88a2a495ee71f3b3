package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/search"
)

// notes returns the paragraphs below the fault table.
func (b *breaks) notes() []string {
	var notes []string
	if harmless := b.quiet(func(a *search.Answer) bool { return !a.Starves && a.NotTested == "" }); len(harmless) > 0 {
		notes = append(notes, "Not affected by: "+strings.Join(harmless, ", ")+".")
	}
	if stuck := b.quiet(func(a *search.Answer) bool { return a.Starves }); len(stuck) > 0 {
		notes = append(notes, "The lock is unavailable for minutes after: "+strings.Join(stuck, ", ")+".")
	}
	notes = append(notes, b.gaps()...)
	if b.t.Stopped {
		return notes
	}
	if b.t.Program != nil && b.t.Term > 0 && b.t.Work < b.t.Term {
		notes = append(notes, "Your program worked "+lasting(b.t.Work)+" under a TTL of "+about(b.t.Term)+
			". If it can run longer in production, test that too, or a partition may look harmless.")
	}
	notes = append(notes, b.times()...)
	if deaf := b.deaf(); deaf != "" {
		notes = append(notes, deaf)
	}
	return notes
}

// quiet names the faults that caused no violation and satisfy keep.
func (b *breaks) quiet(keep func(*search.Answer) bool) []string {
	var list []string
	for _, class := range experiment.BreakRows() {
		if a := b.of(class); a.Name != "" && !a.Harmful() && keep(&a) {
			list = append(list, class.Break.Name)
		}
	}
	for _, jump := range []string{"server clock jump", "holder clock jump"} {
		if i := slices.Index(list, jump+" ahead"); i >= 0 && slices.Index(list, jump+" back") == i+1 {
			list = slices.Replace(list, i, i+2, jump)
		}
	}
	return list
}

// times describes the delays that affect availability, a sentence each.
func (b *breaks) times() []string {
	wait := b.of(experiment.Kill).Wait
	text := "A crashed holder blocks other clients " + lasting(wait)
	switch {
	case wait != search.Long && b.t.Silent > 2*wait+10*time.Second: // A dead machine closes no connections.
		text += ", or " + lasting(b.t.Silent) + " if its whole machine dies"
	case wait != search.Long && b.t.Blocked > wait+30*time.Second:
		text += ", longer if a clock jumps back"
	}
	var list []string
	if b.of(experiment.Kill).NotTested == "" {
		list = append(list, text+".")
	}
	if b.t.Learns > 0 {
		list = append(list, "A client may take "+about(b.t.Learns)+" to notice a lost lock, longer while partitioned.")
	}
	if s := b.of(experiment.Partition).Stop; s.Yes {
		if s.Size < time.Second {
			list = append(list, "Even a brief partition can abort the holder's work.")
		} else if c := b.of(experiment.Partition).Coverage; len(c.Untested) == 0 || c.Inconclusive() == "" {
			list = append(list, "The holder rides out a partition of up to "+limit(s.Size)+"; a longer one can abort its work.")
		}
	}
	return list
}

// deaf names the rows in which a program ignores the loss of its lock.
func (b *breaks) deaf() string {
	var rows []string
	for i := range b.rows {
		if b.rows[i].Deaf {
			rows = append(rows, fmt.Sprint(i+1))
		}
	}
	if len(rows) == 0 {
		return ""
	}
	return "Your program keeps writing after it is told that its lock is lost (" + faultNumbers(rows) + ")."
}

// faultNumbers refers to rows of the table, as in "faults 1, 3".
func faultNumbers(rows []string) string {
	if len(rows) == 1 {
		return "fault\u00a0" + rows[0]
	}
	return "faults\u00a0" + strings.Join(rows, ", ")
}

// lasting is "for 30 s", or "forever".
func lasting(d time.Duration) string {
	if d == search.Long {
		return "forever"
	}
	return "for " + about(d)
}

// avoidsDuplicateWork reports whether two holders need more than a race or a sub-second fault.
func (b *breaks) avoidsDuplicateWork() bool {
	return !slices.ContainsFunc(b.rows, func(r breakRow) bool {
		class := experiment.ByBreakID(r.Name)
		return r.Two.Yes && (class == experiment.Contention || r.Sized && class != experiment.Drift && r.Two.Size < time.Second)
	})
}

// conclusion says in a sentence or two what the table means.
func (b *breaks) conclusion() string {
	undecided := func(r breakRow) bool { return partlyTested(&r.Answer) != "" && !(r.Two.Yes && r.Data.Yes) }
	switch {
	case b.t.Stopped:
		return "Inconclusive: the search was interrupted before every fault was tested."
	case b.avoidsDuplicateWork() && (len(b.untested()) > 0 || slices.ContainsFunc(b.rows, undecided)):
		return "Inconclusive: some faults could not be tested. " + b.dataConclusion()
	case b.avoidsDuplicateWork():
		return "Fine for avoiding duplicate work. " + b.dataConclusion()
	}
	return "Unreliable even for avoiding duplicate work. " + b.dataConclusion()
}

// dataConclusion says whether the lock protects data, and what would.
func (b *breaks) dataConclusion() string {
	if store := b.t.Store.Called; !b.t.Writes {
		return "Data safety is unknown: the program writes neither to http://" + store + "/ nor to a Redis at " + store + ":6379."
	}
	var damaging []string
	onlyInherent := true
	for i, r := range b.rows {
		if r.Data.Yes {
			damaging = append(damaging, fmt.Sprint(i+1))
			onlyInherent = onlyInherent && r.common
		}
	}
	if len(damaging) == 0 {
		if slices.ContainsFunc(b.rows, func(r breakRow) bool { return partlyTested(&r.Answer) != "" }) {
			return "Data safety is unknown: some harmful faults were only partly tested."
		}
		return "No tested fault corrupts data."
	}
	text := "Not safe for data: see " + faultNumbers(damaging) + "."
	if i := slices.IndexFunc(b.t.Cures, func(c search.Cure) bool { return c.Data && len(c.Leaves) == 0 }); i >= 0 {
		text = "Not safe for data without conditional writes."
		if b.t.Cures[i].Fences {
			text = "Not safe for data without fencing tokens."
		}
	}
	if onlyInherent {
		text += " Only the faults that defeat every lease corrupt data."
	}
	return text
}

// mitigation returns the effect of c on each row.
func (b *breaks) mitigation(c *search.Cure) experiment.Mitigation {
	// The command line takes no separate value after a boolean flag.
	flags := strings.NewReplacer(" true", "", " false", "=false").Replace(c.Flags)
	m := experiment.Mitigation{Name: c.Means, Flags: flags}
	for _, r := range b.rows {
		harm := experiment.Harm{TwoHolders: r.Two.Yes, Damaged: r.Data.Yes}
		effect := experiment.EffectOf(harm, experiment.Harm{TwoHolders: harm.TwoHolders && c.Data})
		switch {
		case slices.ContainsFunc(r.dangers, func(d string) bool { return c.NotTested[d] != "" }):
			effect = experiment.NotTested
		case slices.ContainsFunc(r.dangers, func(d string) bool { return !slices.Contains(c.Saves, d) }):
			effect = experiment.NoHelp
		}
		m.Effects = append(m.Effects, effect)
	}
	return m
}
