package report

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"

	"locksim/check"
	"locksim/internal/simulator/linearizability"
	"locksim/scenarios"
)

// object is a run as JSON. Its fields stand in the order in which they are written.
type object struct {
	Scenario   string         `json:"scenario"`
	Seed       uint64         `json:"seed"`
	Claims     []string       `json:"claims"`
	Parameters texts          `json:"parameters"`
	Verdicts   check.Verdicts `json:"verdicts"`
	Expected   *expectedJSON  `json:"expected"`
	AsExpected *bool          `json:"as_expected"`
	Missed     []string       `json:"missed"`
	Skipped    []string       `json:"skipped,omitempty"`
	// Case is left out where the scenario is no failure from the field.
	Case    *fieldCase   `json:"case,omitempty"`
	Events  int          `json:"events"`
	Virtual check.Millis `json:"virtual_ms"`
	Trace   string       `json:"trace_sha256"`
	// Linearizability is porcupine's result.
	Linearizability linearizability.Result `json:"linearizability"`
	// Version is the version of this format.
	Version int `json:"version"`
}

type fieldCase struct {
	Report string `json:"report"`
	Seen   string `json:"seen"`
	By     string `json:"cured_by"`
	Cure   string `json:"cure"`
	Means  string `json:"means"`
}

// JSON writes a run as one object on a line of its own, in one Write. Lists are
// never null. What is expected is in the words of the scenario's file, and null where
// nobody has said; as_expected is null also where a verdict is unknown.
func JSON(w io.Writer, r *Run) error {
	r.Result.Explain()
	checked, err := r.linearizability()
	if err != nil {
		return err
	}
	o := object{
		Scenario:   r.Scenario.Name,
		Seed:       r.Seed,
		Claims:     list(r.Scenario.Claims),
		Parameters: texts{},
		Verdicts:   r.Result.Verdicts,
		Missed:     list(r.Result.Missed),
		Skipped:    r.Result.Skipped,
		Events:     r.Result.Events,
		Virtual:    check.Millis(r.Result.Virtual),
		Trace:      r.Result.TraceSHA256(),

		Linearizability: checked,
		Version:         1,
	}
	for i := range r.Scenario.Params {
		q := &r.Scenario.Params[i]
		o.Parameters = append(o.Parameters, scenarios.Line{Of: q.Name, Want: r.Scenario.Value(q)})
	}
	former := r.Scenario.FormerSettings()
	for _, name := range slices.Sorted(maps.Keys(former)) {
		o.Parameters = append(o.Parameters, scenarios.Line{Of: name, Want: former[name]})
	}
	if e := r.Expected; e != nil && e.Share == nil {
		o.Expected = (*expectedJSON)(e)
		o.AsExpected = decided(r.Judgement())
	}
	if c := r.told(); c != nil {
		o.Case = &fieldCase{c.Report, c.Seen, c.By, c.Cure, c.Means}
	}
	return writeLine(w, o)
}

// ShareJSON writes what many runs showed together as one object on a line of its own,
// behind those of the runs. as_expected is null where they were too few.
func ShareJSON(w io.Writer, r *Run) error {
	type share struct {
		Of        string  `json:"of"`
		Hits      int     `json:"hits"`
		Runs      int     `json:"runs"`
		Share     float64 `json:"share"`
		Expected  float64 `json:"expected"`
		Tolerance float64 `json:"tolerance"`
		Because   string  `json:"because"`
	}
	s := r.share()
	return writeLine(w, struct {
		Scenario   string `json:"scenario"`
		Share      share  `json:"share"`
		AsExpected *bool  `json:"as_expected"`
	}{
		r.Scenario.Name,
		share{s.Of(), r.Hits, r.Runs, float64(r.Hits) / float64(max(r.Runs, 1)), s.Want, s.Tolerance(), r.Expected.Because},
		decided(r.Together()),
	})
}

// decided is whether a run was as expected; nil where nobody can say.
func decided(j Judgement) *bool {
	if j != AsExpected && j != NotAsExpected {
		return nil
	}
	yes := j == AsExpected
	return &yes
}

// texts marshal as an object of texts, in their own order.
type texts []scenarios.Line

// MarshalJSON implements json.Marshaler.
func (list texts) MarshalJSON() ([]byte, error) {
	if list == nil {
		return []byte("null"), nil
	}
	fields := make([]string, len(list))
	for i, l := range list {
		name, _ := json.Marshal(l.Of) // a string always marshals
		value, _ := json.Marshal(l.Want)
		fields[i] = string(name) + ":" + string(value)
	}
	return []byte("{" + strings.Join(fields, ",") + "}"), nil
}

// list is never null in JSON.
func list(l []string) []string {
	if l == nil {
		return []string{}
	}
	return l
}

// writeLine writes v as JSON on a line, and leaves <, > and & as they are.
func writeLine(w io.Writer, v any) error {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return err
	}
	_, err := w.Write(b.Bytes())
	return err
}
