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
		if !slices.Contains(seen, read.table) {
			seen = append(seen, read.table)
			c.addNumbers(read)
		}
	}
	for _, ch := range c.changed { // Not every server reports that the condition of an update reads its row.
		c.addNumbers(ch.Report)
	}
}

func (c *Call) addNumbers(of Report) {
	t, identity := of.table, Row{}
	if len(t.Key) == 0 || of.Old == nil {
		return
	}
	for _, column := range t.Key {
		identity[column] = of.Old[column]
	}
	n := evidence.Number{Key: of.key, Table: of.place, Identity: identity.JSON()}
	for _, column := range t.Columns {
		if !t.identifiesBy(column) {
			n.Column = column
			c.AddNumber(n, string(of.Old[column]))
		}
	}
}

func (t *Table) identifiesBy(column string) bool {
	refers := func(key ForeignKey) bool { return slices.Contains(key.Columns, column) }
	return slices.Contains(t.Key, column) || slices.Contains(t.Serials, column) || slices.ContainsFunc(t.ForeignKeys, refers)
}

// Lazy is an [Instance] that lists a table only once a run has used it.
type Lazy interface {
	// OpenTables makes it list all that the run has begun with.
	OpenTables()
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
	if db, isLazy := s.db.Instance.(Lazy); isLazy && len(numbers) > 0 {
		db.OpenTables()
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
