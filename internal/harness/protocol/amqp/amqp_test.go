package amqp_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/amqp/wire"
	"locksim/internal/testing/amqptest"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/models"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/trial"
)

var servers = trial.Spec{System: redis.SetNX{}, Cast: trial.Cast{Resources: []models.Resource{resource.Plain("doc")}}}

func simulate(t *testing.T, schedule string, program guesttest.Program) *evidence.Log {
	return wiretest.Simulate(t, servers, schedule, program)
}

func TestOnlyAUserOfTheBrokerHasOne(t *testing.T) {
	runner := trial.NewRunner()
	defer runner.Close()
	for _, dials := range []bool{true, false} {
		var response string
		program := guesttest.Program(func(p *guesttest.Process) {
			if dials {
				amqptest.Dial(p, 0)
			}
			response = p.Post("amqp")
		})
		spec := servers
		spec.Cast.Programs = []trial.Program{process.Program{Path: "job", Runtime: program}}
		spec.Cast.Clients = []trial.Client{{Name: "c1", Script: trial.MustScript("program job")}}
		_, err := runner.Run(&spec)
		require.NoError(t, err)
		require.Equal(t, dials, runner.World().Machine("amqp") != nil)
		require.Contains(t, response, "200 OK", "a host of the same name still serves HTTP")
	}
}

func TestWhatIsNotSimulatedIsNamed(t *testing.T) {
	for want, c := range map[string]wire.Command{
		"method tx.select":                {Name: "tx.select"},
		"method exchange.bind":            {Name: "exchange.bind"},
		"exchange type headers":           {Name: "exchange.declare", Fields: fields{"exchange": "e", "type": "headers"}},
		"exchange type x-delayed-message": {Name: "exchange.declare", Fields: fields{"exchange": "e", "type": "x-delayed-message"}},
		"queue argument x-max-length":     {Name: "queue.declare", Fields: fields{"arguments": wire.Table{"x-max-length": wire.Long(1)}}},
		"queue argument x-queue-type": {Name: "queue.declare",
			Fields: fields{"arguments": wire.Table{"x-queue-type": wire.Text("stream")}}},
		"routing by CC and BCC": {Name: "basic.publish", Properties: fields{"headers": wire.Table{"CC": wire.Array()}}},
		"exchange argument alternate-exchange": {Name: "exchange.declare", Fields: fields{"exchange": "e", "type": "topic",
			"arguments": wire.Table{"alternate-exchange": wire.Text("other")}}},
	} {
		var answer wire.Command
		log := simulate(t, "", func(p *guesttest.Process) {
			client := amqptest.Dial(p, 0)
			c.Channel = client.Channel
			client.Write(c.Encode(wire.MaxFrame))
			answer = client.Receive()
		})
		require.Equal(t, 540, answer.Int("code"), want)
		require.Len(t, log.Misses, 1)
		require.Equal(t, "the AMQP "+want, log.Misses[0].What)
	}
	log := simulate(t, "", func(p *guesttest.Process) {
		amqptest.Dial(p, 0).Call("queue.declare", fields{"arguments": wire.Table{"x-max-priority": wire.Long(9)}})
	})
	require.Empty(t, log.Misses)
	require.Equal(t, "the AMQP queue argument x-max-priority", log.Omissions[1].What)
}

func TestMalformedFrameEndsTheConnection(t *testing.T) {
	for _, frame := range []string{
		"\x01\x00\x01\xff\xff\xff\xff", "\x08\x00\x00\x00\x00\x00\x00\x00", "\x03\x00\x01\x00\x00\x00\x00\xce",
		"\x01\x00\x01\x00\x00\x00\x05\x00\x32\x00\x0a\x00\xce",
	} {
		var err error
		log := simulate(t, "", func(p *guesttest.Process) {
			c := amqptest.Dial(p, 0)
			c.Write([]byte(frame))
			err = c.Err
		})
		require.Error(t, err)
		require.Len(t, log.Unsupported, 1)
	}
}

