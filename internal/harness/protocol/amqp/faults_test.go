package amqp_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/amqp/wire"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/amqptest"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/wiretest"
)

func TestEarlyAckIsAnAssumption(t *testing.T) {
	for steps, want := range map[string]bool{"ack work": true, "work ack": false} {
		result, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			c := declare(p)
			tag := c.Call("basic.get", fields{"queue": "q"}).Int("tag")
			for step := range strings.FieldsSeq(steps) {
				if step == "ack" {
					c.Send("basic.ack", fields{"tag": tag})
				} else if p.Redis("SADD", "done", 7) == guesttest.Failed {
					return
				}
			}
			c.Call("channel.close", nil)
		}, publishOne))
		require.Equal(t, testreport.Pass, result.Status, text)
		require.Equal(t, want, slices.ContainsFunc(result.NotTested, func(g runner.Gap) bool { return g.Assumption == "a job may be lost" }))
	}
}

func TestDuplicateThatIsNeverAcknowledgedIsNamed(t *testing.T) {
	for _, forgets := range []bool{true, false} {
		result, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			c := declare(p)
			c.Call("basic.qos", fields{"count": 1})
			c.Call("basic.consume", fields{"queue": "q"})
			for job := c.Receive(); job.Name == "basic.deliver"; job = c.Receive() {
				switch added := p.Redis("SADD", "done", job.Body); {
				case added == guesttest.Failed:
					return
				case added == "1" || !forgets:
					c.Send("basic.ack", fields{"tag": job.Int("tag")})
				}
			}
		}, publishOne))
		require.Equal(t, testreport.Pass, result.Status, text)
		require.Equal(t, forgets, strings.Contains(fmt.Sprint(result.NotTested), "never acknowledged"), text)
	}
}

func TestTTLOfAJobThatIsDoneInTimeIsAnAssumption(t *testing.T) {
	worker := func(p *guesttest.Process) {
		c := declare(p)
		tag := c.Call("basic.get", fields{"queue": "q"}).Int("tag")
		if p.Redis("SADD", "done", 7) != guesttest.Failed {
			c.Send("basic.ack", fields{"tag": tag})
		}
		c.Call("channel.close", nil)
	}
	require.False(t, losesJobs(t, "contention", worker, publishOne))
	require.True(t, losesJobs(t, "contention", worker, func(p *guesttest.Process) {
		c := declare(p)
		c.Publish(fields{"key": "q"}, fields{"expiration": "864000000"}, "7")
		c.Call("channel.close", nil)
	}))
}

// losesJobs reports whether the claim about a fault assumes that a job may be lost.
func losesJobs(t *testing.T, fault string, worker guesttest.Program, setup guesttest.Program) bool {
	return slices.Contains(wiretest.Fault(t, wiretest.Target(worker, setup), "everyday", fault).Assumptions, "a job may be lost")
}

func TestJobThatIsSettledAfterAnErrorIsAnAssumption(t *testing.T) {
	for reaction, want := range map[string]bool{"ack": true, "reject": true, "requeue": false, "dead-letter": false, "retry": false} {
		arguments := wire.Table{}
		if reaction == "dead-letter" {
			arguments["x-dead-letter-exchange"], arguments["x-dead-letter-routing-key"] = wire.Text(""), wire.Text("parked")
		}
		open := func(p *guesttest.Process) *amqptest.Client {
			c := amqptest.Dial(p, 0)
			c.Call("queue.declare", fields{"queue": "parked"})
			c.Call("queue.declare", fields{"queue": "q", "arguments": arguments})
			return c
		}
		worker := func(p *guesttest.Process) {
			c := open(p)
			tag := c.Call("basic.get", fields{"queue": "q"}).Int("tag")
			failed := p.Redis("SADD", "done", 7) == guesttest.Failed
			for failed && reaction == "retry" {
				p.Sleep(time.Second)
				failed = p.Redis("SADD", "done", 7) == guesttest.Failed
			}
			if failed && reaction != "ack" {
				c.Send("basic.reject", fields{"tag": tag, "requeue": reaction == "requeue"})
			} else {
				c.Send("basic.ack", fields{"tag": tag})
			}
			c.Call("channel.close", nil)
		}
		require.Equal(t, want, losesJobs(t, "server-error", worker, func(p *guesttest.Process) {
			c := open(p)
			c.Publish(fields{"key": "q"}, nil, "7")
			c.Call("channel.close", nil)
		}), reaction)
	}
}

