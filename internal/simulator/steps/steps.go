// Package steps names the steps at which a fault can be anchored, and explains why an anchor was
// never reached.
package steps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/base/spelling"
)

// Verbs are the verbs of a script.
var Verbs = []string{"until", "acquire", "try", "extend", "watch", "look", "check", "work", "once", "read", "write", "claim", "mint", "do", "program", "release"}

// unrecorded are the steps of the kernel and of programs, which the history does not list.
var unrecorded = []string{"send", "receive", "sleep", "now", "request", "reply"}

// stepAnchor matches an anchor such as "before c1.write#1".
var stepAnchor = regexp.MustCompile(`^(?:before|after) ([^.]+)\.(.+)#\d+$`)

// Unknown reports whether an anchor names a step that no script, program or built-in lock has. A
// custom lock may have it, so this means a typo only in a run that never reached the anchor.
func Unknown(anchor string) bool {
	m := stepAnchor.FindStringSubmatch(anchor)
	return m != nil && !slices.Contains(Verbs, m[2]) && !slices.Contains(unrecorded, m[2])
}

// Explain lists the anchors that a run never reached, each with what happened instead.
func Explain(missed []string, h *history.History) string {
	explained := slices.Clone(missed)
	for i, anchor := range missed {
		if hint := hint(anchor, h); hint != "" {
			explained[i] += " (" + hint + ")"
		}
	}
	return strings.Join(explained, ", ")
}

func hint(anchor string, h *history.History) string {
	m := stepAnchor.FindStringSubmatch(anchor)
	if m == nil {
		return "the run ended at " + h.End.String()
	}
	process, step := m[1], m[2]
	var occurred []string
	for i := range h.Events {
		if e := &h.Events[i]; e.Kind == history.Step && e.Who == process {
			occurred = append(occurred, e.Value)
		}
	}
	switch {
	case Unknown(anchor):
		nearest := spelling.Nearest(step, slices.Concat(occurred, unrecorded))
		return fmt.Sprintf("no such step: the nearest is %s.%s", process, nearest)
	case len(occurred) == 0:
		return ""
	case slices.Contains(occurred, step):
		return fmt.Sprintf("%s had fewer %s steps", process, step)
	}
	return fmt.Sprintf("%s's last step was %s", process, occurred[len(occurred)-1])
}