func TestFaultsReachTheBroker(t *testing.T) {
	for schedule, want := range map[string]string{
		"":                            "basic.ack",
		"at 1s error-reply amqp>c1":   "basic.nack",
		"at 1s reset c1 amqp":         amqptest.Ended,
		"at 1s pause c1 gc 5s":        "basic.ack",
		"at 1s pause c1 gc 31s":       amqptest.Ended,
		"at 1s partition c1|amqp 40s": amqptest.Ended,
	} {
		var answer wire.Command
		log := simulate(t, schedule, func(p *guesttest.Process) {
			c := amqptest.Dial(p, 10)
			c.Call("confirm.select", nil)
			p.Sleep(2 * time.Second)
			c.Publish(fields{"exchange": "amq.topic", "key": "order.paid"}, nil, "7")
			answer = c.Receive()
		})
		require.Equal(t, want, answer.Name, schedule)
		effects := log.Requests[len(log.Requests)-1].Effects
		if want != "basic.ack" {
			require.Empty(t, effects, schedule)
			continue
		}
		require.Equal(t, "amqp://amq.topic/order.paid", effects[0].Key)
		require.True(t, effects[0].Appends)
	}
}

// On RabbitMQ 3.10, a silent consumer without heartbeats still had its job after 20 s. With a timeout of 3 s it lost it after 9 s.
func TestConsumerWithoutHeartbeatsIsListed(t *testing.T) {
	for heartbeat, want := range map[int]bool{0: true, 60: false} {
		log := simulate(t, "at 2s kill c1", func(p *guesttest.Process) {
			c := amqptest.Dial(p, heartbeat)
			c.Call("queue.declare", fields{"queue": "q", "durable": true})
			c.Publish(fields{"key": "q"}, nil, "7")
			c.Call("basic.consume", fields{"queue": "q"})
			p.Sleep(5 * time.Second)
		})
		require.Equal(t, want, strings.Contains(fmt.Sprint(wiretest.Omissions(log)), "without heartbeats"))
	}
}

// RabbitMQ 3.10 answers these with the same codes.
func TestArgumentsOfADeclaration(t *testing.T) {
	own, quorum := wire.Table{"description": wire.Text("mail")}, wire.Table{"x-queue-type": wire.Text("quorum")}
	for _, c := range []struct {
		method string
		fields fields
		code   int
	}{
		{"exchange.declare", fields{"exchange": "e", "type": "topic", "arguments": own}, 0},
		{"exchange.declare", fields{"exchange": "e", "type": "topic", "arguments": wire.Table{"x-ha-policy": wire.Text("all")}}, 0},
		{"queue.declare", fields{"queue": "new", "arguments": own}, 0},
		{"queue.declare", fields{"arguments": wire.Table{"x-queue-version": wire.Long(2)}}, 0},
		{"queue.declare", fields{"arguments": wire.Table{"x-queue-version": wire.Long(3)}}, 406},
		{"queue.declare", fields{"arguments": wire.Table{"x-expires": wire.Text("5")}}, 406},
		{"queue.declare", fields{"arguments": wire.Table{"x-quorum-initial-group-size": wire.Long(3)}}, 406},
		{"queue.declare", fields{"queue": "new", "durable": true,
			"arguments": wire.Table{"x-queue-type": wire.Text("quorum"), "x-queue-mode": wire.Text("lazy")}}, 406},
		{"queue.declare", fields{"queue": "new", "durable": true, "arguments": quorum}, 0},
		{"queue.declare", fields{"queue": "new", "arguments": quorum}, 406},
		{"queue.declare", fields{"queue": "old", "durable": true, "arguments": quorum}, 406},
		{"queue.declare", fields{"queue": "old", "durable": true, "arguments": wire.Table{"x-max-priority": wire.Long(9)}}, 406},
	} {
		simulate(t, "", func(p *guesttest.Process) {
			client := amqptest.Dial(p, 0)
			client.Call("queue.declare", fields{"queue": "old", "durable": true})
			require.Equal(t, c.code, client.Call(c.method, c.fields).Int("code"), c.fields)
		})
	}
}

