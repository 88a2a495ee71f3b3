package amqp

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"locksim/clock"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/amqp/wire"
	"locksim/internal/harness/protocol/declared"
	"locksim/sim"
)

// RabbitMQ's defaults, and the smallest frame that the specification allows.
const defaultHeartbeat, maxChannels, minFrame = 60, 2047, 4096

// traceExchange gets no message unless an operator turns tracing on.
const traceExchange = "amq.rabbitmq.trace"

func (s *session) serverProperties() wire.Table {
	properties := wire.Table{
		"product": wire.Text("RabbitMQ"), "version": wire.Text("3.10.8"),
		"capabilities": wire.Table{
			"publisher_confirms": wire.True, "exchange_exchange_bindings": wire.True, "basic.nack": wire.True,
			"consumer_cancel_notify": wire.True, "connection.blocked": wire.True, "consumer_priorities": wire.True,
			"authentication_failure_close": wire.True, "per_consumer_qos": wire.True, "direct_reply_to": wire.True,
		}.Value(),
	}
	if s.exact {
		maps.Copy(properties, wire.Table{
			"cluster_name": wire.Text("rabbit@" + machine), "platform": wire.Text("Erlang/OTP 25.2.3"),
			"copyright":   wire.Text("Copyright (c) 2007-2022 VMware, Inc. or its affiliates."),
			"information": wire.Text("Licensed under the MPL 2.0. Website: https://rabbitmq.com"),
		})
	}
	return properties
}

// session is the broker's end of a connection.
type session struct {
	broker *broker
	conn   *sim.Conn
	client protocol.Client
	// host is nil until the connection is open.
	host     *vhost
	channels map[int]*channel
	maxFrame int
	// exact means that the client has [exactReplies].
	exact bool
	// hearsOfCancels means that the client wants to know when a consumer's queue is deleted.
	hearsOfCancels bool
	// closing means that it holds nothing any more, and ignores all but the end of the closing handshake.
	closing bool
	// isWatched means that it has heartbeats.
	isWatched bool
	// heard and spoke mean that there was traffic since the heartbeat timers last looked.
	heard, spoke bool
	timers       [2]sim.Alarm
	// timeout is that of the heartbeats if the client has [promptHeartbeats], and otherwise 0.
	timeout time.Duration
	counts  []*count
	// getsJobs means that one of its consumers has got a message.
	getsJobs bool
	// loan is the last message that it has taken from a shared queue.
	loan loan
	// source is the queue of its last delivery, or nil.
	source      *queue
	deliveredAt time.Duration
}

// serve handles a call, and reports it as executed unless it is discarded.
func (s *session) serve(x *call) {
	ch := s.channels[x.Channel]
	ends := x.Name == "connection.close" || x.Name == "connection.close-ok"
	endsChannel := x.Name == "channel.close" || x.Name == "channel.close-ok"
	if s.closing && !ends || ch != nil && ch.closing && !endsChannel {
		if !x.oneWay {
			s.client.Abandoned(x.request)
		}
		return
	}
	x.request.Reply = "OK"
	var f *failure
	switch {
	case x.rejected && x.Name == "basic.publish" && ch != nil && ch.confirms:
		ch.confirm(x, "basic.nack")
		x.request.Reply, x.request.Failed = "nack", true
	case x.rejected && !ends:
		f = injectedFailure
	case x.Channel == 0:
		f = s.control(x)
	case s.host == nil:
		f = channelError.because("the connection is not open")
	case x.Name == "channel.open" && ch != nil:
		f = channelError.because("second 'channel.open' seen")
	case x.Name == "channel.open":
		s.channels[x.Channel] = &channel{session: s, number: x.Channel, opening: x.request, routes: map[string]time.Duration{}}
		s.channels[x.Channel].checkOpening()
		s.answer(x, nil)
	case ch != nil:
		f = ch.serve(x)
	case x.Name != "channel.close-ok": // Both ends may have closed the channel at once.
		f = channelError.because("expected 'channel.open'")
	}
	if f != nil {
		x.request.Reply, x.request.Failed = "error "+f.name, true
		s.fail(x, f)
	} else {
		s.followCounts(x)
		s.checkRemoval(x)
	}
	s.client.Executed(x.request)
}

