package amqp

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/amqp/wire"
	"locksim/internal/harness/protocol/declared"
)

// directReplyTo is the pseudo-queue from which an RPC client gets its answers.
const directReplyTo = "amq.rabbitmq.reply-to"

// channel is the broker's state of a channel. This file has what concerns messages, and declare.go the rest.
type channel struct {
	*session
	number  int
	opening *evidence.Request
	// hasPublished means that it has got a message from its client.
	hasPublished bool
	// closing means that the broker has closed it, and waits for the client to agree.
	closing bool
	// confirms means that it answers each publish, and published counts those.
	confirms  bool
	published int
	// backlog holds the last publishes and acknowledgements, of which the client may not know that the channel has taken them.
	backlog []*call
	// routes holds, by exchange, when a real channel is sure to have routed its backlog.
	routes map[string]time.Duration
	// settles is when a real channel is sure to have executed its methods with no-wait.
	settles time.Duration
	// prefetch limits each later consumer, and sharedPrefetch all of them together. Zero is no limit.
	prefetch, sharedPrefetch int
	consumers                []*consumer
	// unacked is in the order of the tags, of which lastTag is the highest so far.
	unacked []delivery
	lastTag int
	// settled is when the last ack, nack or reject was sent.
	settled evidence.Moment
	// sentTags holds the last tag that the client seems to have passed on in each place.
	sentTags map[wordPlace]int
	// lastQueue is what an empty name stands for, and replyQueue what directReplyTo does.
	lastQueue, replyQueue string
}

type consumer struct {
	channel          *channel
	queue            *queue
	tag              string
	noAck, exclusive bool
	prefetch         int
	subscription     *evidence.Request
}

// delivery is a message that waits for its acknowledgement.
type delivery struct {
	tag     int
	at      time.Duration
	message *message
	queue   *queue
	request *evidence.Request
	// consumer is nil after basic.get.
	consumer *consumer
}

func (ch *channel) serve(x *call) *failure {
	if f := ch.check(x, methods, x.Name); f != nil {
		return f
	}
	ch.followBacklog(x)
	ch.followRouting(x)
	ch.followNoWait(x)
	switch x.Name {
	case "channel.close", "channel.close-ok":
		ch.release()
		delete(ch.channels, ch.number)
		ch.answer(x, nil)
	case "confirm.select":
		ch.confirms = true
		ch.answer(x, nil)
	case "basic.qos":
		return ch.qos(x)
	case "basic.publish":
		return ch.publish(x)
	case "basic.consume":
		return ch.consume(x)
	case "basic.cancel":
		if c := ch.consumer(x.Text("consumer")); c != nil {
			c.cancel()
		}
		ch.answer(x, wire.Fields{"consumer": x.Text("consumer")})
	case "basic.cancel-ok": // Some clients answer the broker's notice.
	case "basic.get":
		return ch.get(x)
	case "basic.ack", "basic.nack", "basic.reject":
		return ch.settle(x)
	case "basic.recover":
		if !x.Is("requeue") {
			return notImplemented.because("requeue=false")
		}
		ch.requeueAll()
		ch.answer(x, nil)
	default:
		return ch.declare(x)
	}
	return nil
}

func (ch *channel) qos(x *call) *failure {
	switch {
	case x.Int("size") != 0:
		return notImplemented.because("prefetch_size!=0 (%d)", x.Int("size"))
	case x.Is("global"):
		ch.sharedPrefetch = x.Int("count")
		behaviours.CheckIf(ch.sharedPrefetch > 0, ch.everywhere(), globalPrefetch)
	default:
		ch.prefetch, ch.sharedPrefetch = x.Int("count"), 0 // RabbitMQ drops the limit of the channel.
	}
	ch.answer(x, nil)
	return nil
}

