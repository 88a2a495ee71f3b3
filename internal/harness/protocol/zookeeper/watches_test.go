package zookeeper_test

import (
	"testing"

	"locksim/internal/testing/guesttest"
)

func TestWatchThatCanMergeChangesIsListed(t *testing.T) {
	const recursive = 1
	node := func(name string) request { return creation(create, name, "", persistent) }
	ticket := creation(create, "/lock/", "", ephemeral|sequential)
	pulse := func(name string) []request {
		return []request{{exists, name, true}, node(name), {exists, name, true}, {remove, name, -1}}
	}
	for name, test := range map[string]struct {
		want  string
		steps []request
	}{
		"children":        {"merges", []request{node("/q"), {getChildren, "/q", true}, node("/q/a")}},
		"no watch":        {"", []request{node("/q"), {getChildren, "/q", false}, node("/q/a")}},
		"recursive watch": {"", []request{{addWatch, "/q", recursive}, node("/q"), node("/q/a"), {remove, "/q/a", -1}}},
		"queue of a lock": {"", []request{node("/lock"), {getChildren, "/lock", true}, ticket}},
		"signal":          {"merges", pulse("/go")},
		"barrier":         {"", pulse("/go")[:2]},
		"lock":            {"", pulse("/lock")},
	} {
		t.Run(name, func(t *testing.T) {
			requireListed(t, test.want, withLock(t, func(p *guesttest.Process) {
				c := connect(t, p, "n1", longTimeout)
				for _, step := range test.steps {
					c.call(step)
				}
			}))
		})
	}
}
