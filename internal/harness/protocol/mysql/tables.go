package mysql

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/sqldb"
)

// This file makes the tables report their changes, and restores them after a run.

// table is a table with what only MySQL needs to know.
type table struct {
	sqldb.Table
	Database, Own, Engine string
	// Bits holds the columns that JSON would not show as numbers, and Bytes those that hold no text.
	Bits, Bytes []string
	// Times holds the columns with a date or a time of day.
	Times []string
	// SmallID is its AUTO_INCREMENT column if that is narrower than an INT, or "".
	SmallID string
	// Cascades means that a foreign key changes its rows, which fires no trigger.
	Cascades bool
	// parents holds the names of the tables from which it does.
	parents []string
	// NextID is its first AUTO_INCREMENT value, or 0.
	NextID  uint64
	hasRows bool
	// usedThrough holds its name, and those of the views and routines that use it. It is set by findUses.
	usedThrough []string
	// reachedThrough also holds the tables whose triggers and cascades lead to it.
	reachedThrough []string
	// event names a scheduled event that may change it, or is "".
	event    string
	triggers []trigger
	// truncated means that the current run has done so, which the server does not count as a write.
	truncated bool
}

// trigger is one of the user's.
type trigger struct {
	name, creation string
	// mode is the sql_mode in which it runs, and event is such as "AFTER INSERT".
	mode, event string
}

// tablesQuery describes each table as JSON. A natural key is one that the server does not generate.
const tablesQuery = `WITH c AS (SELECT table_schema s, table_name t, lower(column_name) name, ordinal_position n, data_type, extra,
		datetime_precision, generation_expression, character_maximum_length width
		FROM information_schema.columns WHERE table_schema ` + ofUser + `),
	k AS (SELECT table_schema s, table_name t, index_name, group_concat(json_quote(name) ORDER BY n) names,
		max(extra LIKE '%auto_increment%' OR extra LIKE '%DEFAULT_GENERATED%') generated_by_server, max(name IS NULL) loose
		FROM information_schema.statistics LEFT JOIN c ON s = table_schema AND t = table_name AND name = lower(column_name)
		WHERE non_unique = 0 AND table_schema ` + ofUser + ` GROUP BY 1, 2, 3),
	i AS (SELECT table_schema s, table_name t, group_concat(json_quote(lower(column_name)) ORDER BY seq_in_index) names
		FROM information_schema.statistics WHERE index_name <> 'PRIMARY' AND column_name IS NOT NULL AND table_schema ` + ofUser + `
		GROUP BY 1, 2, index_name),
	f AS (SELECT table_schema s, table_name t, json_object('Parent', lower(max(referenced_table_name)),
		'Columns', json_arrayagg(lower(column_name)), 'Targets', json_arrayagg(lower(referenced_column_name))) reference
		FROM information_schema.key_column_usage WHERE referenced_table_name IS NOT NULL GROUP BY 1, 2, constraint_name)
	SELECT json_object('Database', table_schema, 'Own', table_name, 'Engine', engine, 'NextID', auto_increment,
		'Columns', CAST(concat('[', (SELECT group_concat(json_quote(name) ORDER BY n) FROM c
			WHERE s = table_schema AND t = table_name AND generation_expression = ''), ']') AS json),
		'Bits', (SELECT json_arrayagg(name) FROM c WHERE s = table_schema AND t = table_name AND data_type = 'bit'),
		'Bytes', (SELECT json_arrayagg(name) FROM c WHERE s = table_schema AND t = table_name AND data_type RLIKE 'bit|binary|blob|geom|point'),
		'Times', (SELECT json_arrayagg(name) FROM c WHERE s = table_schema AND t = table_name AND data_type RLIKE 'date|time'),
		'SmallIntegers', (SELECT json_arrayagg(name) FROM c WHERE s = table_schema AND t = table_name AND data_type RLIKE 'tinyint|smallint'),
		'SmallID', (SELECT max(name) FROM c WHERE s = table_schema AND t = table_name AND extra RLIKE 'auto_increment'
			AND data_type RLIKE 'tinyint|smallint|mediumint'),
		'Widths', (SELECT json_objectagg(name, width) FROM c WHERE s = table_schema AND t = table_name
			AND data_type RLIKE 'char|text|binary|blob' AND width < 1e6),
		'Key', CAST(concat('[', (SELECT names FROM k WHERE s = table_schema AND t = table_name AND NOT loose
			ORDER BY index_name <> 'PRIMARY', index_name LIMIT 1), ']') AS json),
		'NaturalKeys', CAST(concat('[', (SELECT group_concat('[', names, ']' ORDER BY index_name <> 'PRIMARY', index_name) FROM k
			WHERE s = table_schema AND t = table_name AND NOT generated_by_server), ']') AS json),
		'UniqueKeys', (SELECT json_arrayagg(CAST(concat('[', names, ']') AS json)) FROM k
			WHERE s = table_schema AND t = table_name AND NOT loose),
		'LooseKeys', (SELECT json_arrayagg(CAST(concat('[', names, ']') AS json)) FROM k WHERE s = table_schema AND t = table_name AND loose),
		'Indexes', (SELECT json_arrayagg(CAST(concat('[', names, ']') AS json)) FROM i WHERE s = table_schema AND t = table_name),
		'Whole', (SELECT json_arrayagg(name) FROM c WHERE s = table_schema AND t = table_name AND (datetime_precision = 0 OR data_type = 'int')),
		'Milliseconds', (SELECT json_arrayagg(name) FROM c WHERE s = table_schema AND t = table_name AND datetime_precision IN (1, 2, 3)),
		'Floats', (SELECT json_arrayagg(name) FROM c WHERE s = table_schema AND t = table_name AND data_type = 'float'),
		'Serials', (SELECT json_arrayagg(name) FROM c WHERE s = table_schema AND t = table_name AND extra RLIKE 'auto_increment|DEFAULT_GEN'),
		'ForeignKeys', (SELECT json_arrayagg(reference) FROM f WHERE s = table_schema AND t = table_name),
		'Cascades', CAST(if(EXISTS (SELECT 1 FROM information_schema.referential_constraints r WHERE r.constraint_schema = x.table_schema
			AND r.table_name = x.table_name AND concat(update_rule, delete_rule) RLIKE 'CASCADE|SET'), 'true', 'false') AS json))
	FROM information_schema.tables x WHERE table_type = 'BASE TABLE' AND table_schema ` + ofUser + ` ORDER BY table_schema, table_name`

