package amqp_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/amqp/wire"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/harness/variants"
	"locksim/internal/testing/amqptest"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
)

// drain takes the jobs of the queue q one by one, and acknowledges each after its work.
func drain(c *amqptest.Client, work func(job wire.Command)) {
	for job := c.Call("basic.get", fields{"queue": "q"}); job.Int("tag") > 0; job = c.Call("basic.get", fields{"queue": "q"}) {
		work(job)
		c.Send("basic.ack", fields{"tag": job.Int("tag")})
	}
}

func TestRepeatThatAddsUpIsAnAssumption(t *testing.T) {
	for form, want := range map[string]bool{"INCRBY": true, "INCRBY and crash": true, "SET": false, "INCRBY once": false} {
		target := wiretest.Target(func(p *guesttest.Process) {
			total := ""
			drain(declare(p), func(wire.Command) {
				if form == "INCRBY once" {
					p.Redis("EVAL", "if not redis.call('GET', KEYS[1]) then redis.call('INCR', KEYS[1]) end", 1, "done")
				} else {
					total = p.Redis(strings.Fields(form)[0], "done", 1)
				}
			})
			if total == "2" && strings.HasSuffix(form, "crash") {
				p.Exit(guest.Exit{Code: 1, Crashed: true})
			}
		}, publishOne)
		for id, profile := range map[string]experiment.Profile{"kill": experiment.Everyday, "stall": experiment.Pauses} {
			row := wiretest.Fault(t, target, profile, id)
			require.Equal(t, want, strings.Contains(row.Bound, "left or repeated"), "%s: %+v", form, row)
		}
	}
}

// RabbitMQ looks for input once in each timeout, and closes the connection at the second look in vain.
func TestTwoMissedTimeoutsEndAConnectionInAnyPhase(t *testing.T) {
	options := process.Options{Protocol: []string{"amqp-prompt-heartbeats"}}
	for silence, want := range map[time.Duration]string{7900 * time.Millisecond: "basic.qos-ok", 8100 * time.Millisecond: amqptest.Ended} {
		for phase := range 4 {
			var answer wire.Command
			wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
				c := amqptest.Dial(p, 4)
				p.Sleep(time.Duration(phase) * time.Second)
				c.Call("basic.qos", nil)
				p.Sleep(silence)
				answer = c.Call("basic.qos", nil)
			})
			require.Equal(t, want, answer.Name, "%v in phase %d", silence, phase)
		}
	}
}

func TestJobThatOutlastsItsHeartbeatsIsInconclusive(t *testing.T) {
	for seconds, want := range map[time.Duration]string{10: "^INCONCLUSIVE.*a job that outlasts", 7: "^PASS"} {
		wiretest.RequireResult(t, want, wiretest.Target(func(p *guesttest.Process) {
			drain(amqptest.Dial(p, 4), func(wire.Command) {
				p.Sleep(seconds * time.Second)
				p.Redis("INCR", "done")
			})
		}, publishOne))
	}
}

func TestEmptyQueueAsTheEndOfABatch(t *testing.T) {
	publishTwo := func(p *guesttest.Process) {
		c := declare(p)
		c.Publish(fields{"key": "q"}, nil, "1")
		c.Publish(fields{"key": "q"}, nil, "2")
		c.Call("channel.close", nil)
	}
	const named = "the number of jobs in a queue"
	for form, want := range map[string]string{
		"get": "^INCONCLUSIVE.*" + named, "declare": "^INCONCLUSIVE.*" + named, "exit": "^PASS.*" + named, "total": "",
	} {
		result, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			c := declare(p)
			drain(c, func(job wire.Command) {
				left := job.Int("messages")
				if form == "declare" {
					left = c.Call("queue.declare", fields{"queue": "q", "passive": true}).Int("messages")
				}
				if job.Body == "1" {
					p.Sleep(time.Second)
				}
				p.Redis("SADD", "done", job.Body)
				switch done := p.Redis("SCARD", "done"); {
				case form == "exit" && left == 0:
					c.Call("channel.close", nil)
					p.Exit(guest.Exit{})
				case form == "total" && done == "2", form != "total" && left == 0:
					p.Redis("SET", "report", done, "NX")
				}
			})
		}, publishTwo))
		require.Regexp(t, want, text, form)
		if want == "" {
			require.Equal(t, testreport.Pass, result.Status, text)
			require.NotContains(t, text, named)
		}
	}
}

