package read

import (
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/base/intern"
	"locksim/internal/logs/oplog"
)

// nameTable interns the names of a log as it spells them.
type nameTable struct{ intern.Table }

func newNameTable() nameTable {
	var t nameTable
	t.Add("")
	return t
}

func (t *nameTable) intern(name string) oplog.NameID {
	if name == "" {
		return 0
	}
	id, known := t.Find(name)
	if !known {
		id = t.Add(strings.Clone(name))
	}
	return oplog.NameID(id)
}

// escaped returns the names with their control characters escaped, once for every output.
func (t *nameTable) escaped() []string {
	names := make([]string, len(t.Names()))
	for i, name := range t.Names() {
		names[i] = escape.Line(name)
	}
	return names
}
