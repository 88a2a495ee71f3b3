package main

import (
	"fmt"
	"io"
	"time"

	"locksim/check"
	"locksim/internal/base/jsonstream"
	"locksim/internal/simulator/linearizability"
	"locksim/logbook"
	"locksim/tell"
)

// checkJSON is the output of simrun check --format json. docs/reference/log-format.md describes its fields.
type checkJSON struct {
	Version  int            `json:"version"`
	Result   string         `json:"result"`
	Summary  string         `json:"summary"`
	Input    checkInputJSON `json:"input"`
	Assuming []string       `json:"assuming,omitempty"`
	check.Verdicts
	Linearizability linearizability.Result `json:"linearizability"`
	Incidents       []incidentJSON         `json:"incidents"`
	Anomalies       []logbook.Anomaly      `json:"anomalies"`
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

// writeJSON explains and encodes one violation at a time, because their text can outgrow the log.
func (c *checkCommand) writeJSON(w io.Writer, r *checkResult) error {
	out := checkJSON{
		Version: 1, Result: string(r.Outcome), Summary: r.Summary, Assuming: r.Assuming,
		Input:    checkInputJSON{Files: c.files, ReadAs: []string{"trace"}, Records: r.Events.Len()},
		Verdicts: *r.Verdicts, Linearizability: linearizability.ResultOf(r.Porcupine), Incidents: []incidentJSON{},
		Anomalies: append([]logbook.Anomaly{}, r.Anomalies...), Notes: append([]string{}, r.Notes...),
	}
	if log := r.log; log != nil {
		out.Input = checkInputJSON{
			Files: c.files, ReadAs: log.ReadAs, Records: log.Lines, Skipped: log.Skipped,
			Processes: log.Processes(), Start: log.Start, IgnoredFields: log.Unused,
		}
	}
	out.Promise.Breaches, out.Belief.Windows, out.Damage.Events = []check.Breach{}, []check.Window{}, []check.Harm{}
	causeOf := tell.Causes(r.Events)
	for _, charge := range out.Charges() {
		charge.Cause = causeOf(charge)
	}
	return jsonstream.Write(w, out,
		jsonstream.ListOf("breaches", r.Verdicts.Promise.Breaches, func(_ int, b check.Breach) any {
			b.Cause = causeOf(&b.Charge)
			return b
		}),
		jsonstream.ListOf("windows", r.Verdicts.Belief.Windows, func(_ int, w check.Window) any {
			w.Cause = causeOf(&w.Charge)
			return w
		}),
		jsonstream.ListOf("events", r.Verdicts.Damage.Events, func(_ int, h check.Harm) any {
			h.Cause = causeOf(&h.Charge)
			return h
		}),
		jsonstream.ListOf("incidents", r.Incidents, func(i int, in logbook.Incident) any {
			return incidentJSON{
				Number: i + 1, Lock: in.Lock, From: check.Millis(in.From), To: check.Millis(in.To), Kinds: in.Kinds,
				Processes: in.Processes, Causes: incidentCauses(&in, causeOf), Replay: fmt.Sprintf("%s --incident %d", c.replay, i+1),
			}
		}),
	)
}
