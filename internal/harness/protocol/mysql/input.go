package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/mysql/dialect"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file checks a call against declared.go.

// admit checks a call before it is sent, and reports whether it can be.
func admit(c *sqldb.Call, x *command) bool {
	use := c.UseOfServer()
	if !commands.Check(use, cmp.Or(purposes[x.code], fmt.Sprintf("%#x", x.code))) {
		return false
	}
	lasting := declared.Use{Client: use.Client, Service: c.Service} // It outlasts even a set-up.
	behaviours.CheckIf(dialect.HasLaterComment(x.sql), use, laterComment)
	mayAssign := strings.Contains(x.sql, "/*+")
	for i, s := range c.Tokens.Statements() {
		// Split moves the condition of an IF() to the very end, also behind a semicolon.
		hasVerb := !s[:1].Has("(", "where")
		// Behind another statement it spoils the run as well, but the server gets it, as it has in saved runs.
		if hasVerb && !statements.Check(use, strings.ToUpper(s[0])) && i == 0 {
			return false
		}
		if s[0] == "create" && s.Has(dialect.Routines...) {
			behaviours.CheckIf(s.Has("event") && strings.Contains(s.String(), " on schedule "), lasting, "CREATE EVENT")
			break
		}
		mayAssign = mayAssign || s[0] == "set"
		functions.Check(c.Use(), functionsIn(s)...)
	}
	if mayAssign {
		set := dialect.Variables(x.sql)
		checkVariables(c, set)
		for _, v := range set {
			behaviours.CheckIf(v.Global && variables.Support(v.Name) != declared.Harmless, lasting, "SET GLOBAL "+v.Name)
		}
	}
	return true
}

// functionsIn returns the words before a parenthesis. A table is often called user, and is then followed by its columns.
func functionsIn(tokens sqltext.Tokens) (names []string) {
	for i := 1; i+1 < len(tokens); i++ {
		if tokens[i] == "(" && (tokens[i-1] != "user" || tokens[i+1] == ")") {
			names = append(names, tokens[i-1])
		}
	}
	return names
}

func checkVariables(c *sqldb.Call, set []dialect.Variable) {
	for _, v := range set {
		variables.Check(c.UseOfServer(), variables.WithValue(v.Name, v.Value))
		behaviours.CheckIf(isComputedLevel(v), c.UseOfServer(), computedLevel)
		if v.Deferred && variables.Support(v.Name) == declared.Simulated {
			behaviours.Check(c.UseOfServer(), "SET PERSIST_ONLY "+v.Name)
		}
	}
}

func isComputedLevel(v dialect.Variable) bool {
	literals := []string{"read-uncommitted", "read-committed", "repeatable-read", "serializable", "0", "1", "2", "3", "default"}
	return v.Name == "transaction_isolation" && !slices.Contains(literals, v.Value)
}

// globalsIn returns what a schema sets beyond its own sessions.
func globalsIn(script []dialect.Statement) (globals []dialect.Variable) {
	for _, s := range script {
		if lower := strings.ToLower(s.SQL); strings.Contains(lower, "global") || strings.Contains(lower, "persist") {
			globals = append(globals, dialect.Variables(s.SQL)...)
		}
	}
	return slices.DeleteFunc(globals, func(v dialect.Variable) bool { return !v.Global })
}

// storedInput is a name in the body of a definition, with its list.
type storedInput struct {
	list *declared.List
	name string
	// usedThrough holds the definition, and then the others that lead to it.
	usedThrough []string
}

func (db *instance) inputsOf(d sqldb.Definition, body string) (found []storedInput) {
	add := func(list *declared.List, name string) {
		if support := list.Support(name); support != declared.Simulated && support != declared.Harmless {
			found = append(found, storedInput{list, name, []string{d.Name}})
		}
	}
	verbs, set := dialect.InRoutine(body)
	for _, verb := range verbs {
		add(statements, strings.ToUpper(verb))
	}
	for _, v := range set {
		add(variables, variables.WithValue(v.Name, v.Value))
		if isComputedLevel(v) {
			add(behaviours, computedLevel)
		}
		if v.Global {
			add(behaviours, "SET GLOBAL "+v.Name)
		}
	}
	for _, name := range functionsIn(d.Body) {
		add(functions, name)
	}
	if dialect.CatchesLockTimeout(body) {
		add(behaviours, caughtLockTimeout)
	}
	if dialect.CatchesServerFailure(body) {
		add(sqldb.InnerErrors, sqldb.CaughtError)
	}
	for _, name := range db.timeDependence(body, d.Body) {
		add(behaviours, name)
	}
	return found
}