func TestUndeclaredArgumentIsListed(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		c := amqptest.Dial(p, 0)
		c.Call("queue.declare", fields{"queue": "q", "durable": true, "arguments": wire.Table{"x-queue-type": wire.Text("classic")}})
		c.Call("exchange.declare", fields{"exchange": "e", "type": "topic", "arguments": wire.Table{"x-novel": wire.True}})
		c.Call("basic.consume", fields{"queue": "q", "arguments": wire.Table{"x-novel": wire.True, "x-priority": wire.Long(1), "own": wire.True}})
	})
	require.Equal(t, map[string]bool{
		"failures of the AMQP broker itself": false, "the AMQP consumer argument x-priority": false,
		"the AMQP consumer argument x-novel": true, "the AMQP exchange argument x-novel": true,
	}, wiretest.Omissions(log))
}

func TestWhatARealBrokerTreatsOtherwiseIsListed(t *testing.T) {
	omissions := func(arguments wire.Table, properties fields) map[string]bool {
		all := wiretest.Omissions(simulate(t, "", func(p *guesttest.Process) {
			c := amqptest.Dial(p, 0)
			c.Publish(fields{"key": "q"}, properties, "")
			c.Call("queue.declare", fields{"queue": "q", "durable": true})
			for _, method := range []string{"exchange.declare", "queue.declare", "queue.bind", "queue.unbind"} {
				c.Call(method, fields{"queue": "q", "exchange": "e", "type": "topic", "durable": true, "arguments": arguments})
			}
		}))
		delete(all, "failures of the AMQP broker itself")
		delete(all, movedBinding)
		return all
	}
	require.Empty(t, omissions(wire.Table{}, fields{"app-id": "a"}))
	require.Equal(t, map[string]bool{
		"the AMQP property user-id": false, "the AMQP header x-death from a publisher": false,
		"the removal of an AMQP binding with arguments":             true,
		"an AMQP queue that is declared again with other arguments": true,
	}, omissions(wire.Table{"x-queue-version": wire.Long(2)}, fields{"user-id": "a", "headers": wire.Table{"x-death": wire.Array()}}))
}

func TestCountsAsALock(t *testing.T) {
	for steps, want := range map[string][2]bool{ // It is a census, and it is listed.
		"ask basic.consume":                      {true, false},
		"ask publish queue.purge":                {true, false},
		"basic.consume dial leave":               {false, true},
		"basic.consume dial basic.consume leave": {},
		"ask publish leave":                      {},
		"ask basic.consume dial publish ask":     {},
	} {
		log := simulate(t, "", func(p *guesttest.Process) {
			var c *amqptest.Client
			for step := range strings.FieldsSeq("dial " + steps) {
				switch step {
				case "dial":
					c = amqptest.Dial(p, 0)
					c.Call("queue.declare", fields{"queue": "q"})
				case "ask":
					c.Call("queue.declare", fields{"queue": "q", "passive": true})
				case "publish":
					c.Publish(fields{"key": "q"}, nil, "")
				case "leave":
					c.Channel = 0
					c.Call("connection.close", nil)
				default:
					c.Call(step, fields{"queue": "q"})
				}
			}
		})
		_, listed := wiretest.Omissions(log)["the count of an AMQP queue's consumers as a lock"]
		require.Equal(t, want, [2]bool{slices.ContainsFunc(log.Requests, func(r *evidence.Request) bool { return r.Census }), listed}, steps)
	}
}