func TestJobWhoseLockIsBusyIsLostOnlyIfItIsNotRequeued(t *testing.T) {
	for reaction, want := range map[string]bool{"basic.ack": true, "basic.nack": false, "basic.recover": false} {
		require.Equal(t, want, losesJobs(t, "contention", func(p *guesttest.Process) {
			c := declare(p)
			c.Call("basic.qos", fields{"count": 1})
			c.Call("basic.consume", fields{"queue": "q"})
			for job := c.Receive(); job.Name != amqptest.Ended; job = c.Receive() {
				switch {
				case job.Name != "basic.deliver":
				case p.Redis("SET", "lock", p.Name(), "NX", "PX", 10000) == "OK":
					p.Redis("SADD", "done", 7)
					p.Sleep(time.Second)
					p.Redis("DELEX", "lock", "IFEQ", p.Name())
					c.Send("basic.ack", fields{"tag": job.Int("tag")})
				default:
					p.Sleep(2 * time.Second)
					c.Send(reaction, fields{"tag": job.Int("tag"), "requeue": reaction != "basic.ack"})
				}
			}
		}, publishOne), reaction)
	}
}

func TestRetryThatReachesNoQueueIsAnAssumption(t *testing.T) {
	for key, want := range map[string]bool{"missing": true, "later": false} {
		require.Equal(t, want, losesJobs(t, "contention", func(p *guesttest.Process) {
			c := declare(p)
			c.Call("queue.declare", fields{"queue": "later"})
			tag := c.Call("basic.get", fields{"queue": "q"}).Int("tag")
			if p.Redis("SET", "lock", p.Name(), "NX", "PX", 10000) == "OK" {
				p.Redis("SADD", "done", 7)
				p.Redis("DELEX", "lock", "IFEQ", p.Name())
			} else {
				c.Publish(fields{"key": key}, nil, "7, second attempt")
			}
			c.Send("basic.ack", fields{"tag": tag})
			c.Call("channel.close", nil)
		}, publishOne), key)
	}
}

// checked returns a target whose data has to meet a condition.
func checked(target runner.Target, holds func(*guesttest.Process) bool) runner.Target {
	target.Checks = []process.Program{{Path: "check", Runtime: guesttest.Program(func(p *guesttest.Process) {
		if !holds(p) {
			p.Exit(guest.Exit{Code: 1})
		}
	})}}
	return target
}

func TestAckGetsFaultsWithoutALock(t *testing.T) {
	for command, want := range map[string]bool{"INCRBY": true, "SET": false} {
		worker := wiretest.Target(func(p *guesttest.Process) {
			c := declare(p)
			for tag := 1; c.Call("basic.get", fields{"queue": "q"}).Int("tag") == tag; tag++ {
				if p.Redis(command, "done", 1) == guesttest.Failed {
					return
				}
				c.Send("basic.ack", fields{"tag": tag})
			}
		}, publishOne)
		target := checked(worker, func(p *guesttest.Process) bool { return p.Redis("GET", "done") != "3" })
		require.Equal(t, want, wiretest.Fault(t, target, "everyday", "kill").ThroughBug, command)
	}
}

func TestResetLosesAnUnconfirmedMessage(t *testing.T) {
	for _, confirms := range []bool{false, true} {
		target := checked(wiretest.Target(func(p *guesttest.Process) {
			c := declare(p)
			if confirms {
				c.Call("confirm.select", nil)
			}
			if p.Redis("GET", "sent") != "nil" {
				return
			}
			c.Publish(fields{"key": "q"}, nil, "7")
			if c.Err == nil && (!confirms || c.Receive().Name == "basic.ack") {
				p.Redis("SET", "sent", 1)
			}
		}), func(p *guesttest.Process) bool {
			return p.Redis("GET", "sent") == "nil" || declare(p).Call("basic.get", fields{"queue": "q"}).Int("tag") > 0
		})
		require.Equal(t, !confirms, wiretest.Fault(t, target, "everyday", "reset").Data == "overwritten")
	}
}

