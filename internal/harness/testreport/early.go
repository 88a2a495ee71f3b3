package testreport

import (
	"fmt"
	"io"

	"locksim/internal/base/escape"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
)

// WriteEarly announces a finding of a test that is still running, in one write.
func WriteEarly(w io.Writer, found findings.Finding, o Options) error {
	i, err := rules.Index(found.Rule)
	if err != nil {
		return err
	}
	f := newFinding(rules.All()[i], found, o)
	_, err = fmt.Fprintf(w, "simrun: found %s at %s: %s\n  %s\n", f.Rule, escape.Line(f.where()), f.Message, escape.Line(f.Detail))
	return err
}
