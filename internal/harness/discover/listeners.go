package discover

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

const (
	// harmlessRequest reaches no handler of an HTTP/1.1 server.
	harmlessRequest = "OPTIONS * HTTP/1.1\r\nHost: localhost\r\n\r\n"
	// http2Preface opens a connection of HTTP/2, with an empty SETTINGS frame (RFC 9113, 3.4).
	http2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"
)

// describeHTTP2 reports a service that HTTP/1.1 cannot reach, and returns whether it has.
func (d *discovery) describeHTTP2(solo *runner.Run) bool {
	p := solo.Processes[0]
	isHTTP2 := func(x *evidence.Exchange) bool { return x.HTTP2 || x.GRPC }
	unanswered := !slices.ContainsFunc(solo.Exchanges, func(x *evidence.Exchange) bool { return x.Status != 0 })
	isSilent := len(p.Listeners) > 0 && !p.Exit.Crashed && unanswered && len(solo.Holds) == 0
	if !slices.ContainsFunc(solo.Exchanges, isHTTP2) && !(isSilent && d.answersOnlyHTTP2()) {
		return false
	}
	gap := runner.Gap{What: "its request handlers", Blocking: true, Reason: "it listens on " + strings.Join(p.Listeners, " and ") +
		", and speaks gRPC or another protocol over HTTP/2 only, but --request sends HTTP/1.1. " +
		"Use an HTTP gateway of the service, or test a program that calls the handler"}
	d.report.Gaps = slices.Insert(d.report.Gaps, 0, gap) // The other gaps follow from it.
	return true
}

// answersOnlyHTTP2 tries both versions, since some servers hang up without a word on the one that they lack.
func (d *discovery) answersOnlyHTTP2() bool {
	target := d.Target
	target.Program.Requests, target.Program.Probe, target.Program.Idle = []string{harmlessRequest, http2Preface}, false, firstIdle
	target.Program.Prelude = 0
	r := d.Simulate(&target, runner.Case{Starts: []time.Duration{0}, Horizon: target.Program.After + d.TriggerDelay + firstIdle},
		runner.MaxEvents/10)
	return slices.ContainsFunc(r.Exchanges, func(x *evidence.Exchange) bool { return x.HTTP2 }) && r.Exchanges[0].Status == 0
}
