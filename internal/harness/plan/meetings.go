package plan

import (
	"fmt"
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/runner"
)

// meeting is an interleaving of two copies, with its pairing.
type meeting struct {
	pairing
	*runner.Run
}

// harmless returns the interleavings of two copies that have run to their end, unless their pairing has shown a bug.
func (t *Planner) harmless(interleaved []Outcome) (meetings []meeting) {
	buggy := map[string]bool{}
	for _, result := range interleaved {
		for _, r := range result.Runs {
			first, second := t.operationOf(r.Case, 0), t.operationOf(r.Case, 1)
			if min(first, second) >= 0 {
				m := meeting{pairing{first: t.Operations[first], second: t.Operations[second]}, r}
				meetings, buggy[m.id()] = append(meetings, m), buggy[m.id()] || r.Buggy
			}
		}
	}
	return slices.DeleteFunc(meetings, func(m meeting) bool { return buggy[m.id()] || !m.IsWhole() })
}

func idOf(o discover.Operation) string { return fmt.Sprint(o.Program, o.Positions) }

func (p pairing) id() string { return idOf(p.first) + idOf(p.second) }

// operationOf returns the number of the operation that a client has in an interleaving, or -1.
func (t *Planner) operationOf(c runner.Case, client int) int {
	var positions []int
	for _, turn := range c.Turns {
		if turn.Client == client && turn.Delay != runner.Never {
			positions = append(positions, turn.Position)
		}
	}
	return slices.IndexFunc(t.Operations, func(o discover.Operation) bool {
		return o.Program == c.ProgramOf(client) && slices.Equal(o.Positions, positions)
	})
}

// canRepeat reports whether the operations of a pairing can be made to work once more at any time.
func canRepeat(t *discover.Profile, p pairing) bool {
	return t.CanRepeat(p.first) && t.CanRepeat(p.second)
}

// switchEverywhere runs a pairing with each single switch.
func (w *tester) switchEverywhere(p pairing) {
	for _, places := range switchPointsOf(p) {
		w.switchOnce(p, places)
	}
}

// switchTwice runs a pairing with a switch at each of some places, and with each second switch after those.
func (w *tester) switchTwice(p pairing, places []switchPoint) {
	for _, secondSwitch := range w.switchOnce(p, places) {
		secondSwitch.run(w)
	}
}
