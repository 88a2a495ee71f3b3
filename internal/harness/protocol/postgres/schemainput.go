package postgres

import (
	"slices"
	"strings"

	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds what a schema uses, and which statements bring that into play.

// schemaInputQuery returns a kind, a name and a text. The text of a routine, a view or a table with triggers is the SQL
// that runs when a statement names it.
const schemaInputQuery = `SELECT 'extension', extname::text, '' FROM pg_extension
	UNION ALL SELECT 'setting', split_part(pair, '=', 1), split_part(pair, '=', 2) FROM pg_db_role_setting, unnest(setconfig) pair
		WHERE setrole IN (0, 'app'::regrole)
	UNION ALL SELECT 'system', name, setting FROM pg_file_settings WHERE sourcefile LIKE '%.auto.conf'
	UNION ALL SELECT 'behaviour', relname, 'the foreign table ' || relname FROM pg_class WHERE relkind = 'f'
	UNION ALL SELECT 'behaviour', lower(relname), '` + childrenOf + `' || relname FROM pg_class
		WHERE relkind = 'r' AND oid IN (SELECT inhparent FROM pg_inherits)
	UNION ALL SELECT 'behaviour', 'constraint ' || conname, '` + deferredDeadlock + `' FROM pg_constraint
		WHERE condeferrable AND contype IN ('p', 'u')
	UNION ALL SELECT 'behaviour', lower(relname), '` + cachedSequence + `' FROM pg_sequence, pg_class c
		WHERE seqcache > 1 AND (c.oid = seqrelid OR c.oid IN (SELECT refobjid FROM pg_depend WHERE objid = seqrelid AND deptype = 'i'))
	UNION ALL SELECT 'behaviour', lower(relname), '` + unloggedState + `' FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S')
	UNION ALL SELECT 'behaviour', '` + lastValueOf + `' || lower(relname), '` + sharedLastValue + `' FROM pg_class
		WHERE relkind = 'S' OR relname = 'pg_sequences'
	UNION ALL SELECT 'behaviour', name, '` + frozenFunction + `' FROM (` + impureFunctions + `) f WHERE provolatile = 'i'
	UNION ALL SELECT 'code', proname, concat(prosrc, pg_get_function_sqlbody(p.oid), ';SET LOCAL ' || array_to_string(proconfig, ';SET LOCAL '))
		FROM pg_proc p WHERE p.oid >= 16384
		AND p.oid NOT IN (SELECT objid FROM pg_depend WHERE classid = 'pg_proc'::regclass AND deptype = 'e')
	UNION ALL SELECT 'code', relname, pg_get_viewdef(oid) FROM pg_class WHERE relkind = 'v' AND oid >= 16384
	UNION ALL SELECT 'trigger', relname, body FROM (
		SELECT tgrelid, concat(prosrc, ';', proname) FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid WHERE NOT tgisinternal
		UNION ALL SELECT conrelid, pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'c'
		UNION ALL SELECT adrelid, format('new.%I = %s', attname, pg_get_expr(adbin, adrelid))
			FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
		UNION ALL SELECT ev_class, pg_get_ruledef(oid) FROM pg_rewrite WHERE ev_type <> '1' AND oid >= 16384
		UNION ALL SELECT polrelid, concat(pg_get_expr(polqual, polrelid), ';', pg_get_expr(polwithcheck, polrelid)) FROM pg_policy
		) attached (id, body) JOIN pg_class c ON c.oid = ANY (ARRAY[id, pg_partition_root(id)::oid])
	UNION ALL SELECT 'behaviour', relname, 'the row security of ' || relname FROM pg_class c JOIN pg_policy ON polrelid = c.oid
		WHERE relrowsecurity AND (NOT relforcerowsecurity OR polroles <> '{0}')
	UNION ALL SELECT 'behaviour', name, 'the reads through ' || name FROM (SELECT oid, proname, proowner FROM pg_proc WHERE prosecdef
		UNION ALL SELECT oid, relname, relowner FROM pg_class WHERE relkind = 'v' UNION ALL SELECT oid, rolname, oid FROM pg_roles
		) owned (id, name, owner) JOIN pg_roles r ON r.oid = owner WHERE id >= 16384 AND (rolbypassrls OR rolsuper AND rolname <> 'app')
	UNION ALL SELECT 'behaviour', 'login ' || rolname, 'the connection limit of ' || rolname FROM pg_roles
		WHERE rolconnlimit >= 0 AND rolname <> 'app'
	UNION ALL SELECT 'privileged', 'login ' || rolname, key FROM pg_db_role_setting JOIN pg_roles r ON r.oid = setrole,
		unnest(setconfig) pair, split_part(pair, '=', 1) key
		WHERE rolname <> 'app' AND (key = 'role' OR key IN (SELECT name FROM pg_settings WHERE context <> 'user'))
	UNION ALL SELECT 'limit', rolname, verb || ' ' || lower(relname) FROM pg_roles r, pg_class c,
		unnest('{select,insert,update,delete,truncate,policy}'::text[]) verb
		WHERE rolcanlogin AND NOT rolsuper AND rolname <> 'app' AND c.oid >= 16384 AND relkind IN ('r', 'p', 'v') AND CASE verb
			WHEN 'policy' THEN relrowsecurity AND NOT rolbypassrls AND CASE
				WHEN relforcerowsecurity THEN c.oid IN (SELECT polrelid FROM pg_policy WHERE polroles <> '{0}')
				ELSE NOT pg_has_role(r.oid, relowner, 'USAGE') END
			ELSE relacl IS NOT NULL AND NOT EXISTS (SELECT FROM pg_roles m WHERE pg_has_role(r.oid, m.oid, 'MEMBER') AND CASE
				WHEN verb IN ('delete', 'truncate') THEN has_table_privilege(m.oid, c.oid, verb)
				ELSE has_any_column_privilege(m.oid, c.oid, verb) END) END
	UNION ALL SELECT 'limit', rolname, 'object ' || lower(name) FROM pg_roles r, (
		SELECT 'routine', oid, proname FROM pg_proc WHERE proacl IS NOT NULL
		UNION ALL SELECT 'sequence', oid, relname FROM pg_class WHERE relkind = 'S' AND relacl IS NOT NULL
		UNION ALL SELECT 'schema', oid, nspname FROM pg_namespace WHERE nspacl IS NOT NULL
		UNION ALL SELECT 'column', c.oid, relname FROM pg_class c JOIN pg_attribute ON attrelid = c.oid WHERE attacl IS NOT NULL
		) guarded (kind, id, name)
		WHERE rolcanlogin AND NOT rolsuper AND rolname <> 'app' AND (id >= 16384 OR name LIKE 'pg%advisory%')
		AND NOT EXISTS (SELECT FROM pg_roles m WHERE pg_has_role(r.oid, m.oid, 'MEMBER') AND CASE kind
			WHEN 'routine' THEN has_function_privilege(m.oid, id, 'EXECUTE')
			WHEN 'sequence' THEN has_sequence_privilege(m.oid, id, 'USAGE, UPDATE')
			WHEN 'schema' THEN has_schema_privilege(m.oid, id, 'USAGE')
			ELSE has_table_privilege(m.oid, id, 'SELECT') AND has_table_privilege(m.oid, id, 'UPDATE') END)
	ORDER BY 1, 2, 3`

// impureFunctions selects the functions of a schema that read a table or the clock, or call a volatile function of the server's, also
// through others.
const impureFunctions = `WITH RECURSIVE own AS (
		SELECT lower(proname) name, provolatile, body, ARRAY(SELECT m[1] FROM regexp_matches(body, '(\w+)"?\s*\(', 'g') m) calls
		FROM pg_proc p, lower(concat(prosrc, pg_get_function_sqlbody(p.oid))) body
		WHERE p.oid >= 16384 AND prolang IN (SELECT oid FROM pg_language WHERE lanname IN ('sql', 'plpgsql'))
	), impure AS (
		SELECT name, provolatile FROM own
		WHERE calls && '{now,statement_timestamp,transaction_timestamp}' OR body ~ '\m(current_(date|time|timestamp)|localtime(stamp)?)\M'
			OR EXISTS (SELECT FROM pg_proc b WHERE b.proname = ANY (calls::name[]) AND b.oid < 16384 AND b.provolatile = 'v')
			OR EXISTS (SELECT FROM regexp_matches(body, '\m(?:from|join)[\s(]+(?:"?\w+"?\.)?"?(\w+)', 'g') m, pg_class c
				WHERE c.oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm', 'S') AND lower(relname) = m[1])
		UNION SELECT own.name, own.provolatile FROM own JOIN impure ON impure.name = ANY (calls)
	) SELECT * FROM impure`

// accessLimit is a verb that a role may not use on a table, or "policy" if row security applies to it. A table without any
// GRANT limits no verb, since many projects grant outside their schema. With "object" it names a routine, a sequence or a schema
// that the role may not use, or a table of which it may use only some columns.
type accessLimit struct{ verb, table string }

// schemaInputs holds what a schema uses that has to be reported.
type schemaInputs struct {
	// always acts on every session, and byName on the statements that have some word, or with "login ROLE" on those logins.
	// "constraint NAME" is for the statements that violate it.
	always []input
	byName map[string][]input
	// defined is the set of the names that the schema defines, which may look like the server's own.
	defined map[string]bool
	// asksForDraw is the set of the routines that call lastval or currval before they can have drawn a value.
	asksForDraw map[string]bool
	// raisesIsolation means that transactions have a stronger level than read committed by default.
	raisesIsolation bool
	// limits holds those of each role that can log in.
	limits map[string][]accessLimit
	// wrappers and triggers are for [sqldb.LinkChecks].
	wrappers, triggers []sqldb.Definition
}

func (db *instance) loadInputs() error {
	rows, err := db.query(schemaInputQuery)
	if err != nil {
		return err
	}
	db.inputs = newSchemaInputs(rows)
	return db.checkUUIDs()
}

const unseededUUIDs = "uuid-ossp in this build of PostgreSQL"

// checkUUIDs tries whether the preloaded library is behind uuid-ossp, which can be built on three different ones.
func (db *instance) checkUUIDs() error {
	const nodeOfObserver = "a8397b1dcdaf" // SplitMix64 begins with this for the seed 0.
	found, err := db.query("SELECT oid::regprocedure FROM pg_proc WHERE prosrc = 'uuid_generate_v1' AND probin LIKE '%uuid-ossp'")
	if err != nil || len(found) == 0 {
		return err
	}
	drawn, err := db.query("SELECT " + found[0][0])
	if err == nil && !strings.HasSuffix(drawn[0][0], nodeOfObserver) {
		db.inputs.always = append(db.inputs.always, input{behaviours, unseededUUIDs})
	}
	return err
}

func newSchemaInputs(rows [][]string) schemaInputs {
	s, code := schemaInputs{byName: map[string][]input{}, defined: map[string]bool{}}, make([]sqltext.Tokens, len(rows))
	s.limits, s.asksForDraw = map[string][]accessLimit{}, map[string]bool{}
	for i, row := range rows {
		switch kind, name, text := row[0], row[1], row[2]; kind {
		case "extension":
			s.always = append(s.always, input{extensions, name})
		case "setting":
			s.always = slices.Concat(s.always, []input{setting(name, text)}, unsharedInputs(name, text))
			s.raisesIsolation = s.raisesIsolation || name == "default_transaction_isolation" && strongIsolation.MatchString(text)
		case "system":
			if settings.Support(name) != declared.Harmless {
				s.always = append(s.always, input{behaviours, "ALTER SYSTEM SET " + name})
			}
		case "behaviour":
			s.add(name, []input{{behaviours, text}})
		case "limit":
			verb, table, _ := strings.Cut(text, " ")
			s.limits[name] = append(s.limits[name], accessLimit{verb, table})
		case "privileged":
			if settings.Support(text) != declared.Harmless {
				s.add(name, []input{{behaviours, "ALTER ROLE SET " + text}})
			}
		case "trigger":
			code[i] = sqltext.Split(text)
			s.triggers = append(s.triggers, sqldb.Definition{Name: name, Body: code[i]})
		default:
			code[i], s.defined[name] = sqltext.Split(text), true
			s.wrappers = append(s.wrappers, sqldb.Definition{Name: name, Body: code[i]})
		}
	}
	for i, row := range rows {
		for _, name := range (statement{sql: row[2]}).sessionState(code[i]) {
			s.add(row[1], []input{{pooledState, name}})
		}
	}
	for grown := true; grown; { // Each round follows the calls one level further.
		grown = false
		for _, routine := range s.wrappers {
			i := slices.IndexFunc(routine.Body, s.isLastValue)
			if i >= 0 && !routine.Body[:i].Has("nextval", "setval", "insert", "merge") && !s.asksForDraw[routine.Name] {
				s.asksForDraw[routine.Name], grown = true, true
			}
		}
		for i, row := range rows {
			body := statement{sql: row[2]}
			names := body.names(code[i])
			for _, inner := range code[i].Statements() {
				names = slices.Concat(names, lastValueNames(inner))
			}
			grown = s.add(row[1], s.expand(names, body.innerInputs(code[i]))) || grown
		}
	}
	return s
}

// unsharedInputs returns those of the [unsharedSettings] that can matter, if a setting is that list.
func unsharedInputs(name, value string) (found []input) {
	if name != unsharedSettings {
		return nil
	}
	for unshared := range strings.FieldsSeq(value) {
		if settings.Support(unshared) != declared.Harmless {
			found = append(found, input{behaviours, "the setting " + unshared + " of only some databases"})
		}
	}
	return found
}

// isLastValue reports whether a function needs a value that its session has drawn before.
func (s schemaInputs) isLastValue(name string) bool {
	return name == "lastval" || name == "currval" || s.asksForDraw[name]
}

// add keeps the inputs that a result would name, and reports whether any is new.
func (s schemaInputs) add(name string, inputs []input) (grown bool) {
	for _, in := range inputs {
		support := in.list.Support(in.name)
		if support != declared.Simulated && support != declared.Harmless && !slices.Contains(s.byName[name], in) {
			s.byName[name], grown = append(s.byName[name], in), true
		}
	}
	return grown
}

// expand returns the inputs of some SQL, with those of what it names in place of the schema's own routines.
func (s schemaInputs) expand(tokens sqltext.Tokens, own []input) []input {
	all := slices.DeleteFunc(own, func(in input) bool { return in.list == functions && s.defined[in.name] })
	for _, word := range tokens {
		all = append(all, s.byName[word]...)
	}
	return all
}

// names adds to the tokens of a statement the sequences that it draws from, which are in literals.
func (s statement) names(tokens sqltext.Tokens) sqltext.Tokens {
	if !tokens.Has("nextval") {
		return tokens
	}
	all, values := slices.Clone(tokens), sqltext.Values(s.sql, s.parameters)
	for i, word := range tokens {
		if word == "nextval" && i+2 < len(values) {
			all = append(all, sqltext.Split(values[i+2])...)
		}
	}
	return all
}
