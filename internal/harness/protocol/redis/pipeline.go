package redis

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
)

// A pipeline without MULTI is not atomic. So where a test holds back the reply to one of its commands to let a rival
// get ahead, the rest of the pipeline waits too.

// splitPipelines is the option for that.
const splitPipelines = "split-pipelines"

// inOnePipeline reports whether one call of the user's has sent two requests. Those of different calls may belong to the
// very operations that are being interleaved.
func inOnePipeline(a, b *evidence.Request) bool {
	return a.Sent.At == b.Sent.At && a.Caller.Thread == b.Caller.Thread &&
		len(a.Caller.Stack) > 0 && slices.Equal(a.Caller.Stack, b.Caller.Stack)
}

// delayInPipeline returns how long the server waits before a request that has just been sent.
func (c *conn) delayInPipeline(r *evidence.Request) time.Duration {
	previous := c.previous
	if len(r.Keys) == 0 { // This includes those that a transaction queues.
		return 0
	}
	c.previous = r
	if previous == nil || !inOnePipeline(previous, r) || !protocol.Refines(c.client, splitPipelines) {
		return 0
	}
	r.Continues = slices.Equal(previous.Keys, r.Keys)
	return previous.HeldBack
}

// checkPipeline reports a request outside a lock that conflicts with one whose reply the program has not waited for,
// unless a test can split the two.
func (c *conn) checkPipeline(r *evidence.Request) {
	if r.Hold != nil && !r.Hold.Shared {
		return
	}
	for _, e := range r.Effects {
		if e.Kind != evidence.Write && (e.Kind != evidence.Read || e.Blind) {
			continue
		}
		earlier := c.lastUse[e.Key]
		c.lastUse[e.Key] = r
		if earlier == nil || c.client.Option(splitPipelines) && inOnePipeline(earlier, r) {
			continue
		}
		if earlier != r && earlier.Sent.At == r.Sent.At && !earlier.Received.Happened() {
			behaviours.CheckIf(earlier.Has(evidence.Write) || r.Has(evidence.Write), declared.Use{Client: c.client, Request: r}, splitPipeline)
		}
	}
}
