package sqldb

import (
	"encoding/json"
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// Two users cannot fill thirty seats. So a test may change a number that a program has read, until one seat is left.

// noteNumbers sets [evidence.Request.Numbers] and [evidence.Request.Found] for a finished call.
func (c *Call) noteNumbers() {
	c.Found = len(c.reads)
	var seen []*Table
	for _, read := range c.reads {
		t := read.table
		if len(t.Key) == 0 || slices.Contains(seen, t) {
			continue
		}
		seen = append(seen, t)
		identity := Row{}
		for _, column := range t.Key {
			identity[column] = read.Old[column]
		}
		n := evidence.Number{Key: read.key, Table: read.place, Identity: identity.JSON()}
		for _, column := range t.Columns {
			if !t.identifiesBy(column) {
				n.Column = column
				c.AddNumber(n, string(read.Old[column]))
			}
		}
	}
}

func (t *Table) identifiesBy(column string) bool {
	refers := func(key ForeignKey) bool { return slices.Contains(key.Columns, column) }
	return slices.Contains(t.Key, column) || slices.Contains(t.Serials, column) || slices.ContainsFunc(t.ForeignKeys, refers)
}

// presetNumbers implements [protocol.Preset] before a call. An earlier request may have made a row, and a transaction may hold it.
func (s *Server) presetNumbers(c *Call) error {
	if s.keepsNumbers || c.client == nil {
		return nil
	}
	numbers, err := protocol.DuePresets(c.client)
	if err != nil {
		return err
	}
	for _, n := range numbers {
		i := slices.IndexFunc(s.db.Tables(), func(t *Table) bool { return s.placeOf(t) == n.Table })
		if i < 0 {
			continue
		}
		s.keepsNumbers = true // Later, it might come between a read and a write.
		if slices.ContainsFunc(s.sessions, func(x *Session) bool { return !x.exited && x.InTransaction }) {
			s.log.MissedPreset = true
			return nil
		}
		var identity Row
		if err := json.Unmarshal([]byte(n.Identity), &identity); err != nil {
			return fmt.Errorf("the key of the row to change in %s: %w", n.Table, err)
		}
		if err := s.db.SetNumber(s.db.Tables()[i], identity, n.Column, n.Value); err != nil {
			return err
		}
	}
	return nil
}