func TestPrefetchOfAConsumerRemovesThatOfItsChannel(t *testing.T) {
	for globalFirst, want := range map[bool]int{true: 0, false: 1} {
		simulate(t, "", func(p *guesttest.Process) {
			c := amqptest.Dial(p, 0)
			c.Call("queue.declare", fields{"queue": "q"})
			for _, global := range []bool{globalFirst, !globalFirst} {
				c.Publish(fields{"key": "q"}, nil, "")
				c.Call("basic.qos", fields{"global": global, "count": map[bool]int{true: 1, false: 9}[global]})
			}
			c.Call("basic.consume", fields{"queue": "q"})
			require.Equal(t, want, amqptest.Dial(p, 0).Call("queue.declare", fields{"queue": "q"}).Int("messages"))
		})
	}
}

func TestWhatARealBrokerDoesNotPromiseIsListed(t *testing.T) {
	for steps, want := range map[string]string{
		"publish ask": "without a confirm", "confirm.select publish ask": "",
		"publish open publish": "several channels", "publish publish": "", "publish channel.close open publish": "",
		"other:5672": "separate clusters", "broker:5672": "",
		"quorum exclusive": "exclusive consumer", "exclusive": "", "quorum basic.consume": "",
		"locator": "x-queue-leader-locator",
		"master":  "other arguments", "publish dial publish": "several channels",
		"publish open get": "on its way", "publish get": "", "publish get requeue get": "on its way", "publish get requeue wait get": "",
		"confirm.select publish publish": "one AMQP confirm", "confirm.select publish receive publish": "",
		"publish publish exit": "publisher exits", "publish publish basic.qos exit": "",
		"publish basic.consume quorum publish-r basic.consume wait": "several queues", "publish publish basic.consume": "",
		"reply": "mandatory",

		"publish get ack publish exit": "publisher exits", "publish get ack wait publish exit": "",
		"publish publish get get ack ack-2 exit": "consumer exits", "publish publish get get ack ack-2 basic.qos exit": "",
		"publish publish get get ack wait ack-2 exit": "",

		"bind open publish": "no-wait", "bind publish": "", "bind basic.qos open publish": "", "bind wait open publish": "",
		"publish get exit get": "on its way", "publish get exit wait get": "", "publish get channel.close open get": "",
		"route open unbind": "binding or exchange", "route open drop": "binding or exchange", "route unbind": "",
		"route basic.qos open unbind": "", "route wait open unbind": "", "publish open unbind": "",
		"publish open if-empty open": "on its way", "publish if-empty open": "",
	} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := amqptest.Dial(p, 0)
			c.Call("queue.declare", fields{"queue": "q"})
			for step := range strings.FieldsSeq(steps + " basic.qos") {
				switch step {
				case "publish":
					c.Publish(fields{"key": "q"}, nil, "")
				case "ask":
					c.Call("queue.declare", fields{"queue": "q", "passive": true})
				case "open":
					c.Channel++
					c.Call("channel.open", nil)
				case "quorum":
					c.Call("queue.declare", fields{"queue": "r", "durable": true, "arguments": wire.Table{"x-queue-type": wire.Text(step)}})
				case "locator":
					c.Call("queue.declare", fields{"arguments": wire.Table{"x-queue-leader-locator": wire.Text("balanced")}})
				case "master":
					c.Call("queue.declare", fields{"queue": "q", "arguments": wire.Table{"x-queue-master-locator": wire.Text("random")}})
				case "publish-r":
					c.Publish(fields{"key": "r"}, nil, "")
				case "reply":
					c.Publish(fields{"key": "amq.rabbitmq.reply-to.1", "mandatory": true}, nil, "")
				case "get":
					c.Call("basic.get", fields{"queue": "q"})
				case "bind":
					c.Send("queue.bind", fields{"queue": "q", "exchange": "amq.direct", "no-wait": true})
				case "route":
					c.Call("exchange.declare", fields{"exchange": "e", "type": "fanout"})
					c.Call("queue.bind", fields{"queue": "q", "exchange": "e"})
					c.Publish(fields{"exchange": "e"}, nil, "")
				case "unbind":
					c.Call("queue.unbind", fields{"queue": "q", "exchange": "e"})
				case "drop":
					c.Call("exchange.delete", fields{"exchange": "e"})
				case "if-empty":
					c.Call("queue.delete", fields{"queue": "q", step: true})
				case "requeue":
					c.Send("basic.reject", fields{"tag": 1, "requeue": true})
				case "ack":
					c.Send("basic.ack", fields{"tag": 1})
				case "ack-2":
					c.Send("basic.ack", fields{"tag": 2})
				case "wait":
					p.Sleep(time.Second)
				case "receive":
					c.Receive()
				case "exit":
					c.Close()
					c = amqptest.Dial(p, 0)
				case "dial":
					c = amqptest.Dial(p, 0)
				case "exclusive":
					c.Call("basic.consume", fields{"exclusive": true})
				case "other:5672", "broker:5672":
					amqptest.Open(wiretest.Dial(p, step), 0)
				default:
					c.Call(step, nil)
				}
			}
		})
		log.Omissions = slices.DeleteFunc(log.Omissions, func(o evidence.Omission) bool {
			return strings.HasSuffix(o.What, "broker itself") || strings.HasSuffix(o.What, "=quorum") ||
				strings.Contains(o.What+o.Reason, "RabbitMQ 4.3") || o.What == movedBinding
		})
		wiretest.RequireListed(t, want, log)
		switch want {
		case "on its way", "no-wait", "one AMQP confirm", "publisher exits", "several queues":
			for _, o := range log.Omissions {
				if strings.Contains(o.What, want) {
					require.True(t, o.Assumption != "" && len(o.Faults) > 0 && o.Reach.Service != "", want)
				}
			}
		}
	}
}