func TestRoomForFurtherJobsIsListed(t *testing.T) {
	for _, c := range []struct {
		prefetch    int
		noAck, want bool
	}{{0, false, true}, {5, false, true}, {1, true, true}, {1, false, false}} {
		result, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			broker := declare(p)
			broker.Call("basic.qos", fields{"count": c.prefetch})
			broker.Call("basic.consume", fields{"queue": "q", "no-ack": c.noAck})
			tag := broker.Receive().Int("tag")
			p.Redis("SADD", "done", 7)
			if !c.noAck {
				broker.Send("basic.ack", fields{"tag": tag})
			}
			broker.Call("channel.close", nil)
		}, publishOne))
		require.Equal(t, testreport.Pass, result.Status, text)
		require.Equal(t, c.want, strings.Contains(text, "no prefetched job is skipped or lost"), text)
		require.Equal(t, c.want, strings.Contains(text, "prefetched"), text)
	}
}

func TestExitBeforeTheConfirmsIsListed(t *testing.T) {
	for awaited, want := range map[int]bool{0: true, 3: false} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := declare(p)
			c.Call("confirm.select", nil)
			for range 3 {
				c.Publish(fields{"key": "q"}, nil, "")
			}
			for range awaited {
				c.Receive()
			}
			c.Close()
			declare(p)
		})
		_, listed := wiretest.Omissions(log)["the loss of unconfirmed AMQP messages when their publisher exits"]
		require.Equal(t, want, listed)
	}
}

func TestUnconfirmedJobCanOvertakeItsData(t *testing.T) {
	worker := func(p *guesttest.Process) {
		c := declare(p)
		c.Call("basic.consume", fields{"queue": "q"})
		for tag := c.Receive().Int("tag"); tag > 0; tag = c.Receive().Int("tag") {
			if p.Redis("GET", "order") != "nil" {
				p.Redis("SADD", "shipped", 7)
			}
			c.Send("basic.ack", fields{"tag": tag})
		}
	}
	for steps, want := range map[string]string{"publish pay": "^FAIL.*enqueues the job before", "pay publish": "^PASS"} {
		target := wiretest.Target(func(p *guesttest.Process) {
			c := declare(p)
			for step := range strings.FieldsSeq(steps) {
				if step == "publish" {
					c.Publish(fields{"key": "q"}, nil, "7")
				} else {
					p.Redis("INCR", "order")
				}
			}
			c.Call("channel.close", nil)
		})
		target.Program.Title = "shop"
		target.Others = []process.Program{{Path: "worker", Runtime: guesttest.Program(worker), Options: process.Options{Title: "worker"}}}
		wiretest.RequireResult(t, want, target)
	}
}

// Which copy gets which name depends on their order here. A real broker draws them at random.
func TestNameThatTheBrokerChoosesIsNotCompared(t *testing.T) {
	result, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
		c := declare(p)
		for range 2 {
			own := c.Call("queue.declare", fields{"exclusive": true}).Text("queue")
			c.Publish(fields{"key": own}, nil, "42")
			p.Redis("EVAL", `redis.call("set", KEYS[1], (redis.call("get", KEYS[1]) or 0) + 1)`, 1, "quotes")
		}
		c.Call("channel.close", nil)
	}))
	require.Equal(t, testreport.Pass, result.Status, text)
	require.Empty(t, result.Findings, text)
}

// The worker looks at its connection only before its acknowledgement, and an idle rival takes any job that it has lost.
func TestResetDuringAJobShowsATagOfTheOldChannel(t *testing.T) {
	for _, keepsTag := range []bool{true, false} {
		result, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			subscribe := func() *amqptest.Client {
				c := declare(p)
				c.Call("basic.qos", fields{"count": 1})
				c.Call("basic.consume", fields{"queue": "q"})
				return c
			}
			c := subscribe()
			for job := c.Receive(); job.Name == "basic.deliver"; job = c.Receive() {
				if p.Redis("SET", "lock", p.Name(), "NX", "PX", 10000) == "OK" {
					p.Sleep(time.Second)
					p.Redis("SADD", "done", 7)
					p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", p.Name())
				}
				if c.Readable() {
					old := job
					c = subscribe()
					if job = c.Receive(); job.Name != "basic.deliver" {
						return
					}
					if keepsTag {
						c.Send("basic.ack", fields{"tag": old.Int("tag")})
					}
				}
				c.Send("basic.ack", fields{"tag": job.Int("tag")})
			}
		}, publishOne))
		require.Equal(t, keepsTag, strings.Contains(fmt.Sprint(result.NotTested), "whose channel the broker has closed"), text)
	}
}
