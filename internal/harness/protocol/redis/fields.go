package redis

import (
	"maps"
	"slices"
	"strings"

	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

// insertionOrder is the option with which a hash lists its oldest field first, as a small real one does. It is for the
// programs that take locks by those names, which the sorted order of the model would save from a deadlock.
const insertionOrder = "hash-insertion-order"

// insertions numbers the fields of all hashes.
type insertions struct {
	count   int
	numbers map[hashField]int
}

type hashField struct{ service, key, name string }

func listsFields(command string) bool {
	return strings.EqualFold(command, "HKEYS") || strings.EqualFold(command, "HVALS") || strings.EqualFold(command, "HGETALL")
}

func (c *conn) noteInsertions(a redistap.Access) {
	if a.Name[0] != 'H' || len(a.After.Members) <= len(a.Before.Members) || !c.client.Option(insertionOrder) {
		return
	}
	seen := sim.PerRun[insertions](c.client.Process().World())
	if seen.numbers == nil {
		seen.numbers = map[hashField]int{}
	}
	for pair := range slices.Chunk(a.Args[2:], 2) {
		if _, existed := a.Before.Members[pair[0]]; !existed {
			seen.count++
			seen.numbers[hashField{c.endpoint.Name, a.Key, pair[0]}] = seen.count
		}
	}
}

// inInsertionOrder returns the reply to a command that lists fields.
func (c *conn) inInsertionOrder(result redistap.Result) string {
	if len(result.Accesses) != 1 || result.Reply[0] == '-' {
		return result.Reply
	}
	a, seen := result.Accesses[0], sim.PerRun[insertions](c.client.Process().World())
	number := func(name string) int { return seen.numbers[hashField{c.endpoint.Name, a.Key, name}] }
	names := slices.Sorted(maps.Keys(a.After.Members))
	slices.SortStableFunc(names, func(x, y string) int { return number(x) - number(y) })
	parts := strings.SplitAfterN(result.Reply, "\n", 2)[:1]
	for _, name := range names {
		if a.Name != "HVALS" {
			parts = append(parts, resp.Bulk(name))
		}
		if a.Name != "HKEYS" {
			parts = append(parts, resp.Bulk(a.After.Members[name]))
		}
	}
	return strings.Join(parts, "")
}