func TestWhatRabbitMQRefusesIsRefused(t *testing.T) {
	simulate(t, "", func(p *guesttest.Process) {
		c := amqptest.Dial(p, 0)
		for _, want := range []int{0, 406} {
			require.Equal(t, want, c.Call("basic.consume", fields{"queue": "amq.rabbitmq.reply-to", "no-ack": true}).Int("code"))
		}
		for mode, want := range map[int]int{2: 0, 3: 406} {
			c = amqptest.Dial(p, 0)
			c.Publish(fields{"key": "q"}, fields{"delivery-mode": mode}, "")
			require.Equal(t, want, c.Call("basic.qos", nil).Int("code"))
		}
		for kind, want := range map[string]int{"classic": 0, "quorum": 540} {
			c = amqptest.Dial(p, 0)
			c.Call("queue.declare", fields{"queue": kind, "durable": true, "arguments": wire.Table{"x-queue-type": wire.Text(kind)}})
			require.Equal(t, want, c.Call("queue.delete", fields{"if-empty": true}).Int("code"))
		}
	})
}

func TestWhatRabbitMQ4RefusesIsListed(t *testing.T) {
	queue := func(version int) fields {
		return fields{"durable": true, "arguments": wire.Table{"x-queue-version": wire.Long(version)}}
	}
	check := func(want string, act func(*amqptest.Client)) {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := amqptest.Dial(p, 0)
			act(c)
			c.Call("basic.qos", nil)
		})
		log.Omissions = log.Omissions[1:] // Every connection lists the failures of the broker.
		wiretest.RequireListed(t, want, log)
	}
	for _, x := range []struct {
		want, method     string
		refused, control fields
	}{
		{"neither durable", "queue.declare", nil, fields{"exclusive": true}},
		{"version=1", "queue.declare", queue(1), queue(2)},
		{"prefetch", "basic.qos", fields{"global": true, "count": 1}, fields{"count": 1}},
	} {
		check(x.want, func(c *amqptest.Client) { c.Call(x.method, x.refused) })
		check("", func(c *amqptest.Client) { c.Call(x.method, x.control) })
	}
	for size, want := range map[int]string{8192: "", 4096: "frame_max"} {
		check(want, func(c *amqptest.Client) {
			c.Channel = 0
			c.Send("connection.tune-ok", fields{"frame-max": size})
			c.Channel = 1
		})
	}
	for size, want := range map[int]string{1: "", 16<<20 + 1: "16 MiB"} {
		check(want, func(c *amqptest.Client) { c.Publish(fields{}, nil, strings.Repeat("x", size)) })
	}
}