func (t *table) fullName() string { return quote(t.Database) + "." + quote(t.Own) }

func (t *table) columnList() string {
	names := make([]string, len(t.Columns))
	for i, column := range t.Columns {
		names[i] = quote(column)
	}
	return strings.Join(names, ", ")
}

// asJSON returns the expression for a row of the table. Its keys state their character set, since the session's may be binary.
func (t *table) asJSON(alias string) string {
	var pairs []string
	for _, column := range t.Columns {
		pair := "_utf8mb4" + literal(column) + ", " + alias + "." + quote(column)
		if slices.Contains(t.Bits, column) {
			pair += " + 0"
		}
		pairs = append(pairs, pair)
	}
	return "json_object(" + strings.Join(pairs, ", ") + ")"
}

func (db *instance) listTables() (tables []*table, err error) {
	rows, err := db.observer.query(tablesQuery)
	if err != nil {
		return nil, err
	}
	for i, row := range rows {
		t := &table{}
		if err := json.Unmarshal([]byte(row[0]), t); err != nil {
			return nil, err
		}
		if t.OID, t.Name, t.Path = int64(i), strings.ToLower(t.Own), t.Own; t.Database != db.home {
			t.Path = t.Database + "." + t.Own
		}
		t.Engine = cmp.Or(db.missingEngines[t.Own], t.Engine)
		if t.triggers, err = db.triggersOf(t); err != nil {
			return nil, err
		}
		tables = append(tables, t)
	}
	return tables, nil
}

func (db *instance) triggersOf(t *table) (triggers []trigger, err error) {
	rows, err := db.observer.queryf("SELECT trigger_name, concat(action_timing, ' ', event_manipulation) "+
		"FROM information_schema.triggers WHERE event_object_schema = %s AND event_object_table = %s ORDER BY action_order, 1",
		literal(t.Database), literal(t.Own))
	for _, row := range rows {
		shown, err := db.observer.query("SHOW CREATE TRIGGER " + quote(t.Database) + "." + quote(row[0]))
		if err != nil {
			return nil, err
		}
		triggers = append(triggers, trigger{name: row[0], creation: shown[0][2], mode: shown[0][1], event: row[1]})
	}
	return triggers, err
}

func (db *instance) observe() (err error) {
	if db.tables, err = db.listTables(); err != nil {
		return err
	}
	rows, err := db.observer.query("CREATE DATABASE locksim; SELECT 1 FROM information_schema.routines " +
		"WHERE routine_schema " + ofUser + " AND routine_definition RLIKE 'ROLLBACK'")
	if err != nil {
		return err
	}
	db.rollsBackInside = len(rows) > 0
	for _, t := range db.tables {
		db.public = append(db.public, &t.Table)
	}
	if err := db.findUses(); err != nil {
		return err
	}
	for _, t := range db.tables {
		if err := db.observeTable(t); err != nil {
			return fmt.Errorf("table %s: %w", t.Path, err)
		}
	}
	return db.beginRun()
}

