package main

import (
	"slices"
	"strings"

	"locksim/check"
	"locksim/history"
	"locksim/internal/escape"
	"locksim/internal/textfile"
)

// isTrace reports whether in starts with the header that --trace writes.
func isTrace(in *textfile.Reader) bool {
	firstLine, _, _ := strings.Cut(strings.TrimSpace(in.Head()), "\n")
	return strings.Contains(firstLine, `"format"`) && strings.Contains(firstLine, `"locksim history"`)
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
	switch statuses := statusesOf(&r.verdicts); {
	case statuses.violated():
		r.outcome = checkFailed
	case slices.Contains(statuses[:], check.Unknown):
		r.withholdPass("the run hit its event limit")
	case !slices.ContainsFunc(h.Events, func(e history.Event) bool { return e.Outcome == history.OK || e.Kind == history.Effect }):
		r.withholdPass("no operation succeeded in this trace, so nothing was checked")
	}
	return r, r.finish()
}
