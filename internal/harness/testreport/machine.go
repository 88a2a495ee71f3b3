package testreport

import (
	"encoding/json"
	"encoding/xml"
	"io"
	"strings"

	"locksim/internal/harness/rules"
	"locksim/tell"
)

// WriteJSON writes the result as one JSON object.
func (r *Result) WriteJSON(w io.Writer) error { return writeJSON(w, r) }

func writeJSON(w io.Writer, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}

type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Errors   int         `xml:"errors,attr"`
	Skipped  int         `xml:"skipped,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	File    string        `xml:"file,attr,omitempty"`
	Line    int           `xml:"line,attr,omitempty"`
	Failure *junitProblem `xml:"failure"`
	Error   *junitProblem `xml:"error"`
	Skipped *junitProblem `xml:"skipped"`
	Output  string        `xml:"system-out,omitempty"`
}

type junitProblem struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// WriteJUnit writes a test case for each rule, and one for each gap: an error if
// the gap makes the result inconclusive, and otherwise skipped.
func (r *Result) WriteJUnit(w io.Writer) error { return writeJUnit(w, r.junitSuite()) }

func (r *Result) junitSuite() junitSuite {
	suite := junitSuite{Name: "simrun test " + r.Program}
	for _, rule := range rules.All() {
		c := r.junitCase(rule.Name)
		if c.Failure != nil {
			suite.Failures++
		} else if r.Status == Inconclusive {
			c.Skipped = &junitProblem{Message: "the test is inconclusive"}
			suite.Skipped++
		}
		suite.Cases = append(suite.Cases, c)
	}
	if r.Unmet != "" {
		suite.Cases = append(suite.Cases, junitCase{Class: r.Program, Name: "require data-safe", Failure: &junitProblem{Message: r.Unmet}})
		suite.Failures++
	}
	for _, gap := range r.NotTested {
		c, problem := junitCase{Class: r.Program, Name: "not tested: " + gap.What}, &junitProblem{gap.Reason, strings.Join(gap.Output, "\n")}
		if gap.Blocking {
			c.Error, suite.Errors = problem, suite.Errors+1
		} else {
			c.Skipped, suite.Skipped = problem, suite.Skipped+1
		}
		suite.Cases = append(suite.Cases, c)
	}
	suite.Tests = len(suite.Cases)
	return suite
}

func writeJUnit(w io.Writer, suites ...junitSuite) error {
	text, err := xml.MarshalIndent(struct {
		XMLName xml.Name     `xml:"testsuites"`
		Suites  []junitSuite `xml:"testsuite"`
	}{Suites: suites}, "", "  ")
	if err == nil {
		_, err = io.WriteString(w, xml.Header+string(text)+"\n")
	}
	return err
}

func (r *Result) junitCase(rule string) junitCase {
	c := junitCase{Class: r.Program, Name: rule}
	var text strings.Builder
	for _, f := range r.Findings {
		if f.Rule != rule {
			continue
		}
		screen{tell.NewPage(&text, tell.Options{})}.finding(&f)
		if f.fails() && c.Failure == nil {
			c.File, c.Line, c.Failure = f.File, f.Line, &junitProblem{Message: f.headline()}
		}
	}
	if c.Failure != nil {
		c.Failure.Text = text.String()
	} else {
		c.Output = text.String()
	}
	return c
}