func TestLengthOfARedisQueueIsNamed(t *testing.T) {
	for key, want := range map[string]bool{"jobs": true, "other": false} {
		_, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			if job := p.Redis("LPOP", "jobs"); job != "nil" && job != guesttest.Failed {
				p.Redis("SADD", "done", job)
				p.Redis("LLEN", key)
			}
		}, func(p *guesttest.Process) { p.Redis("RPUSH", "jobs", 1) }))
		require.Equal(t, want, strings.Contains(text, "the number of jobs in a queue"), text)
	}
}

func TestReplyThatCanOvertakeItsRouteIsListed(t *testing.T) {
	const racing = "can overtake"
	for _, c := range []struct {
		steps, exchange string
		work            time.Duration
		want            string
	}{
		{"declare publish bind", "amq.direct", 0, racing},
		{"publish wait declare bind", "amq.direct", 0, racing},
		{"publish declare", "", 0, racing},
		{"declare publish bind", "amq.direct", time.Second, racing},
		{"publish durable", "", 0, "durable"},
		{"declare bind publish", "amq.direct", 0, ""},
		{"declare bind publish bind", "amq.direct", 0, ""},
		{"declare publish declare", "", 0, ""},
		{"declare bind publish other", "amq.direct", 0, ""},
	} {
		log := wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			broker := amqptest.Dial(p, 0)
			broker.Call("queue.declare", fields{"queue": "q", "durable": true})
			if p.Redis("INCR", "copies") == "1" {
				broker.Call("basic.consume", fields{"queue": "q", "no-ack": true})
				broker.Receive()
				p.Sleep(c.work)
				broker.Publish(fields{"exchange": c.exchange, "key": "result"}, nil, "done")
			} else {
				p.Sleep(time.Second)
				for step := range strings.FieldsSeq(c.steps) {
					switch step {
					case "declare":
						broker.Call("queue.declare", fields{"queue": "result", "exclusive": true})
					case "durable":
						broker.Call("queue.declare", fields{"queue": "result", "durable": true})
					case "publish":
						broker.Publish(fields{"key": "q"}, nil, "7")
					case "wait":
						p.Sleep(time.Second)
					default:
						key := map[string]string{"bind": "result"}[step]
						broker.Call("queue.bind", fields{"queue": "result", "exchange": c.exchange, "key": key})
					}
				}
			}
			p.Sleep(5 * time.Second)
		})
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			wiretest.RequireListed(t, c.want, wiretest.Without("broker itself", log))
		})
	}
}

func TestOwnReplyInProgramOrderIsNotListed(t *testing.T) {
	for steps, want := range map[string]string{
		"consume publish bind receive": "can overtake", "consume publish receive bind": "", "publish bind consume receive": "",
	} {
		log := simulate(t, "", func(p *guesttest.Process) {
			asker, responder := amqptest.Dial(p, 0), amqptest.Dial(p, 0)
			asker.Call("queue.declare", fields{"queue": "q", "durable": true})
			asker.Call("queue.declare", fields{"queue": "result", "exclusive": true})
			for step := range strings.FieldsSeq(steps) {
				switch step {
				case "consume":
					responder.Call("basic.consume", fields{"queue": "q", "no-ack": true})
				case "publish":
					asker.Publish(fields{"key": "q"}, nil, "7")
				case "bind":
					asker.Call("queue.bind", fields{"queue": "result", "exchange": "amq.direct", "key": "7"})
				case "receive":
					responder.Receive()
				}
			}
			responder.Publish(fields{"exchange": "amq.direct", "key": "7"}, nil, "done")
			p.Sleep(time.Second)
		})
		wiretest.RequireListed(t, want, wiretest.Without("broker itself", log))
	}
}

