package etcd

import (
	"fmt"
	"strings"

	"locksim/internal/harness/protocol/pb"
)

var verbs = map[pb.Number]string{opRange: "get", opPut: "put", opDelete: "delete"}

// String describes a transaction for a timeline, without its values.
func (t transaction) String() string {
	var keys, steps []string
	for _, c := range t.conditions {
		keys = append(keys, c.String())
	}
	for _, op := range t.then {
		steps = append(steps, verbs[op.kind]+" "+op.String())
	}
	if len(keys) == 0 {
		return strings.Join(steps, "; ")
	}
	return fmt.Sprintf("txn on %s {%s}", strings.Join(keys, ", "), strings.Join(steps, "; "))
}

func (s span) String() string {
	if s.end != "" {
		return s.key + "..."
	}
	return s.key
}

// summarize describes an outcome for a timeline.
func (t transaction) summarize(o outcome) string {
	switch {
	case !o.succeeded:
		return "compare failed"
	case len(t.conditions) > 0 || len(o.results) != 1 || o.results[0].kind == opPut:
		return "OK"
	}
	return fmt.Sprintf("%d found", len(o.results[0].kvs))
}