func TestWhatARivalMayDeleteIsListed(t *testing.T) {
	for _, kind := range []string{"queue", "exchange"} {
		for steps, want := range map[string]bool{"auto": true, "delete": true, "keep": false, "own auto delete": false} {
			log := wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
				c, name := amqptest.Dial(p, 0), "shared"
				if strings.Contains(steps, "own") {
					name = p.Name()
				}
				c.Call(kind+".declare", fields{kind: name, "type": "fanout", "auto-delete": strings.Contains(steps, "auto")})
				if strings.Contains(steps, "delete") {
					c.Call(kind+".delete", fields{kind: name})
				}
			})
			_, listed := wiretest.Omissions(log)["the deletion of an AMQP queue or exchange that a rival has just declared"]
			require.Equal(t, want, listed, "%s: %s", kind, steps)
		}
	}
}

const movedBinding = "a race for an AMQP binding that the program changes as it works"

func TestBindingThatChangesDuringTheWorkIsListed(t *testing.T) {
	for steps, want := range map[string]bool{
		"bind work": false, "bind work bind": false, "work bind": true, "bind unbind": true, "exclusive work bind unbind": false,
	} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := amqptest.Dial(p, 0)
			c.Call("queue.declare", fields{"queue": "q", "durable": true, "exclusive": strings.HasPrefix(steps, "exclusive")})
			for step := range strings.FieldsSeq(strings.TrimPrefix(steps, "exclusive")) {
				if step == "work" {
					p.Redis("SET", "owner", "q")
				} else {
					c.Call("queue."+step, fields{"queue": "q", "exchange": "amq.direct", "key": "k"})
				}
			}
		})
		_, listed := wiretest.Omissions(log)[movedBinding]
		require.Equal(t, want, listed, steps)
	}
}

func TestPurgeAfterTheWorkIsListed(t *testing.T) {
	for steps, want := range map[string]bool{"work purge": true, "purge work": false} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := declare(p)
			for step := range strings.FieldsSeq(steps) {
				if step == "work" {
					p.Redis("SET", "index", 1)
				} else {
					c.Call("queue.purge", fields{"queue": "q"})
				}
			}
		})
		_, listed := wiretest.Omissions(log)["the loss of an AMQP job that arrives just before a purge"]
		require.Equal(t, want, listed, steps)
	}
}

func TestConsumerWhoseChannelIsClosedIsListed(t *testing.T) {
	for tag, want := range map[int]bool{1: false, 2: true} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c := declare(p)
			c.Publish(fields{"key": "q"}, nil, "job")
			c.Call("basic.consume", fields{"queue": "q"})
			c.Receive()
			c.Send("basic.ack", fields{"tag": tag})
			p.Sleep(time.Second)
		})
		_, listed := wiretest.Omissions(log)["the jobs for an AMQP consumer whose channel the broker has closed"]
		require.Equal(t, want, listed, tag)
	}
}

func TestLineBreakInANameIsReported(t *testing.T) {
	for _, kind := range []string{"queue", "exchange"} {
		for name, want := range map[string]bool{"jobs\n": true, "jobs\r": true, "jobs ": false} {
			log := simulate(t, "", func(p *guesttest.Process) {
				amqptest.Dial(p, 0).Call(kind+".declare", fields{kind: name, "type": "fanout"})
			})
			_, listed := wiretest.Omissions(log)["a line break in the name of an AMQP queue or exchange"]
			require.Equal(t, want, listed, "%s %q", kind, name)
		}
	}
}