// timeDependence returns the behaviours by which some SQL may act differently at another time of day, in another zone, or on an older
// server process.
func (db *instance) timeDependence(sql string, tokens sqltext.Tokens) (names []string) {
	if tokens.Has("+", "-") {
		var columns []string
		for _, t := range db.tables {
			if tokens.Has(t.Name) {
				columns = append(columns, t.Times...)
			}
		}
		if dialect.AddsToDigits(sql, columns) {
			names = append(names, timeAsDigits)
		}
	}
	if tokens.Has("unix_timestamp") && dialect.TakesUTCForLocal(sql) {
		names = append(names, shiftedEpoch)
	}
	if dialect.MayGoByCalendar(tokens) && dialect.GoesByCalendar(sql) {
		names = append(names, partOfTime)
	}
	if slices.ContainsFunc(tokens.Statements(), readsStatistics) {
		names = append(names, cachedStatistics)
	}
	return names
}

// readsStatistics leaves out SELECT *, with which ORMs ask whether a table exists.
func readsStatistics(s sqltext.Tokens) bool {
	if s[0] == "show" {
		return strings.HasPrefix(s.String(), "show table status")
	}
	return s.Has("information_schema") && s.Has("tables", "partitions") && s.Has("auto_increment", "table_rows", "update_time")
}

// checkSchema checks the parts of the schema that a call has used.
func (d *driver) checkSchema(c *sqldb.Call) {
	checkVariables(c, d.db.globals)
	behaviours.CheckIf(!d.db.seedsUUIDs && (d.db.schemaDrawsUUIDs || c.Tokens.Has("uuid", "uuid_short")), c.Use(), unseededUUIDs)
	behaviours.Check(c.UseOfServer(), d.db.timeDependence(d.command().sql, c.Tokens)...)
	d.checkCoercion(c)
	for _, in := range d.db.stored {
		applies := in.name != caughtLockTimeout || d.reply.Err == errRowTimeout
		in.list.CheckIf(applies && c.Tokens.Has(in.usedThrough...), c.UseOfServer(), in.name)
	}
	for _, t := range d.db.tables {
		isParent := func(oid int64) bool { return slices.Contains(t.parents, d.db.tables[oid].Name) }
		if t.Cascades && c.Tokens.Has("delete", "replace", "call") && slices.ContainsFunc(d.changedTables, isParent) {
			behaviours.Check(c.Use(), "what a foreign key's cascade does to "+t.Own)
		}
		if len(t.LooseKeys) > 0 && slices.Contains(d.changedTables, t.OID) && !strings.HasPrefix(c.Shape, "delete") {
			behaviours.Check(c.Use(), "the expression in a unique index of "+t.Own)
		}
		if t.event == "" && t.Engine == "InnoDB" {
			continue
		}
		if !c.Tokens.Has(t.usedThrough...) && len(c.RowsRead(&t.Table)) == 0 {
			d.checkSideEffects(c, t)
			continue
		}
		engines.Check(c.Use(), t.Engine)
		if t.event != "" {
			behaviours.Check(c.Use(), "MySQL's event "+t.event+", which uses the table "+t.Own+" (remove it from the schema to test without it)")
		}
		if t.Engine == "InnoDB" || d.db.missingEngines[t.Own] != "" {
			continue
		}
		if c.Failed && slices.Contains(d.changedTables, t.OID) {
			behaviours.Check(c.Use(), "a partly failed write to the "+t.Engine+" table "+t.Own)
		}
		if d.InTransaction && c.Tokens.Has("insert", "update", "delete", "replace") {
			behaviours.Check(c.Use(), "a transaction on the "+t.Engine+" table "+t.Own)
		}
	}
}