func (ch *channel) publish(x *call) *failure {
	m := &message{exchange: x.Text("exchange"), key: x.Text("key"), properties: x.Properties, body: x.Body, origin: x.request.Keys[0]}
	if f := ch.checkPublish(x); f != nil {
		return f
	}
	if m.properties.Text("reply-to") == directReplyTo {
		m.properties["reply-to"] = ch.replyQueue
	}
	if ch.client.Role() == protocol.Feeder {
		m.reservedFor = ch.client.Process().Machine()
	}
	m.sender, m.publish, ch.hasPublished = ch.session, x.request, true
	queues := ch.host.route(m)
	ch.checkReply(m, queues)
	for _, q := range queues {
		q.hasJobs = q.hasJobs || ch.client.Role() == protocol.Preparer
		q.add(*m)
		behaviours.CheckIf(q.mayDrop(q.ready[len(q.ready)-1]) && ch.client.Role() == protocol.Subject, ch.everywhere(), expiredJob)
		ch.checkParked(m, q)
		ch.notePublish(x, q)
		ch.noteEntry(x, q)
		ch.noteReplacement(q, m)
	}
	x.request.Unrouted = len(queues) == 0
	if len(queues) == 0 && !x.Is("mandatory") {
		ch.checkUnrouted(m)
	}
	if len(queues) == 0 && x.Is("mandatory") { // The sender learns that nobody has got it, so it has had no effect.
		x.request.Reply = "returned"
		ch.push(ch.encode(m.command(ch.number, "basic.return", wire.Fields{"code": noRoute.number, "text": noRoute.name})))
	} else {
		x.request.Effects = []evidence.Effect{{Kind: evidence.Write, Key: m.origin, Relative: true, Appends: true, Value: m.body}}
	}
	if ch.confirms {
		x.request.ConfirmMayLag = m.properties["delivery-mode"] == persistent && slices.ContainsFunc(queues, isDurable) && ch.consumes()
		ch.confirm(x, "basic.ack")
	}
	return nil
}

// persistent is the delivery mode of a message that a durable queue writes to disk.
const persistent = 2

func isDurable(q *queue) bool { return q.durable }

// consumes reports whether a connection can get a delivery while it waits for something else.
func (s *session) consumes() bool {
	for _, ch := range s.channels {
		if len(ch.consumers) > 0 {
			return true
		}
	}
	return false
}

func (ch *channel) checkPublish(x *call) *failure {
	mode, hasMode := x.Properties["delivery-mode"].(int)
	name, headers := x.Text("exchange"), x.Properties.Table("headers")
	expiration, expires := x.Properties["expiration"].(string)
	switch e := ch.host.exchanges[name]; {
	case x.Is("immediate"):
		return notImplemented.because("immediate=true")
	case e == nil:
		return ch.host.missing("exchange", name)
	case e.internal:
		return accessRefused.because("cannot publish to internal %s", ch.host.title("exchange", name))
	case expires && checkExpiration(expiration) != "":
		return preconditionFailed.because("invalid expiration '%s'", expiration).adding(": " + checkExpiration(expiration))
	case x.Properties.Text("reply-to") == directReplyTo && ch.replyQueue == "":
		return preconditionFailed.because("fast reply consumer does not exist")
	case mode > persistent, ch.exact && hasMode && mode == 0:
		return preconditionFailed.because("invalid message: {delivery_mode_unknown,%d}", mode)
	case headers["CC"].Type != 0 || headers["BCC"].Type != 0:
		return ch.check(x, behaviours, copyRouting)
	}
	behaviours.CheckIf(headers["x-death"].Type != 0, ch.everywhere(), ownDeaths)
	behaviours.CheckIf(len(x.Body) > maxBodyInV4, ch.everywhere(), largeMessage)
	behaviours.CheckIf(x.Is("mandatory") && strings.HasPrefix(x.Text("key"), directReplyTo), ch.everywhere(), mandatoryReply)
	return ch.check(x, properties, namesIn(x.Properties)...)
}

