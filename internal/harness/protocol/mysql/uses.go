package mysql

import (
	"slices"
	"strings"

	"locksim/internal/harness/protocol/mysql/dialect"
	"locksim/internal/harness/protocol/sqldb"
)

// This file finds the tables that a statement or an event may use without naming them.

// Each of these queries returns definitions.
const (
	eventsQuery   = "SELECT event_name, event_definition FROM information_schema.events WHERE status = 'ENABLED' ORDER BY 1 DESC"
	wrappersQuery = "SELECT table_name, view_definition FROM information_schema.views WHERE table_schema " + ofUser +
		// A routine's parameters are put before its body, as if they were local variables.
		"; SELECT routine_name, concat_ws(';', (SELECT group_concat('DECLARE `', parameter_name, '`' SEPARATOR ';') " +
		"FROM information_schema.parameters p WHERE p.specific_name = r.specific_name), routine_definition) " +
		"FROM information_schema.routines r WHERE routine_schema " + ofUser
	sideEffectsQuery = "SELECT event_object_table, action_statement FROM information_schema.triggers WHERE trigger_schema " + ofUser +
		"; SELECT referenced_table_name, concat('`', table_name, '`') FROM information_schema.referential_constraints " +
		"WHERE concat(update_rule, delete_rule) RLIKE 'CASCADE|SET'" +
		"; SELECT table_name, concat('SET new.`', column_name, '` = ', column_default) FROM information_schema.columns " +
		"WHERE column_default RLIKE 'utc_timestamp|convert_tz' AND table_schema " + ofUser
)

// definitions also returns the input in their bodies that a result would name.
func (db *instance) definitions(query string) (all []sqldb.Definition, inputs []storedInput, err error) {
	rows, err := db.observer.query(query)
	for _, row := range rows {
		d := sqldb.Definition{Name: strings.ToLower(row[0]), Body: dialect.Split(row[1]), Zoned: dialect.SplitZoned(row[1])}
		all, inputs = append(all, d), append(inputs, db.inputsOf(d, row[1])...)
	}
	return all, inputs, err
}

// findUses notes what leads to each table, and the event that would change it if the scheduler ran. An event that calls a
// procedure may change any. An ordinary schema needs neither.
func (db *instance) findUses() error {
	events, _, err := db.definitions(eventsQuery)
	if err != nil {
		return err
	}
	wrappers, inWrappers, err := db.definitions(wrappersQuery)
	if err != nil {
		return err
	}
	sideEffects, inTriggers, err := db.definitions(sideEffectsQuery)
	if err != nil {
		return err
	}
	sqldb.LinkChecks(db.public, wrappers, sideEffects)
	db.committing = namesLeadingTo("commit", wrappers)
	db.listing = namesLeadingTo("group_concat", wrappers)[1:]
	all := slices.Concat(wrappers, sideEffects)
	db.probing = slices.Concat(namesLeadingTo("is_free_lock", all), namesLeadingTo("is_used_lock", all))
	for _, t := range db.tables {
		for _, effect := range sideEffects {
			if slices.Equal(effect.Body, []string{t.Name}) {
				t.parents = append(t.parents, effect.Name)
			}
		}
	}
	for _, in := range slices.Concat(inWrappers, inTriggers) {
		in.usedThrough = namesLeadingTo(in.usedThrough[0], all)
		db.stored = append(db.stored, in)
	}
	if len(events) == 0 && !slices.ContainsFunc(db.tables, func(t *table) bool { return t.Engine != "InnoDB" }) {
		return nil
	}
	for _, t := range db.tables {
		// A program's side effects are left out, or a trigger that fills a log which an event trims would make it inconclusive.
		t.usedThrough = namesLeadingTo(t.Name, wrappers)
		t.reachedThrough = namesLeadingTo(t.Name, all)
		for _, event := range events {
			if event.Body.Has("call") || event.Body.Has(t.reachedThrough...) {
				t.event = event.Name
			}
		}
	}
	return nil
}

func namesLeadingTo(table string, definitions []sqldb.Definition) []string {
	names := []string{table}
	for i := 0; i < len(names); i++ {
		for _, d := range definitions {
			if !slices.Contains(names, d.Name) && d.Body.Has(names[i]) {
				names = append(names, d.Name)
			}
		}
	}
	return names
}
