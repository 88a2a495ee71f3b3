package runner

import (
	"fmt"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/process"
)

// Callers says how those of a run depart from the user's requests. The zero value sends them as they are.
type Callers struct {
	process.Variation
	// Advisory means that the user may have left out such callers on purpose, so that their findings are only warnings.
	Advisory bool `json:",omitempty"`
}

// AreVaried reports whether they do.
func (c Callers) AreVaried() bool { return c != Callers{} }

// Sentence returns what a finding has to say about varied ones.
func (c Callers) Sentence() string {
	switch {
	case c.Resends:
		return " Here all callers send the very request of the first, as a client does that retries early."
	case c.OneUser:
		return " Here all callers act as the first, with its IDs, as in a double submit."
	}
	return fmt.Sprintf(" Here the callers differ in %s: the first sends %s, and the next %s.", c.Field.Title(), c.Field.Value, c.Field.For(2))
}

// HowToRequire returns a clause that says how the user's own requests get such callers.
func (c Callers) HowToRequire() string {
	if c.OneUser {
		return "let them all send the same"
	}
	return "put " + httpfile.Caller + " into " + c.Field.Title()
}
