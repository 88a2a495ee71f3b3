package judge

import (
	"slices"

	"locksim/check"
	"locksim/history"
)

// Trace judges a simulator trace, which leaves nothing open to interpretation.
func Trace(h *history.History) (*Result, error) {
	d := &draft{record: check.Read(h)}
	d.Events, d.Verdicts = h, new(d.record.Verdict())
	switch statuses, truncated := statusesOf(d.Verdicts), truncation(h); {
	case statuses.violated():
		d.Outcome = Fail
	case truncated != "":
		d.withholdPass("the trace looks truncated: " + truncated)
	case slices.Contains(statuses[:], check.Unknown):
		d.withholdPass("the run hit its event limit")
	case !slices.ContainsFunc(h.Events, func(e history.Event) bool { return e.Outcome == history.OK || e.Kind == history.Effect }):
		d.withholdPass("no operation succeeded in this trace, so nothing was checked")
	case h.Stopped != history.Quiet:
		d.note("The run ended at its horizon, so a truncated trace would look the same. " +
			"To be sure, compare the file's SHA-256 with the run's trace_sha256.")
	}
	if err := d.finish(); err != nil {
		return nil, err
	}
	return &d.Result, nil
}

// truncation returns the evidence that the end of a trace is missing, or "" if there is none. A trace
// does not state its length, because users pin the hashes of its bytes.
func truncation(h *history.History) string {
	if len(h.Events) == 0 || h.Stopped == history.Bound {
		return ""
	}
	last := h.Events[len(h.Events)-1].At
	ended, faulty := map[string]bool{}, map[string]bool{}
	for i := range h.Events {
		switch e := &h.Events[i]; e.Kind {
		case history.End:
			ended[e.Who] = true
		case history.Fault:
			faulty[e.Who] = true
		}
	}
	for i := range h.Events {
		switch e := &h.Events[i]; {
		case e.Kind == history.Step && h.Stopped == history.Quiet && !ended[e.Who]:
			return e.Who + " has not finished"
		case e.Kind == history.Send && e.Verb == history.Request && last < e.Until && e.Until < h.End && !faulty[e.Peer]:
			return "a request from " + e.Who + " to " + e.Peer + " has not arrived"
		}
	}
	return ""
}