// control handles the methods of the connection itself. Every password is accepted.
func (s *session) control(x *call) *failure {
	switch x.Name {
	case greeting:
		s.reply(x, wire.Command{Name: "connection.start",
			Fields: wire.Fields{"minor": 9, "properties": s.serverProperties(), "mechanisms": "PLAIN AMQPLAIN", "locales": "en_US"}})
	case "connection.start-ok":
		s.hearsOfCancels = x.Table("properties")["capabilities"].Table()["consumer_cancel_notify"] == wire.True
		s.reply(x, wire.Command{Name: "connection.tune",
			Fields: wire.Fields{"channel-max": maxChannels, "frame-max": wire.MaxFrame, "heartbeat": defaultHeartbeat}})
	case "connection.tune-ok":
		s.maxFrame = max(minFrame, cmp.Or(x.Int("frame-max"), wire.MaxFrame))
		behaviours.CheckIf(s.maxFrame < minFrameInV4, s.everywhere(), smallFrames)
		if timeout := time.Duration(x.Int("heartbeat")) * time.Second; timeout > 0 {
			s.isWatched = true
			s.beat(timeout / 2)
			s.listen(timeout, 0)
			if protocol.Refines(s.client, promptHeartbeats) {
				s.timeout = timeout
			}
		}
	case "connection.open":
		s.host = s.broker.host(x.Text("vhost"))
		if s.exact && s.host.exchanges[traceExchange] == nil {
			s.host.exchanges[traceExchange] = &exchange{kind: "topic", durable: true, internal: true}
		}
		s.answer(x, nil)
	case "connection.close":
		s.answer(x, nil)
		s.release()
	case "connection.close-ok":
		s.hangUp()
	default:
		return s.lacksMethod(x)
	}
	return nil
}

// beat sends a heartbeat after each period without other output.
func (s *session) beat(period time.Duration) {
	s.timers[0] = s.broker.server.After(clock.Monotonic, period, func() {
		if s.spoke {
			s.spoke = false
		} else {
			s.push(output{name: "heartbeat", data: []byte(wire.Heartbeat)})
		}
		s.beat(period)
	})
}

// hear is for each input. It puts the timer in its least forgiving phase, which has just looked.
func (s *session) hear() {
	if s.timeout == 0 || s.closing {
		s.heard = true
		return
	}
	s.heard = false
	s.timers[1].Cancel()
	s.listen(s.timeout, 0)
}

// listen ends the connection after two whole periods without input, as rabbit_heartbeat.erl does.
func (s *session) listen(period time.Duration, silent int) {
	s.timers[1] = s.broker.server.After(clock.Monotonic, period, func() {
		switch {
		case s.heard:
			s.heard = false
			s.listen(period, 0)
		case silent == 0:
			s.listen(period, 1)
		default:
			s.noteForfeits()
			s.hangUp()
			s.broker.dispatch()
		}
	})
}

func (s *session) noteForfeits() {
	now := s.client.Log().Stamp(s.broker.server.World().Now())
	for _, ch := range s.channels { // The order cannot show.
		for _, d := range ch.unacked {
			d.request.Forfeited = now
		}
	}
}

// answer sends the method that confirms a call.
func (s *session) answer(x *call, fields wire.Fields) {
	if !x.oneWay {
		s.reply(x, wire.Command{Name: x.Name + "-ok", Fields: fields})
	}
}

func (s *session) reply(x *call, c wire.Command) {
	c.Channel = x.Channel
	out := s.encode(c)
	out.answers = x.request
	s.push(out)
}

func (s *session) encode(c wire.Command) output {
	return output{name: c.Name, data: c.Encode(max(minFrame, s.maxFrame))}
}

func (s *session) push(out output) {
	s.spoke = true
	s.conn.Push(out)
}

// fail closes the channel or the connection of a call, which is nil if the failure has no cause.
func (s *session) fail(x *call, f *failure) {
	if s.closing {
		return
	}
	x = cmp.Or(x, &call{})
	class, method := wire.ID(x.Name)
	c := wire.Command{Name: "connection.close", Fields: wire.Fields{"code": f.number, "class": class, "method": method}}
	c.Fields["text"] = f.textFor(s)
	if f.hard {
		s.release()
	} else {
		c.Name, c.Channel = "channel.close", x.Channel
		if len(s.channels[x.Channel].consumers) > 0 && s.client.Role() == protocol.Subject {
			s.checkWork(closedConsumer)
		}
		s.channels[x.Channel].release()
	}
	out := s.encode(c)
	out.answers = x.request
	s.push(out)
}

func (s *session) hangUp() {
	s.release()
	s.push(output{name: "close", last: true})
	s.conn.Close()
}

// checkSilentLoss is for a channel whose connection ends. Without heartbeats, a broker learns that only if the client's host tells it.
func (s *session) checkSilentLoss(ch *channel) {
	if !s.isWatched && len(ch.unacked) > 0 && s.client.Role() == protocol.Subject {
		behaviours.CheckIf(!declared.IsUndisturbed(s.broker.server.World(), s.client.Log()), s.everywhere(), unwatchedConsumer)
	}
}

// release requeues what the client has not acknowledged, and deletes what only lives as long as the connection.
func (s *session) release() {
	s.closing = true
	for _, timer := range s.timers {
		timer.Cancel()
	}
	for _, number := range slices.Sorted(maps.Keys(s.channels)) {
		s.checkSilentLoss(s.channels[number])
		s.channels[number].release()
	}
	if s.host == nil {
		return
	}
	for _, q := range slices.Clone(s.host.queues) {
		if q.owner == s {
			s.host.deleteQueue(q)
		}
	}
}
