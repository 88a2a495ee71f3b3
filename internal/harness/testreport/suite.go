package testreport

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"locksim/internal/base/escape"
	"locksim/tell"
)

// Member is one of the named tests of a project.
type Member struct {
	Name string `json:"name"`
	// Dir is its working directory, to which the paths in its result are relative.
	Dir string `json:"dir"`
	// Error says why it has no result.
	Error string `json:"error,omitempty"`
	*Result
}

// Suite is the outcome of several tests.
type Suite []Member

// Status is the worst of the results. A test without one is inconclusive.
func (s Suite) Status() Status {
	switch {
	case slices.ContainsFunc(s, func(m Member) bool { return m.Result != nil && m.Status == Fail }):
		return Fail
	case slices.ContainsFunc(s, func(m Member) bool { return m.Result == nil || m.Status != Pass }):
		return Inconclusive
	}
	return Pass
}

// WriteSummary writes a line for each test.
func (s Suite) WriteSummary(w io.Writer, o tell.Options) error {
	page, width := tell.NewPage(w, o), len("test")
	for _, m := range s {
		width = max(width, len([]rune(m.Name)))
	}
	page.Line(fmt.Sprintf("%-*s  result", width, "test"))
	for _, m := range s {
		result := "no result"
		if m.Result != nil {
			result = strings.ToUpper(string(m.Status))
		}
		page.Line(fmt.Sprintf("%-*s  %s", width, escape.Line(m.Name), result))
	}
	return page.Err
}

// WriteJSON writes one object, with the result of each test in a list.
func (s Suite) WriteJSON(w io.Writer) error {
	return writeJSON(w, struct {
		Version int      `json:"version"`
		Status  Status   `json:"result"`
		Tests   []Member `json:"tests"`
	}{1, s.Status(), s})
}

// WriteJUnit writes a test suite for each test.
func (s Suite) WriteJUnit(w io.Writer) error {
	var suites []junitSuite
	for _, m := range s {
		suite := junitSuite{Tests: 1, Errors: 1, Cases: []junitCase{{Name: "not tested", Error: &junitProblem{Message: m.Error}}}}
		if m.Result != nil {
			suite = m.junitSuite()
		}
		suite.Name = "simrun test --only " + m.Name
		for i := range suite.Cases {
			c := &suite.Cases[i]
			if c.Class = m.Name; c.File != "" {
				c.File = m.locate(c.File)
			}
		}
		suites = append(suites, suite)
	}
	return writeJUnit(w, suites...)
}

// WriteSARIF writes all findings as one run, since code scanning takes only one for each tool.
func (s Suite) WriteSARIF(w io.Writer) error {
	run := newSARIFRun()
	for _, m := range s {
		run.add(m)
	}
	return run.write(w)
}

// locate returns a path of the member's result as it is seen from the folder of the whole suite.
func (m Member) locate(file string) string {
	if m.Dir == "" || path.IsAbs(file) {
		return file
	}
	return path.Join(m.Dir, file)
}
