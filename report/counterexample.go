package report

import (
	"io"

	"locksim/check"
	"locksim/internal/simulator/linearizability"
	"locksim/scenarios"
	"locksim/search"
	"locksim/trial"
)

// Counterexample is a run that a search found, replayed and confirmed by porcupine.
type Counterexample struct {
	// Title names the fault or the violation.
	Title string
	// Scenario is the text of a scenario file that reproduces the run.
	Scenario string
	// Result holds the history and the verdicts.
	Result trial.Result

	linearizability linearizability.Result
}

// Replay runs spec and confirms its promise verdict with porcupine.
func Replay(title string, spec trial.Spec) (*Counterexample, error) {
	text, err := scenarios.Write(spec)
	if err != nil {
		return nil, err
	}
	result, err := trial.Run(spec)
	if err != nil {
		return nil, err
	}
	result.Explain()
	checked, err := linearizability.Check(result.History, result.Promise.Status)
	if err != nil {
		return nil, err
	}
	return &Counterexample{Title: title, Scenario: text, Result: result, linearizability: checked}, nil
}

type counterexampleJSON struct {
	Description     string                 `json:"description"`
	Scenario        string                 `json:"scenario"`
	Verdicts        check.Verdicts         `json:"verdicts"`
	Linearizability linearizability.Result `json:"linearizability"`
}

func (c *Counterexample) toJSON() counterexampleJSON {
	return counterexampleJSON{plain(c.Title), c.Scenario, c.Result.Verdicts, c.linearizability}
}

// CounterexampleJSON writes c and the command that replays it as one JSON object.
func CounterexampleJSON(w io.Writer, c *Counterexample, replay string) error {
	return writeLine(w, struct {
		Version int `json:"version"`
		counterexampleJSON
		Replay string `json:"replay"`
	}{jsonVersion, c.toJSON(), replay})
}

// FoundJSON writes the search of a scenario file as one JSON object. examples[i] is the
// counterexample of r.Finds[i].
func FoundJSON(w io.Writer, file, profile string, r *search.Report, examples []*Counterexample) error {
	type finding struct {
		Verdict string      `json:"verdict"`
		Kind    string      `json:"kind"`
		Blame   check.Blame `json:"blame"`
		counterexampleJSON
	}
	findings := make([]finding, len(r.Finds))
	for i, f := range r.Finds {
		findings[i] = finding{f.Verdict, f.Kind, f.Blame, examples[i].toJSON()}
	}
	return writeLine(w, struct {
		Version  int             `json:"version"`
		Complete bool            `json:"complete"`
		File     string          `json:"file"`
		Profile  string          `json:"profile"`
		Together int             `json:"together"`
		Runs     int             `json:"runs"`
		Findings []finding       `json:"findings"`
		Coverage search.Coverage `json:"coverage"`
	}{jsonVersion, r.Exhaustive(), file, profile, r.Complete, r.Runs, findings, r.Coverage})
}
