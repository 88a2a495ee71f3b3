package mysql

import (
	"slices"
	"strings"

	"locksim/internal/harness/protocol/mysql/dialect"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds the tables that a statement or an event may use without naming them.

// Each of these queries returns definitions.
const (
	eventsQuery   = "SELECT event_name, event_definition FROM information_schema.events WHERE status = 'ENABLED' ORDER BY 1 DESC"
	wrappersQuery = "SELECT table_name, view_definition FROM information_schema.views WHERE table_schema " + ofUser +
		"; SELECT routine_name, routine_definition FROM information_schema.routines WHERE routine_schema " + ofUser
	sideEffectsQuery = "SELECT event_object_table, action_statement FROM information_schema.triggers WHERE trigger_schema " + ofUser +
		"; SELECT referenced_table_name, concat('`', table_name, '`') FROM information_schema.referential_constraints " +
		"WHERE concat(update_rule, delete_rule) RLIKE 'CASCADE|SET'"
)

// definition is what the use of a name may execute.
type definition struct {
	name string
	body sqltext.Tokens
}

func (db *instance) definitions(query string) (all []definition, err error) {
	rows, err := db.observer.query(query)
	for _, row := range rows {
		all = append(all, definition{row[0], dialect.Split(row[1])})
	}
	return all, err
}

// findUses notes what leads to each table, and the event that would change it if the scheduler ran. An event that calls a
// procedure may change any. An ordinary schema needs neither.
func (db *instance) findUses() error {
	events, err := db.definitions(eventsQuery)
	if err != nil || len(events) == 0 && !slices.ContainsFunc(db.tables, func(t *table) bool { return t.Engine != "InnoDB" }) {
		return err
	}
	wrappers, err := db.definitions(wrappersQuery)
	if err != nil {
		return err
	}
	sideEffects, err := db.definitions(sideEffectsQuery)
	if err != nil {
		return err
	}
	for _, t := range db.tables {
		// A program's side effects are left out, or a trigger that fills a log which an event trims would make it inconclusive.
		t.usedThrough = namesLeadingTo(t.Name, wrappers)
		changedThrough := namesLeadingTo(t.Name, slices.Concat(wrappers, sideEffects))
		for _, event := range events {
			if event.body.Has("call") || event.body.Has(changedThrough...) {
				t.event = event.name
			}
		}
	}
	return nil
}

func namesLeadingTo(table string, definitions []definition) []string {
	names := []string{table}
	for i := 0; i < len(names); i++ {
		for _, d := range definitions {
			name := strings.ToLower(d.name)
			if !slices.Contains(names, name) && d.body.Has(names[i]) {
				names = append(names, name)
			}
		}
	}
	return names
}
