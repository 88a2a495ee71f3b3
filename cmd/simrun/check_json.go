package main

import (
	stdjson "encoding/json"
	"fmt"
	"time"

	"locksim/check"
	"locksim/internal/linearizability"
	"locksim/tell"
)

// checkJSON is the output of simrun check --format json. docs/HISTORIES.md describes its fields.
type checkJSON struct {
	Version  int            `json:"version"`
	Result   string         `json:"result"`
	Summary  string         `json:"summary"`
	Input    checkInputJSON `json:"input"`
	Assuming []string       `json:"assuming,omitempty"`
	check.Verdicts
	Linearizability linearizability.Result `json:"linearizability"`
	Incidents       []incidentJSON         `json:"incidents"`
	Notes           []string               `json:"notes"`
}

type checkInputJSON struct {
	Files         []string  `json:"files"`
	ReadAs        []string  `json:"read_as"`
	Records       int       `json:"records"`
	Skipped       int       `json:"skipped"`
	Processes     int       `json:"processes,omitempty"`
	Start         time.Time `json:"start,omitzero"`
	IgnoredFields []string  `json:"ignored_fields,omitempty"`
}

type incidentJSON struct {
	Number    int          `json:"number"`
	Lock      string       `json:"lock"`
	From      check.Millis `json:"from_ms"`
	To        check.Millis `json:"to_ms"`
	Kinds     []string     `json:"kinds"`
	Processes []string     `json:"processes"`
	Causes    []string     `json:"causes"`
	Replay    string       `json:"replay"`
}

func (c *checkCommand) writeJSON(r *checkResult) error {
	linearizable, err := linearizability.Check(r.history, r.verdicts.Promise.Status)
	if err != nil {
		return err
	}
	causeOf := tell.Causes(r.history)
	for _, c := range r.verdicts.Charges() {
		c.Cause = causeOf(c)
	}
	out := checkJSON{
		Version: 1, Result: r.outcome.String(), Summary: r.conclusion(), Assuming: r.assumptions,
		Input:    checkInputJSON{Files: c.files, ReadAs: []string{"trace"}, Records: r.history.Len()},
		Verdicts: r.verdicts, Linearizability: linearizable, Incidents: []incidentJSON{}, Notes: append([]string{}, r.notes...),
	}
	if log := r.log; log != nil {
		out.Input = checkInputJSON{
			Files: c.files, ReadAs: log.ReadAs, Records: log.Lines, Skipped: log.Skipped,
			Processes: log.Processes(), Start: log.Start, IgnoredFields: log.Unused,
		}
	}
	for i, in := range r.incidents {
		out.Incidents = append(out.Incidents, incidentJSON{
			Number: i + 1, Lock: in.Lock, From: check.Millis(in.From), To: check.Millis(in.To), Kinds: in.Kinds,
			Processes: in.Processes, Causes: incidentCauses(&in, causeOf), Replay: fmt.Sprintf("%s --incident %d", c.replay, i+1),
		})
	}
	encoder := stdjson.NewEncoder(c.out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(out)
}
