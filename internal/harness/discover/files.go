package discover

import (
	"path"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/runner"
)

// Each copy has files of its own, so no run can show what two of them would do to one that they share.

// describeFiles reports the files in which the locked work of a solo run keeps data.
func (d *discovery) describeFiles(solo *runner.Run, works []runner.Work, withoutWork func() *runner.Run) {
	var seen []string
	for i, use := range solo.Files {
		discards := func(later evidence.FileUse) bool { return later.Path == use.Path && later.Access == guest.Discards }
		// Python compiles a module when it is first imported, which may be under the lock.
		if slices.Contains(seen, use.Path) || path.Ext(use.Path) == ".pyc" || !touchesWork(solo, works, use) ||
			slices.ContainsFunc(solo.Files[i:], discards) {
			continue
		}
		seen = append(seen, use.Path)
		// Only what follows the start of the work counts, since the program may prepare the file before it.
		begun := works[0].From.At
		if x := solo.ExchangeAt(use.Client, works[0].From); x != nil {
			begun = x.Sent.At
		}
		inBackground := func(other evidence.FileUse) bool {
			return other.Path == use.Path && other.At > begun && other.Access == use.Access
		}
		gap := runner.Gap{What: "the data in the file " + use.Path}
		switch {
		case matchesPath(d.Program.Ignored, use.Path):
			gap.Reason = "--ignore-data exempts it"
		case use.Access == guest.Replaces && slices.ContainsFunc(withoutWork().Files, inBackground):
			continue
		default:
			gap.Blocking, gap.Reason = true, "the locked work uses it, but each copy has its own files, so no lost update or stale write "+
				"could show; keep the data in Redis, PostgreSQL or MySQL for the test, or pass --ignore-data "+path.Base(use.Path)
		}
		d.report.AddGap(gap)
	}
}

// touchesWork reports whether an access is made under a lock, or writes what was read there or in the same request.
func touchesWork(solo *runner.Run, works []runner.Work, use evidence.FileUse) bool {
	return slices.ContainsFunc(works, func(k runner.Work) bool {
		x := solo.ExchangeAt(use.Client, use.Moment)
		readUnderLock := k.Held.Before(use.Moment) && k.Held.At <= use.ReadAt && (!k.To.Happened() || use.ReadAt < k.To.At)
		inRequest := x != nil && x == solo.ExchangeAt(k.Client, k.From)
		return k.Spans(use.Moment) && k.Held.Before(use.Moment) || use.Access == guest.Updates && (readUnderLock || inRequest)
	})
}

// matchesPath reports whether a pattern matches a path, or any end of it that begins with a name.
func matchesPath(patterns evidence.Patterns, file string) bool {
	for rest, more := file, true; more; _, rest, more = strings.Cut(rest, "/") {
		if patterns.Match(rest) || patterns.Match("./"+rest) {
			return true
		}
	}
	return false
}
