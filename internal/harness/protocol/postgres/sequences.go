package postgres

import (
	"slices"
	"strings"
)

// noteDraw records that a call has returned the newest value of a sequence, as a fencing token is
// drawn. No trigger reports that. A draw under a lock is in the order of that lock, so it is left out.
func (s *server) noteDraw(c *call) {
	if !s.db.hasSequences || !c.returnedRows || c.Hold != nil {
		return
	}
	for _, sequence := range s.query("EXECUTE sequences") {
		if name, last := sequence[0], sequence[1]; s.drawn[name] != last && slices.Contains(strings.Split(c.Reply, ", "), last) {
			c.Sequence, s.drawn[name] = name, last
		}
	}
}