func TestLateRouteForAnOutsideResponderIsListed(t *testing.T) {
	const late = "outside the test"
	for steps, want := range map[string]string{
		"declare publish bind consume": late, "declare consume publish bind": late, "publish declare bind get": late,
		"reply-to declare": late, "declare correlation-id bind": late,
		"declare bind publish consume": "", "declare reply-to consume": "", "declare reply-to bind consume": "",
		"declare publish bind publish consume": "", "declare publish bind": "", "publish declare consume": "",
		"publish durable bind consume": "", "declare bind publish other consume": "",
	} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := amqptest.Dial(p, 0)
			c.Call("queue.declare", fields{"queue": "q", "durable": true})
			for step := range strings.FieldsSeq(steps) {
				switch step {
				case "declare", "durable":
					c.Call("queue.declare", fields{"queue": "result", "exclusive": step == "declare", "durable": step == "durable"})
				case "publish":
					c.Publish(fields{"key": "q"}, nil, "7")
				case "reply-to", "correlation-id":
					route := map[string]string{"reply-to": "result", "correlation-id": "bind"}[step]
					c.Publish(fields{"key": "q"}, fields{step: route}, "7")
				case "bind", "other":
					c.Call("queue.bind", fields{"queue": "result", "exchange": "amq.direct", "key": step})
				default:
					c.Call("basic."+step, fields{"queue": "result", "no-ack": true})
				}
			}
			c.Call("basic.qos", nil)
		})
		t.Run(steps, func(t *testing.T) { wiretest.RequireListed(t, want, wiretest.Without("broker itself", log)) })
	}
}

// The worker after a dead one has two jobs to do. With a reminder it never finishes, so no serial run shows that SADD may add nothing,
// and its job is no fencing token for all that.
func TestWorkerThatAnnouncesAnIdempotentJobPasses(t *testing.T) {
	reminds := wire.Table{"x-message-ttl": wire.Long(24 * 3600 * 1000), "x-dead-letter-exchange": wire.Text(""),
		"x-dead-letter-routing-key": wire.Text("q")}
	for _, arguments := range []wire.Table{{}, reminds} {
		target := wiretest.Target(func(p *guesttest.Process) {
			c := declare(p)
			c.Call("queue.declare", fields{"queue": "events", "durable": true, "arguments": arguments})
			c.Call("basic.qos", fields{"count": 1})
			c.Call("basic.consume", fields{"queue": "q"})
			for job := c.Receive(); job.Name == "basic.deliver"; job = c.Receive() {
				recipe.Job{Retries: -1, Unmarked: true, Work: func(p *guesttest.Process) {
					c.Publish(fields{"key": "events"}, nil, job.Body)
					p.Sleep(time.Second)
					p.Redis("SADD", "done", job.Body)
				}}.Run(p)
				c.Send("basic.ack", fields{"tag": job.Int("tag")})
			}
		}, publishOne)
		wiretest.RequireResult(t, "^PASS", target)
	}
}

// The first worker removes the drained queue, and with it its binding. The set-up would make both anew for its next job.
func TestJobForALaterCopyComesWithTheSetUpsBinding(t *testing.T) {
	var empty, delivered atomic.Int64
	target := wiretest.Target(func(p *guesttest.Process) {
		c := declare(p)
		job := c.Call("basic.get", fields{"queue": "q"})
		if job.Name == "basic.get-empty" {
			empty.Add(1)
		} else if job.Int("tag") > 0 {
			delivered.Add(1)
			recipe.Job{Unmarked: true, Work: recipe.Increment}.Run(p)
			c.Send("basic.ack", fields{"tag": job.Int("tag")})
		}
		c.Call("queue.delete", fields{"queue": "q"})
	}, func(p *guesttest.Process) {
		c := declare(p)
		c.Call("queue.bind", fields{"queue": "q", "exchange": "amq.direct", "key": "job"})
		c.Publish(fields{"exchange": "amq.direct", "key": "job"}, nil, "7")
		c.Call("channel.close", nil)
	})
	wiretest.Result(t, target)
	require.Positive(t, delivered.Load())
	require.Zero(t, empty.Load())
}

