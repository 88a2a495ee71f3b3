package sqldb

import (
	"slices"

	"locksim/internal/harness/protocol/sqldb/sqltext"
	"locksim/internal/simulator/database"
)

// kind returns what a call does, as far as its text tells.
func (c *Call) kind() (kind database.Kind) {
	if c.Tokens.LocksRows() || c.server.product.LockArguments(c.identity) != "" {
		return database.Lock
	}
	for _, statement := range c.Tokens.Statements() {
		kind = max(kind, kindOf(statement))
	}
	return kind
}

func kindOf(statement sqltext.Tokens) database.Kind {
	switch verb := statement[:1]; {
	case statement[:min(3, len(statement))].Has("temporary", "temp") && verb.Has("create", "drop"):
		return database.Plain
	case verb.Has("drop"), verb.Has("alter") && statement.Has("drop") && !statement.Has("add"):
		return database.Drop
	case verb.Has("create", "alter", "rename", "comment", "grant", "revoke"), verb.Has("do") && statement.Has("create", "alter", "drop"):
		return database.Define
	case verb.Has("truncate"):
		return database.Truncate
	case verb.Has("lock"):
		return database.Lock
	case verb.Has("delete"):
		return database.Delete
	case verb.Has("replace"), verb.Has("insert") && statement.Has("conflict", "ignore"):
		return database.Upsert
	case verb.Has("insert"):
		return database.Insert
	case verb.Has("update", "merge", "call"), verb.Has("with") && statement.Has("insert", "update", "delete"):
		return database.Update
	case verb.Has("select", "with", "show", "describe", "table") && !statement.UsesServerClock() && !statement.Has("nextval", "set_config"):
		return database.Query
	}
	return database.Plain
}

// changedTable returns the name of the first table whose rows some statements change, or "".
func changedTable(tokens sqltext.Tokens) string {
	i := slices.IndexFunc(tokens, func(token string) bool { return token == "insert" || token == "update" || token == "delete" })
	if i < 0 {
		return ""
	}
	for rest := tokens[i+1:]; len(rest) > 0; rest = rest[1:] {
		qualifies := len(rest) > 1 && rest[1] == "."
		if !qualifies && !rest[:1].Has("into", "from", "only", "ignore", ".") {
			return rest[0]
		}
	}
	return ""
}
