package postgres

import (
	"regexp"
	"slices"
	"strings"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// This file finds what is one here and several in production: databases, servers, and sessions behind a pooler.

// sharedBy returns the tables that a statement names, with the advisory locks as one more.
func (c *conn) sharedBy(s sqltext.Tokens) (names []string) {
	tables := c.server.Instance().(*instance).tableNames
	for _, word := range s {
		if tables[word] {
			names = append(names, word)
		} else if strings.Contains(word, "_advisory_") && !strings.HasSuffix(word, "_all") {
			names = append(names, "advisory locks")
		}
	}
	return names
}

// poolerAddress matches the usual host names of poolers, and the ports of PgBouncer and Supavisor.
var poolerAddress = regexp.MustCompile(`bouncer|pooler|pgcat|:(6432|6543)$`)

func (c *conn) checkDeployment(s statement, tokens sqltext.Tokens) {
	use := c.current.Use()
	for _, name := range c.sharedBy(tokens) {
		if c.current.UsesOtherDatabase(name, c.database) {
			behaviours.Check(use, "the use of "+name+" in two PostgreSQL databases")
		}
		behaviours.CheckIf(c.current.UsesOtherAddress(c.address), use, severalAddresses)
		behaviours.CheckIf(c.server.Pooler == "" && poolerAddress.MatchString(c.address), use, unnamedPooler)
	}
	if c.server.Pooler != "" {
		executed := withoutBodies(tokens)
		if slices.ContainsFunc(executed.Statements(), func(t sqltext.Tokens) bool { return t[0] == "do" }) {
			executed = tokens
		}
		pooledState.Check(c.current.UseOfServer(), slices.DeleteFunc(s.sessionState(executed), c.isDefault)...)
		pooledState.CheckIf(c.usesEarlierDraw(s, tokens), c.current.UseOfServer(), lastValue)
	}
}

// isDefault reports whether every session of the pool has some state anyway.
func (c *conn) isDefault(state string) bool {
	return state == weakerIsolation && !c.schemaInputs().raisesIsolation &&
		!strongIsolation.MatchString(c.server.Instance().(*instance).roleOptions[c.user])
}

// usesEarlierDraw reports whether a statement asks for a value of a sequence that its own transaction has not drawn.
func (c *conn) usesEarlierDraw(s statement, tokens sqltext.Tokens) bool {
	schema := c.schemaInputs()
	if !slices.ContainsFunc(tokens, schema.isLastValue) {
		return false
	}
	var filled sqltext.Tokens
	inserted := false
	mayDraw := func(word string) bool { return schema.defined[word] && !schema.asksForDraw[word] }
	for _, step := range slices.Concat(c.transaction.steps, c.current.Tokens.Statements()) {
		if step.Has("nextval", "setval") || slices.ContainsFunc(step, mayDraw) {
			return false
		}
		if step.Has("insert", "merge") {
			filled = append(filled, step.Targets()...)
			asks := slices.IndexFunc(step, schema.isLastValue)
			inserted = inserted || asks < 0 || step[:asks].Has("returning")
		}
	}
	values := sqltext.Values(s.sql, s.parameters)
	for i, word := range tokens {
		if !schema.isLastValue(word) {
			continue
		}
		owner := c.tableOfSequence(values[i:min(i+2+len(tokens[i:].Arguments(word)), len(values))])
		// An insert into another table may draw too, through a trigger or a shared sequence.
		if !filled.Has(owner) && (!inserted || c.transaction.everFilled.Has(owner)) {
			return true
		}
	}
	return false
}

// tableOfSequence returns the table that a call of currval names, as in orders_id_seq or through pg_get_serial_sequence, or "".
func (c *conn) tableOfSequence(call []string) string {
	tables := c.server.Instance().(*instance).tableNames
	for _, word := range sqltext.Split(strings.Join(call, " ")) {
		if table := strings.TrimSuffix(word, "_id_seq"); tables[table] {
			return table
		}
	}
	return ""
}

// checkBinding reports a prepared statement that a real pooler may have left on another server connection.
func (c *conn) checkBinding(name string) {
	if c.server.Pooler == "" || c.server.Building || c.client.Role() != protocol.Subject {
		return
	}
	use := c.current.UseOfServer()
	pooledState.CheckIf(name != "", use, namedStatement)
	pooledState.CheckIf(name == "" && c.lastParse != c.current && !c.transaction.open, use, unnamedStatement)
}

// sessionState returns what a statement or a routine leaves in its session beyond the transaction, apart from locks.
func (s statement) sessionState(tokens sqltext.Tokens) (names []string) {
	if !tokens.Has("set", "set_config", "listen", "prepare", "temp", "temporary", "pg_temp", "hold", "execute", "do") {
		return nil
	}
	values := sqltext.Values(s.sql, s.parameters)
	set := func(in input, isLiteral bool) {
		name, _, _ := strings.Cut(in.name, "=")
		if name == "characteristics" || name == "default_transaction_isolation" {
			if text := strings.ToLower(strings.Join(values, " ")); isLiteral && !strongIsolation.MatchString(text) {
				if strings.Contains(text, "committed") {
					names = append(names, weakerIsolation)
				}
				if strings.Contains(text, "read only") {
					names = append(names, "SET default_transaction_read_only")
				}
				return
			}
		}
		if in.list == settings && settings.Support(name) != declared.Harmless {
			names = append(names, "SET "+name)
		}
	}
	for i, word := range tokens {
		begins, next := i == 0 || tokens[i-1:i].Has(";", "begin", "then", "else", "loop"), tokens[i+1:min(i+2, len(tokens))]
		switch end := i + 2 + len(tokens[i:].Arguments("set_config")); {
		case (word == "execute" || word == "do" || word == "(" && tokens[max(0, i-2):i].Has("execute")) && next.Has("?"):
			text := strings.ReplaceAll(values[i+1], "''", "'")
			names = append(names, statement{sql: text}.sessionState(sqltext.Split(text))...)
		case begins && word == "set" && !next.Has("local", "transaction", "constraints"):
			set(settingIn(values[i+1:]), true)
		case end > i+2 && tokens[i+2] == "?" && !slices.Contains([]string{"true", "t", "\x01"}, values[end-1]):
			set(setting(values[i+2], ""), tokens[min(i+4, end-1)] == "?" && !tokens[i:end].Has("|"))
		case begins && (word == "listen" || word == "prepare"):
			names = append(names, strings.ToUpper(word))
		case createsTemporary(tokens, i) && !tokens[i:].Has("drop"), word == "with" && next.Has("hold"):
			names = append(names, "a temporary table or a held cursor")
		}
	}
	return names
}

// createsTemporary reports whether the token at some position makes a new object a temporary one.
func createsTemporary(tokens sqltext.Tokens, i int) bool {
	before, lastTwo := tokens[max(0, i-1):i], tokens[max(0, i-2):i]
	selectsInto := before.Has("into") && !lastTwo.Has("insert", "merge")
	switch tokens[i] {
	case "temp", "temporary": // PL/pgSQL can select into a variable of that name.
		isVariable := tokens[i+1:min(i+2, len(tokens))].Has("from", ";", ",")
		return before.Has("create", "replace", "local", "global") || selectsInto && !isVariable
	case "pg_temp":
		return selectsInto || lastTwo.Has("create", "replace") || lastTwo.String() == "not exists"
	}
	return false
}

var strongIsolation = regexp.MustCompile(`(?i)serializable|repeatable`)