// checkSideEffects is for a table that a call does not use itself. It may be only a log, so nothing here rules out a pass.
func (d *driver) checkSideEffects(c *sqldb.Call, t *table) {
	mayWrite := len(d.changedTables) > 0 || len(c.Tokens.Targets()) > 0 || c.Tokens.Has("call")
	if mayWrite && c.Tokens.Has(t.reachedThrough...) {
		behaviours.CheckIf(t.event != "", c.Use(), "what the event "+t.event+" does to "+t.Own+" behind a trigger or cascade")
		behaviours.CheckIf(t.Engine != "InnoDB", c.Use(), "the "+t.Engine+" table "+t.Own+" behind a trigger")
	}
}

// checkDeployment reports what a call shows of servers and databases that are one here. Named locks belong to the whole server.
func (d *driver) checkDeployment(c *sqldb.Call) {
	shares := len(c.Keys) > 0 || c.Tokens.Has("get_lock", "release_lock", "is_free_lock", "is_used_lock")
	for _, t := range d.db.tables {
		i := slices.IndexFunc(c.Tokens, func(word string) bool { return word == t.Name || slices.Contains(t.usedThrough, word) })
		if i < 1 {
			continue
		}
		shares = true
		behaviours.CheckIf(c.Tokens.Has("get_lock", "release_lock") && c.Tokens.Has("from", "update", "into"), c.Use(), lockBesideTable)
		isInDefault := c.Tokens[i-1] != "." && t.Database == d.database && d.wanted != ""
		if isInDefault && c.UsesOtherDatabase(t.Path, d.wanted) {
			behaviours.Check(c.Use(), "the use of "+t.Own+" in two MySQL databases")
		}
	}
	behaviours.CheckIf(shares && c.UsesOtherAddress(d.command().address), c.Use(), severalAddresses)
}

// checkSteps is for a call that has ended, and that may be several steps on a real server.
func (d *driver) checkSteps(c *sqldb.Call) {
	queries, released, commitsLate := 0, false, false
	for _, s := range c.Tokens.Statements() {
		if s.Has("from") {
			queries++
		}
		commitsLate = commitsLate || released && s[0] == "commit"
		released = released || s.Has("release_lock", "release_all_locks")
	}
	c.LacksSnapshot = c.ReturnedRows && !d.InTransaction && !c.Tokens.Has(d.db.committing...) && (queries > 1 || c.Tokens.Has("call"))
	// No rival can change whether the session itself has a lock.
	asksForOwn := c.Tokens.Has("is_used_lock") && c.Tokens.Has("connection_id") && !c.Tokens.Has("is_free_lock")
	acts := len(d.named) > len(d.namedBefore) || len(d.changedTables) > 0
	behaviours.CheckIf(acts && c.Tokens.Has(d.db.probing...) && !asksForOwn, c.Use(), lockProbe)
	if !slices.Equal(d.named, d.namedBefore) {
		usesTable := commitsLate || len(d.changedTables) > 0 || slices.ContainsFunc(d.db.public, c.ReadsIndirectly)
		behaviours.CheckIf(usesTable, c.Use(), lockBesideTable)
	}
}

// noteUnseenReads is for a call that has ended. Only a query reports its rows, and only of the tables that it names.
func (d *driver) noteUnseenReads(c *sqldb.Call) {
	var copied sqltext.Tokens
	if c.Tokens.Has("select") && c.Tokens.Has("insert", "replace", "set") {
		copied = c.Tokens.Sources()
	}
	for _, t := range d.db.public {
		if (c.ReadsIndirectly(t) || copied.Has(t.Name)) && len(c.RowsRead(t)) == 0 && !slices.Contains(d.changedTables, t.OID) {
			c.ReadsUnseen(t)
		}
	}
}

// maxConnections is the default of max_connections.
const maxConnections = 151

// checkConnections is for a login.
func (d *driver) checkConnections() {
	isSet := slices.ContainsFunc(d.db.globals, func(v dialect.Variable) bool { return v.Name == "max_connections" })
	behaviours.CheckIf(!isSet && d.Connections() > maxConnections, d.Current().UseOfServer(), manyConnections)
}