// RabbitMQ documents these headers from 3.13 on.
func TestDeadLetterSaysWhereItHasDiedLast(t *testing.T) {
	var headers wire.Table
	wiretest.SimulateWith(t, servers, "", process.Options{Protocol: []string{"amqp-last-deaths"}}, func(p *guesttest.Process) {
		c := amqptest.Dial(p, 0)
		for _, route := range [][2]string{{"jobs", "retry"}, {"retry", "jobs"}} {
			c.Call("queue.declare", fields{"queue": route[0], "durable": true, "arguments": wire.Table{
				"x-message-ttl": wire.Long(500), "x-dead-letter-exchange": wire.Text(""), "x-dead-letter-routing-key": wire.Text(route[1])}})
		}
		c.Publish(fields{"key": "jobs"}, nil, "job")
		c.Call("basic.consume", fields{"queue": "jobs"})
		c.Send("basic.reject", fields{"tag": c.Receive().Int("tag")})
		headers = c.Receive().Properties.Table("headers")
	})
	for name, want := range map[string]string{"first-death-queue": "jobs", "first-death-reason": "rejected",
		"last-death-queue": "retry", "last-death-reason": "expired", "last-death-exchange": ""} {
		require.Equal(t, wire.Text(want), headers["x-"+name], name)
	}
}

// On RabbitMQ 3.10, a worker that opened a channel for each receipt was stuck after 2046 jobs.
func TestChannelThatIsLeftOpenIsListed(t *testing.T) {
	send := func(c *amqptest.Client, channel int, closes bool) {
		c.Channel = channel
		c.Call("channel.open", nil)
		c.Publish(fields{"key": "q"}, nil, "receipt")
		if closes {
			c.Call("channel.close", nil)
		}
		c.Channel = 1
	}
	for closes, want := range map[bool]string{false: "limit on the channels", true: ""} {
		inJob := simulate(t, "", func(p *guesttest.Process) {
			c := declare(p)
			c.Publish(fields{"key": "q"}, nil, "7")
			p.Sleep(time.Second)
			job := c.Call("basic.get", fields{"queue": "q"})
			send(c, 2, closes)
			c.Send("basic.ack", fields{"tag": job.Int("tag")})
			p.Sleep(time.Second)
		})
		inRequests := simulate(t, "", func(p *guesttest.Process) {
			c := declare(p)
			for request := range 4 {
				send(c, 2+request, closes)
				p.Sleep(time.Second)
			}
		})
		for _, log := range []*evidence.Log{inJob, inRequests} {
			for _, other := range []string{"RabbitMQ 4.3", "several channels", "broker itself"} {
				log = wiretest.Without(other, log)
			}
			wiretest.RequireListed(t, want, log)
		}
	}
}

// On RabbitMQ 3.10, 9 of 12 runs of such a client of aio-pika dropped their reply, and waited for ever.
func TestClientThatMissesAReplyBeforeItsConfirmIsInconclusive(t *testing.T) {
	thorough.Only(t)
	for _, dropsEarlyReply := range []bool{true, false} {
		target := wiretest.Target(recipe.Job{Work: func(p *guesttest.Process) {
			c, responder := amqptest.Dial(p, 0), amqptest.Dial(p, 0)
			c.Call("queue.declare", fields{"queue": "reply-" + p.Name(), "exclusive": true})
			c.Call("basic.consume", fields{"queue": "reply-" + p.Name(), "no-ack": true})
			c.Call("confirm.select", nil)
			responder.Call("queue.declare", fields{"queue": "ask-" + p.Name(), "durable": true})
			responder.Call("basic.consume", fields{"queue": "ask-" + p.Name(), "no-ack": true})
			c.Publish(fields{"key": "ask-" + p.Name()}, fields{"delivery-mode": 2}, "price")
			responder.Receive()
			responder.Publish(fields{"key": "reply-" + p.Name()}, nil, "5")
			if first, _ := c.Receive(), c.Receive(); first.Name == "basic.ack" || !dropsEarlyReply {
				p.Redis("INCR", "total")
			}
		}}.Run)
		target = explore.Prepare(t.Context(), target, explore.Options{})
		found, err := discover.Program(t.Context(), target, discover.Options{}, &findings.Report{})
		require.NoError(t, err)
		overtakes := func(g runner.Gap) bool { return g.Blocking && strings.Contains(g.What, "overtakes the confirm") }
		require.Equal(t, dropsEarlyReply, slices.ContainsFunc(variants.Gaps(t.Context(), found), overtakes))
	}
}