// syncInterval is how long the confirm of a persistent message can take: "a few hundred milliseconds" in RabbitMQ's guide to confirms.
const syncInterval = 200 * time.Millisecond

func (ch *channel) confirm(x *call, method string) {
	ch.published++
	confirm := wire.Command{Name: method, Fields: wire.Fields{"tag": ch.published}}
	if !x.request.ConfirmMayLag || !ch.client.Option(protocol.LateConfirms) {
		ch.reply(x, confirm)
		return
	}
	ch.broker.server.After(clock.Monotonic, syncInterval, func() {
		if ch.channels[ch.number] == ch && !ch.closing {
			ch.reply(x, confirm)
		}
	})
}

func (ch *channel) consumer(tag string) *consumer {
	if i := slices.IndexFunc(ch.consumers, func(c *consumer) bool { return c.tag == tag }); i >= 0 {
		return ch.consumers[i]
	}
	return nil
}

func (ch *channel) consume(x *call) *failure {
	name := x.Text("queue")
	if name == directReplyTo {
		if !x.Is("no-ack") {
			return preconditionFailed.because("reply consumer cannot acknowledge")
		}
		if ch.host.queue(ch.replyQueue) != nil {
			return preconditionFailed.because("reply consumer already set")
		}
		x.request.DrawsID, name = true, ch.newQueueName(directReplyTo+".")
		ch.replyQueue = name
		ch.host.queues = append(ch.host.queues, &queue{host: ch.host, name: name, owner: ch.session, autoDelete: true})
	}
	q, f := ch.queue(name)
	switch {
	case ch.consumer(x.Text("consumer")) != nil && (f == nil || ch.exact):
		return notAllowed.because("attempt to reuse consumer tag '%s'", x.Text("consumer"))
	case f != nil:
		return f
	case len(q.consumers) > 0 && (x.Is("exclusive") || q.consumers[0].exclusive):
		behaviours.Check(declared.Use{Client: ch.client}, exclusiveUse)
		return accessRefused.because("%s in exclusive use", ch.host.title("queue", q.name))
	}
	if f := ch.check(x, consumerArguments, namesIn(x.Table("arguments"))...); f != nil {
		return f
	}
	behaviours.CheckIf(q.isQuorum() && (x.Is("exclusive") || ch.sharedPrefetch > 0), ch.everywhere(), quorumConsumer)
	c := &consumer{channel: ch, queue: q, tag: cmp.Or(x.Text("consumer"), ch.broker.newName("amq.ctag-")),
		noAck: x.Is("no-ack"), exclusive: x.Is("exclusive"), prefetch: ch.prefetch, subscription: x.request}
	ch.consumers, q.consumers = append(ch.consumers, c), append(q.consumers, c)
	ch.noteEntry(x, q)
	ch.noteReader(q)
	ch.answer(x, wire.Fields{"consumer": c.tag})
	q.dispatch()
	q.unreserve(ch.session)
	return nil
}

func (ch *channel) get(x *call) *failure {
	q, f := ch.queue(x.Text("queue"))
	if f != nil {
		return f
	}
	q.unreserve(ch.session)
	ch.noteReader(q)
	i := slices.IndexFunc(q.ready, func(m *message) bool { return m.isFor(ch.session) })
	if i < 0 {
		x.request.Reply = "empty"
		noteLook(x.request, q)
		ch.reply(x, wire.Command{Name: "basic.get-empty"})
		return nil
	}
	ch.checkLook(x, q)
	m := q.remove(i)
	noteTake(x.request, m)
	ch.noteLoan(x.request, q, m, x.Is("no-ack"))
	fields := ch.track(delivery{message: m, queue: q, request: x.request}, x.Is("no-ack"))
	fields["messages"] = ch.count(x, q)
	ch.noteInHand(handedOut{m, x.request, x.request})
	ch.reply(x, m.command(ch.number, "basic.get-ok", fields))
	return nil
}

