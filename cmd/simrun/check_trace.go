package main

import (
	"slices"
	"strings"

	"locksim/check"
	"locksim/history"
	"locksim/internal/base/escape"
	"locksim/internal/base/textfile"
)

// isTrace reports whether in starts with the header that --trace writes.
func isTrace(in *textfile.Reader) bool {
	header, _, _ := strings.Cut(strings.TrimSpace(in.Head()), "\n")
	return strings.Contains(header, `"format"`) && strings.Contains(header, `"locksim history"`)
}

// judgeTrace judges a simulator trace, which leaves nothing open to interpretation.
func (c *checkCommand) judgeTrace(in *textfile.Reader) (*checkResult, error) {
	if len(c.files) > 1 || len(c.answers) > 0 || c.clocks > 0 {
		return nil, usage("%s is a simulator trace: check it alone, and without --term, --clocks, --again or --failed-release", c.files[0])
	}
	h, err := history.Decode(in)
	if err != nil {
		return nil, usage("%s: %v", c.files[0], err)
	}
	for i := range h.Events {
		e := &h.Events[i]
		for _, field := range []*string{&e.Who, &e.Peer, &e.Lock, &e.Value, &e.Why, &e.Votes} {
			*field = escape.Line(*field)
		}
		h.End = max(h.End, e.At)
	}
	r := &checkResult{history: h, record: check.Read(h)}
	r.verdicts = r.record.Verdict()
	switch statuses, truncated := statusesOf(&r.verdicts), truncation(h); {
	case statuses.violated():
		r.outcome = checkFailed
	case truncated != "":
		r.withholdPass("the trace looks truncated: " + truncated)
	case slices.Contains(statuses[:], check.Unknown):
		r.withholdPass("the run hit its event limit")
	case !slices.ContainsFunc(h.Events, func(e history.Event) bool { return e.Outcome == history.OK || e.Kind == history.Effect }):
		r.withholdPass("no operation succeeded in this trace, so nothing was checked")
	case h.Stopped != history.Quiet:
		r.note("The run ended at its horizon, so a truncated trace would look the same. To be sure, compare the file's SHA-256 with the run's trace_sha256.")
	}
	return r, r.finish()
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
