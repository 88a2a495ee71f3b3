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

func (c *conn) checkDeployment(s statement, tokens sqltext.Tokens) {
	use := c.current.Use()
	for _, name := range c.sharedBy(tokens) {
		if c.current.UsesOtherDatabase(name, c.database) {
			behaviours.Check(use, "the use of "+name+" in two PostgreSQL databases")
		}
		behaviours.CheckIf(c.current.UsesOtherAddress(c.address), use, severalAddresses)
	}
	if c.server.Pooler != "" {
		executed := withoutBodies(tokens)
		if slices.ContainsFunc(executed.Statements(), func(t sqltext.Tokens) bool { return t[0] == "do" }) {
			executed = tokens
		}
		pooledState.Check(c.current.UseOfServer(), s.sessionState(executed)...)
		mayHaveDrawn := c.transaction.mayDraw || c.current.Tokens.Has("insert", "nextval")
		pooledState.CheckIf(tokens.Has("lastval", "currval") && !mayHaveDrawn, c.current.UseOfServer(), lastValue)
	}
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
	if !tokens.Has("set", "set_config", "listen", "prepare", "temp", "temporary", "hold", "execute", "do") {
		return nil
	}
	values := sqltext.Values(s.sql, s.parameters)
	set := func(in input, isLiteral bool) {
		name, _, _ := strings.Cut(in.name, "=")
		if name == "characteristics" || name == "default_transaction_isolation" {
			if isLiteral && !strongIsolation.MatchString(strings.Join(values, " ")) {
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
			set(setting(values[i+2], ""), tokens[min(i+4, end-1)] == "?")
		case begins && (word == "listen" || word == "prepare"):
			names = append(names, strings.ToUpper(word))
		case word == "create" && next.Has("temp", "temporary") && !tokens.Has("drop"), word == "with" && next.Has("hold"):
			names = append(names, "a temporary table or a held cursor")
		}
	}
	return names
}

var strongIsolation = regexp.MustCompile(`(?i)serializable|repeatable`)