// track gives a delivery its tag, and returns the fields that tell the client of it.
func (ch *channel) track(d delivery, noAck bool) wire.Fields {
	ch.lastTag++
	if !noAck {
		d.tag, d.at = ch.lastTag, ch.broker.server.World().Now()
		ch.unacked, d.request.Unsettled = append(ch.unacked, d), true
	}
	return wire.Fields{"tag": ch.lastTag, "redelivered": d.message.redelivered}
}

// settle handles an ack, a nack or a reject.
func (ch *channel) settle(x *call) *failure {
	tag := x.Int("tag")
	last := slices.IndexFunc(ch.unacked, func(d delivery) bool { return d.tag == tag })
	first := last
	switch {
	case x.Is("multiple") && tag == 0:
		first, last = 0, len(ch.unacked)-1
	case last < 0:
		return preconditionFailed.because("unknown delivery tag %d", tag)
	case x.Is("multiple"):
		first = 0
	}
	for _, d := range ch.unacked[first : last+1] {
		d.request.Unsettled = false
		if x.Is("requeue") {
			d.request.Requeued, d.queue.settles = true, d.queue.now()+transit
			d.queue.requeue(d.message)
			continue
		}
		ch.noteRemoval(d.message)
		ch.checkTag(d)
		ch.checkLeftOpen(d)
		ch.checkRedelivery(x, d)
		ch.checkMultiple(x, d)
		if d.queue.mayDrop(d.message) {
			ch.broker.noteLoss(expiredJob)
		}
		if x.Name != "basic.ack" {
			_, keepsDead := d.queue.arguments[deadLetterExchange]
			x.request.Discards = x.request.Discards || !keepsDead
			d.queue.deadLetter(d.message, rejected)
		}
	}
	ch.unacked = slices.Delete(ch.unacked, first, last+1)
	ch.settled = x.request.Sent
	return nil
}

func (ch *channel) requeueAll() {
	for _, d := range ch.unacked {
		d.request.Unsettled, d.request.Requeued = false, true
		d.queue.requeue(d.message)
	}
	ch.unacked = nil
}

func (ch *channel) release() {
	ch.closing = true
	ch.requeueAll()
	for len(ch.consumers) > 0 {
		ch.consumers[0].cancel()
	}
}

// hasRoom reports whether the prefetch limits let the consumer have another message.
func (c *consumer) hasRoom() bool {
	own, shared := 0, 0
	for _, d := range c.channel.unacked {
		if d.consumer == c {
			own++
		}
		if d.consumer != nil {
			shared++
		}
	}
	below := func(count, limit int) bool { return limit == 0 || count < limit }
	return c.noAck || below(own, c.prefetch) && below(shared, c.channel.sharedPrefetch)
}

func (c *consumer) deliver(m *message) {
	ch := c.channel
	ch.noteJob()
	ch.noteSource(c.queue)
	request := describeDelivery(c.subscription, c.queue, m)
	fields := ch.track(delivery{message: m, queue: c.queue, request: request, consumer: c}, c.noAck)
	behaviours.CheckIf(m.reservedFor != nil && c.hasRoom(), ch.everywhere(), prefetchedJobs)
	fields["consumer"] = c.tag
	out := ch.encode(m.command(ch.number, "basic.deliver", fields))
	out.delivery = request
	ch.noteInHand(handedOut{m, c.subscription, request})
	ch.noteLoan(out.delivery, c.queue, m, c.noAck)
	ch.push(out)
}

// cancel ends the subscription. Its messages stay with the channel.
func (c *consumer) cancel() {
	ch, q := c.channel, c.queue
	isIt := func(other *consumer) bool { return other == c }
	ch.consumers, q.consumers = slices.DeleteFunc(ch.consumers, isIt), slices.DeleteFunc(q.consumers, isIt)
	if q.autoDelete && len(q.consumers) == 0 {
		q.checkAutoDeletion()
		q.host.deleteQueue(q)
	}
}