func (db *instance) observeTable(t *table) error {
	rows, err := db.observer.queryf("SELECT 1 FROM %s LIMIT 1", t.fullName())
	if err != nil {
		return err
	}
	var script []string
	if t.hasRows = len(rows) > 0; t.hasRows {
		script = append(script, fmt.Sprintf("CREATE TABLE locksim.saved_%d AS SELECT %s FROM %s", t.OID, t.columnList(), t.fullName()))
	}
	before, after := t.asJSON("OLD"), t.asJSON("NEW")
	for _, event := range [][3]string{{"INSERT", "NULL", after}, {"UPDATE", before, after}, {"DELETE", before, "NULL"}} {
		script = append(script, fmt.Sprintf("CREATE TRIGGER %s.locksim_%d_%s AFTER %[3]s ON %s FOR EACH ROW %[7]s DO locksim_report("+
			"json_object('Table', %[2]d, 'Old', %[5]s, 'New', %[6]s, 'InsertID', last_insert_id()))",
			quote(t.Database), t.OID, event[0], t.fullName(), event[1], event[2], t.orderOfObserver(event[0])))
	}
	_, err = db.observer.query(strings.Join(script, "; "))
	return err
}

// orderOfObserver returns the clause with which a change is reported before those that its triggers make. That is also the order
// once [instance.triggerScripts] has made those again.
func (t *table) orderOfObserver(event string) string {
	i := slices.IndexFunc(t.triggers, func(x trigger) bool { return x.event == "AFTER "+event })
	if i < 0 {
		return ""
	}
	return "PRECEDES " + quote(t.triggers[i].name)
}

// readCondition returns the condition that reports its rows in a query.
func (t *table) readCondition(alias string) string {
	return fmt.Sprintf("locksim_report(json_object(_utf8mb4'Table', %d, _utf8mb4'Old', %s))", t.OID, t.asJSON(alias))
}

func (db *instance) Reset() error {
	if db.schemaChanges > 0 {
		return sqldb.ErrSpoiled
	}
	if len(db.drivers) == 0 {
		return nil
	}
	// The purge may still be busy with what the schema has deleted.
	db.observer.alone = true
	defer func() { db.observer.alone = false }()
	// Even an insert that has failed has used up an ID.
	written, err := db.observer.query("SELECT object_schema, object_name FROM performance_schema.table_io_waits_summary_by_table WHERE count_write > 0")
	if err != nil {
		return err
	}
	for _, t := range db.tables {
		isIt := func(row []string) bool { return row[0] == t.Database && row[1] == t.Own }
		if t.truncated || slices.ContainsFunc(written, isIt) || t.Cascades && t.hasRows && len(written) > 0 {
			if err := db.restore(t); err != nil {
				return fmt.Errorf("restoring %s: %w", t.Path, err)
			}
		}
	}
	return db.beginRun()
}

// restore uses TRUNCATE, since deleted rows would stay in the way of later locks. The user's triggers must not fire.
func (db *instance) restore(t *table) error {
	t.truncated = false
	script := []string{"TRUNCATE " + t.fullName()}
	if t.hasRows {
		drop, create := db.triggerScripts(t)
		refill := fmt.Sprintf("INSERT INTO %s (%s) SELECT * FROM locksim.saved_%d", t.fullName(), t.columnList(), t.OID)
		script = slices.Concat(script, drop, []string{refill}, create)
	}
	if t.NextID > 1 {
		script = append(script, fmt.Sprintf("ALTER TABLE %s AUTO_INCREMENT = %d", t.fullName(), t.NextID))
	}
	_, err := db.observer.query(strings.Join(script, ";\n"))
	return err
}

// triggerScripts returns the statements that remove the user's triggers from a table, and those that bring them back.
func (db *instance) triggerScripts(t *table) (drop, create []string) {
	for _, x := range t.triggers {
		drop = append(drop, "DROP TRIGGER "+quote(t.Database)+"."+quote(x.name))
		create = append(create, "USE "+quote(t.Database), "SET sql_mode = "+literal(x.mode), x.creation,
			"SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'")
	}
	return drop, append(create, "USE "+quote(db.home))
}

func (db *instance) beginRun() error {
	db.drivers, db.commits = nil, 0
	if db.skipsIDs {
		db.skipsIDs = false
		if _, err := db.observer.query("SET GLOBAL auto_increment_increment = 1, auto_increment_offset = 1"); err != nil {
			return err
		}
	}
	_, err := db.anchor.query("TRUNCATE performance_schema.table_io_waits_summary_by_table; START TRANSACTION WITH CONSISTENT SNAPSHOT")
	return err
}

// SkipIDs implements [sqldb.Skipping]. It takes effect in the sessions that begin later, so it keeps the first IDs by
// leaving the first session alone.
func (db *instance) SkipIDs(keepFirst bool) error {
	if db.skipsIDs || keepFirst && len(db.drivers) == 0 {
		return nil
	}
	db.skipsIDs = true
	offset := protocol.SkippedIDs
	if keepFirst {
		offset = 1
	}
	_, err := db.observer.queryf("SET GLOBAL auto_increment_increment = %d, auto_increment_offset = %d", protocol.SkippedIDs, offset)
	return err
}
