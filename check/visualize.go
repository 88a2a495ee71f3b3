package check

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"locksim/history"
)

// Visualize writes porcupine's interactive HTML view of the check that [Porcupine]
// performs: one row per client, the longest linearization found, and the injected
// faults as annotations. It fails if the check needs more than maxSteps steps,
// because an unfinished search would look like a violation.
func Visualize(w io.Writer, h *history.History, maxSteps int) error {
	r := Read(h)
	var partitions [][]porcupine.Operation
	for ops := range r.operationsByLock() {
		partitions = append(partitions, cloneOperations(ops))
	}
	annotations := faultAnnotations(h)
	if len(partitions) == 0 {
		annotations = append(annotations, porcupine.Annotation{Tag: "note", Description: "no lock operation succeeded"})
	}
	bounded := machine{left: maxSteps}
	for _, ops := range partitions {
		porcupine.CheckOperations(bounded.model(), ops)
	}
	if bounded.left < 0 {
		return fmt.Errorf("the history is too large to visualize: porcupine exceeded its budget of %d steps", maxSteps)
	}
	assignRows(partitions)

	// Porcupine searches partitions concurrently, so each step gets its own
	// counter. The loop above has shown that every search ends.
	model := bounded.model()
	model.Step = func(s, input, output any) (bool, any) {
		unbounded := machine{left: math.MaxInt}
		return unbounded.model().Step(s, input, output)
	}
	model.Partition = func([]porcupine.Operation) [][]porcupine.Operation { return partitions }
	model.DescribeOperation = func(input, _ any) string { return r.describeClaim(input.(*claim)) }
	model.DescribeState = describeState

	_, info := porcupine.CheckOperationsVerbose(model, slices.Concat(partitions...), 0)
	// Porcupine collects partial linearizations from a map. Sorting them makes the
	// page the same bytes on every run.
	for _, partials := range info.PartialLinearizations() {
		slices.SortFunc(partials, slices.Compare)
	}
	info.AddAnnotations(annotations)
	return porcupine.Visualize(model, info, w)
}

// assignRows gives each client a row, in order of first appearance.
func assignRows(partitions [][]porcupine.Operation) {
	rows := map[*client]int{}
	for _, ops := range partitions {
		for i := range ops {
			c := ops[i].Input.(*claim).client
			if _, known := rows[c]; !known {
				rows[c] = len(rows)
			}
			ops[i].ClientId = rows[c]
		}
	}
}

// describeClaim labels an operation, as in "c1 acquire(job) at 0s → ok, lease until 9.898s".
func (r *Record) describeClaim(c *claim) string {
	verb := map[history.Verb]string{
		history.Acquire: "acquire", history.Extend: "renew", history.Release: "release", history.Read: "read",
	}[c.verb]
	return fmt.Sprintf("%s %s(%s) at %s → %s", c.client.name, verb, r.locks[c.lock], r.at(c.operation.call), describeOutcome(c))
}

func describeOutcome(c *claim) string {
	switch {
	case c.outcome == history.Unknown:
		return "no reply, confirmed later"
	case c.act == notHeld:
		return "not held"
	case c.act == nobody:
		return "free"
	case c.act == heldBy:
		return "held by " + holderName(c.grant)
	case c.act == released:
		return "ok"
	}
	text := "ok, " + describeLease(c.until)
	if c.token != 0 {
		text += fmt.Sprintf(", token %d", c.token)
	}
	return text
}

func describeLease(until time.Duration) string {
	if until == history.Forever {
		return "no TTL"
	}
	return "lease until " + until.String()
}

// describeState returns HTML, because porcupine inserts it into a tooltip unescaped.
func describeState(s any) string {
	var names []string
	for _, g := range s.(state).holders() {
		names = append(names, holderName(g))
	}
	if names == nil {
		return "free"
	}
	return "held by " + html.EscapeString(strings.Join(names, ", "))
}

func holderName(g *grant) string {
	if g.client == nil {
		return "an unknown client"
	}
	return g.client.name
}

// faultAnnotations marks each fault from its injection to its end, in a row per machine.
func faultAnnotations(h *history.History) []porcupine.Annotation {
	type faultKey struct{ who, line string }
	var annotations []porcupine.Annotation
	active := map[faultKey]int{}
	for i := range h.Events {
		e := &h.Events[i]
		key, position := faultKey{e.Who, e.Value}, int64(eventPos(int32(i)))
		switch e.Kind {
		case history.Fault:
			active[key] = len(annotations)
			annotations = append(annotations, porcupine.Annotation{
				Tag:             "fault: " + e.Who,
				Start:           position,
				Description:     fmt.Sprintf("%s at %s", cmp.Or(e.Value, e.Why), e.At),
				Details:         e.Why,
				BackgroundColor: "#ffd9de",
			})
		case history.Heal:
			if index, ok := active[key]; ok {
				annotations[index].End = position
				delete(active, key)
			}
		}
	}
	return annotations
}

// cloneOperations copies operations together with their claims.
func cloneOperations(ops []porcupine.Operation) []porcupine.Operation {
	ops = slices.Clone(ops)
	for i := range ops {
		ops[i].Input = new(*ops[i].Input.(*claim))
	}
	return ops
}
