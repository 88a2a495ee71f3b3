package redis

import (
	"strconv"
	"strings"
)

// A node knows the keys of all its databases under qualified names. In database 0, which holds nearly
// all locks, that is the name itself. Elsewhere it has a suffix, so that keys still sort by name.

// databaseMark is not valid UTF-8, and too long to occur in a binary key by chance.
const databaseMark = "\x00\xffdatabase "

func qualify(database int, name string) string {
	if database == 0 {
		return name
	}
	return name + databaseMark + string(rune('a'+database))
}

func unqualify(key string) (database int, name string) {
	if name, letter, found := strings.Cut(key, databaseMark); found && len(letter) == 1 {
		return int(letter[0] - 'a'), name
	}
	return 0, key
}

func qualifyAll(database int, names []string) []string {
	if database == 0 {
		return names
	}
	keys := make([]string, len(names))
	for i, name := range names {
		keys[i] = qualify(database, name)
	}
	return keys
}

// nameOf returns what clients and the history call a key.
func nameOf(key string) string {
	_, name := unqualify(key)
	return name
}

// key returns the qualified name of the command's first argument.
func (x *execution) key() string { return qualify(x.database, x.args[1]) }

// selected returns the session's database. A client without a session has database 0.
func (s *session) selected() int {
	if s == nil {
		return 0
	}
	return s.database
}

func (s *session) selectDatabase(index string) Reply {
	switch n, ok := parseInteger(index); {
	case !ok:
		return notInteger
	case s.cluster && n != 0:
		return "-ERR SELECT is not allowed in cluster mode\r\n"
	case n < 0 || n > 15:
		return "-ERR DB index is out of range\r\n"
	default:
		s.database = int(n)
		return okay
	}
}

// use selects the database on which the engine's other methods work.
func (e *engine) use(database int) {
	if database != e.selected {
		e.run("SELECT", strconv.Itoa(database))
		e.selected, e.db = database, e.mini.DB(database)
	}
}

// locate selects the database of a qualified key, and returns the key's name in it.
func (e *engine) locate(key string) string {
	database, name := unqualify(key)
	e.use(database)
	return name
}

// flush serves FLUSHDB and FLUSHALL, whose option SYNC miniredis lacks.
func (e *engine) flush(x *execution) Reply {
	if options := x.args[1:]; len(options) > 1 || len(options) == 1 && indexFold([]string{"SYNC", "ASYNC"}, options[0]) < 0 {
		return syntaxError
	}
	return e.run(x.name)
}
