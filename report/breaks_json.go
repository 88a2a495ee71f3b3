package report

import (
	"cmp"
	"fmt"
	"io"

	"locksim/check"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/search"
)

// jsonVersion is raised if a field of the JSON of simrun break changes its meaning.
const jsonVersion = 1

// lockJSON is the measured behaviour of one lock under every fault that applies to it.
type lockJSON struct {
	Lock string `json:"lock"`
	// TTL is 0 for a lock that never expires.
	TTL    check.Millis `json:"ttl_ms"`
	Runs   int          `json:"runs"`
	Faults []faultJSON  `json:"faults"`
	// NotModelled names the faults that can happen to the lock but are not simulated.
	NotModelled []string        `json:"not_modelled"`
	Coverage    search.Coverage `json:"coverage"`
}

type faultJSON struct {
	Fault       string        `json:"fault"`
	TwoHolders  violationJSON `json:"two_holders"`
	Data        violationJSON `json:"data_overwritten"`
	Unavailable bool          `json:"unavailable"`
	// NotTested is the reason why the absence of a violation proves nothing.
	NotTested string `json:"not_tested,omitempty"`
	// Partitioned is set if the fault does harm only while the holder is partitioned.
	Partitioned bool `json:"while_partitioned,omitempty"`
}

// violationJSON says whether a fault causes a violation, and under which condition.
type violationJSON struct {
	Found bool `json:"found"`
	// Threshold is the smallest duration or clock jump that causes it.
	Threshold check.Millis `json:"threshold_ms,omitempty"`
	// Drift is the smallest clock drift that causes it.
	Drift float64 `json:"threshold_percent,omitempty"`
	// Within is how soon after the acquire an instantaneous fault must occur.
	Within check.Millis `json:"within_ms,omitempty"`
}

// rowJSON is a numbered row of the text table.
type rowJSON struct {
	Number      int      `json:"number"`
	Description string   `json:"description"`
	Faults      []string `json:"faults"`
	Inherent    bool     `json:"inherent"`
	TwoHolders  string   `json:"two_holders"`
	Data        string   `json:"data"`
	Replay      string   `json:"replay"`
}

func newLockJSON(name string, t *search.Table) lockJSON {
	lock := lockJSON{Lock: name, TTL: check.Millis(t.Term), Runs: t.Runs, Faults: []faultJSON{}}
	lock.NotModelled, lock.Coverage = t.NotModelled(), t.Coverage
	for i := range t.Answers {
		a := &t.Answers[i]
		lock.Faults = append(lock.Faults, faultJSON{
			Fault: a.Name, TwoHolders: newViolationJSON(t, a, &a.Two), Data: newViolationJSON(t, a, &a.Data), Unavailable: a.Starves,
			NotTested: cmp.Or(a.NotTested, partlyTested(a)), Partitioned: a.Partitioned,
		})
	}
	return lock
}

func newViolationJSON(t *search.Table, a *search.Answer, l *search.Limit) violationJSON {
	v := violationJSON{Found: l.Yes}
	switch {
	case !l.Yes:
	case a.Name == experiment.Drift.Break.ID:
		v.Drift = float64(l.Size) / fault.Percent
	case a.Sized:
		v.Threshold = check.Millis(l.Size)
	default:
		v.Within = check.Millis(t.Until(l))
	}
	return v
}

// BreaksJSON writes the content of [Breaks] as one JSON object. command is the command line
// that produced the table.
func BreaksJSON(w io.Writer, a Asked, taken, command string) error {
	table, merged := faultTable(a.Table, a.About, taken), newBreaks(a.Table, a.About).rows
	rows := make([]rowJSON, len(table.Faults))
	for i, f := range table.Faults {
		rows[i] = rowJSON{
			Number: f.Number, Description: plain(f.Text), Faults: merged[i].dangers, Inherent: f.Inherent,
			TwoHolders: f.TwoHolders, Data: f.Data, Replay: fmt.Sprintf("%s --show %d", command, f.Number),
		}
	}
	var notes []string
	for _, note := range append(table.Notes, table.Footer...) {
		notes = append(notes, plain(note))
	}
	return writeLine(w, struct {
		Version    int    `json:"version"`
		Complete   bool   `json:"complete"`
		Conclusion string `json:"conclusion"`
		lockJSON
		Rows        []rowJSON               `json:"rows"`
		Mitigations []experiment.Mitigation `json:"mitigations"`
		Notes       []string                `json:"notes"`
	}{
		jsonVersion, !a.Stopped, plain(table.Conclusion), newLockJSON(a.Name, a.Table),
		rows, append([]experiment.Mitigation{}, table.Mitigations...), notes,
	})
}

// LocksJSON writes the comparison of [Locks] as one JSON object. It is marked incomplete if
// there are fewer tables than names.
func LocksJSON(w io.Writer, names []string, tables []*search.Table) error {
	locks := make([]lockJSON, len(tables))
	for i, t := range tables {
		locks[i] = newLockJSON(names[i], t)
	}
	return writeLine(w, struct {
		Version  int        `json:"version"`
		Complete bool       `json:"complete"`
		Locks    []lockJSON `json:"locks"`
	}{jsonVersion, len(tables) == len(names), locks})
}
