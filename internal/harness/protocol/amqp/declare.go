package amqp

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/amqp/wire"
	"locksim/internal/harness/protocol/declared"
)

// The queue arguments that are simulated.
const (
	messageTTL         = "x-message-ttl"
	deadLetterExchange = "x-dead-letter-exchange"
	deadLetterKey      = "x-dead-letter-routing-key"
)

// declare handles the methods that manage exchanges and queues.
func (ch *channel) declare(x *call) *failure {
	behaviours.CheckIf(strings.ContainsAny(x.Text("queue")+x.Text("exchange"), "\r\n"), ch.everywhere(), lineBreak)
	switch x.Name {
	case "exchange.declare":
		return ch.declareExchange(x)
	case "exchange.delete":
		return ch.deleteExchange(x)
	case "queue.declare":
		return ch.declareQueue(x)
	case "queue.bind", "queue.unbind":
		return ch.bind(x)
	case "queue.purge", "queue.delete":
		return ch.empty(x)
	}
	return ch.lacksMethod(x)
}

func isReserved(name string) bool { return strings.HasPrefix(name, "amq.") }

var (
	defaultExchangeIsFixed = accessRefused.because("operation not permitted on the default exchange")
	noLastQueue            = notFound.because("no previously declared queue")
)

func (ch *channel) declareExchange(x *call) *failure {
	name, kind := x.Text("exchange"), x.Text("type")
	arguments := namesIn(x.Table("arguments"))
	isRefused := func(argument string) bool { return exchangeArguments.Support(argument) == declared.Refused }
	switch e := ch.host.exchanges[name]; {
	case name == "":
		return defaultExchangeIsFixed
	case x.Is("passive") && e == nil:
		return ch.host.missing("exchange", name)
	case x.Is("passive"):
	case kind == "headers" || strings.HasPrefix(kind, "x-"):
		return ch.check(x, exchangeTypes, kind)
	case routers[kind] == nil:
		return commandInvalid.because("unknown exchange type '%s'", kind)
	case slices.ContainsFunc(arguments, isRefused):
		return ch.check(x, exchangeArguments, arguments...)
	case e != nil:
		f := requireSame(ch.host.title("exchange", name),
			property("type", kind, e.kind), property("durable", x.Is("durable"), e.durable),
			property("auto_delete", x.Is("auto-delete"), e.autoDelete), property("internal", x.Is("internal"), e.internal))
		if f != nil {
			return f
		}
	case isReserved(name):
		return accessRefused.because("exchange name '%s' contains reserved prefix 'amq.*'", name)
	default:
		ch.host.exchanges[name] = &exchange{kind: kind, durable: x.Is("durable"),
			autoDelete: x.Is("auto-delete"), internal: x.Is("internal")}
		exchangeArguments.Check(ch.everywhere(), arguments...)
	}
	ch.answer(x, nil)
	return nil
}

func (ch *channel) deleteExchange(x *call) *failure {
	name := x.Text("exchange")
	switch e := ch.host.exchanges[name]; {
	case name == "":
		return defaultExchangeIsFixed
	case isReserved(name):
		return accessRefused.because("deletion of system %s not allowed", ch.host.title("exchange", name))
	case e != nil && x.Is("if-unused") && len(e.bindings) > 0:
		return preconditionFailed.because("%s in use", ch.host.title("exchange", name))
	}
	delete(ch.host.exchanges, name)
	ch.answer(x, nil)
	return nil
}

// queue returns a queue that the channel may use.
func (ch *channel) queue(name string) (*queue, *failure) {
	name = cmp.Or(name, ch.lastQueue)
	switch q := ch.host.queue(name); {
	case name == "":
		return nil, noLastQueue
	case q == nil:
		return nil, ch.host.missing("queue", name)
	case q.owner != nil && q.owner != ch.session:
		behaviours.Check(declared.Use{Client: ch.client}, exclusiveUse)
		return nil, q.locked()
	default:
		return q, nil
	}
}

func (ch *channel) declareQueue(x *call) *failure {
	name := x.Text("queue")
	if name == directReplyTo {
		ch.answer(x, wire.Fields{"queue": name, "consumers": 1})
		return nil
	}
	if x.Is("passive") && name == "" && ch.exact { // Only here does it not stand for the last queue.
		return ch.host.missing("queue", name)
	}
	if !x.Is("passive") {
		if isReserved(name) {
			return accessRefused.because("queue name '%s' contains reserved prefix 'amq.*'", name)
		}
		x.request.DrawsID, name = name == "", cmp.Or(name, ch.newQueueName("amq.gen-"))
		isNew := ch.host.queue(name) == nil
		if f := ch.ensureQueue(x, name); f != nil {
			return f
		}
		ch.noteRoute(x, "", binding{ch.host.queue(name), name}, isNew)
	}
	q, f := ch.queue(name)
	if f != nil {
		return f
	}
	ch.lastQueue = q.name
	noteLook(x.request, q)
	ch.noteCount(x, q)
	ch.answer(x, wire.Fields{"queue": q.name, "messages": ch.count(x, q), "consumers": len(q.consumers)})
	return nil
}

// ensureQueue creates a queue, or requires that it is as the call describes it.
func (ch *channel) ensureQueue(x *call, name string) *failure {
	wanted := &queue{host: ch.host, name: name, durable: x.Is("durable"), autoDelete: x.Is("auto-delete"), arguments: x.Table("arguments")}
	if x.Is("exclusive") {
		wanted.owner = ch.session
	}
	if f := ch.checkArguments(x, name); f != nil {
		return f
	}
	behaviours.CheckIf(!wanted.durable && wanted.owner == nil, ch.everywhere(), transientQueue)
	q := ch.host.queue(name)
	if q == nil {
		ch.host.queues = append(ch.host.queues, wanted)
		return nil
	}
	if q.owner != wanted.owner {
		behaviours.Check(declared.Use{Client: ch.client}, exclusiveUse)
		return q.locked()
	}
	for _, name := range []string{
		"x-expires", "x-queue-mode", "x-queue-version", "x-queue-leader-locator", "x-queue-master-locator", "x-quorum-initial-group-size",
	} {
		behaviours.CheckIf(!isEquivalent(q.arguments[name], wanted.arguments[name]), ch.everywhere(), otherArguments)
	}
	return requireSame(ch.host.title("queue", name), ch.settings(wanted, q)...)
}

func (q *queue) isQuorum() bool { return q.arguments["x-queue-type"].Raw == "quorum" }

// binds reports whether the exchange has the binding that a call names.
func (e *exchange) binds(x *call) bool {
	return slices.ContainsFunc(e.bindings, func(b binding) bool { return b.queue.name == x.Text("queue") && b.key == x.Text("key") })
}

func (ch *channel) bind(x *call) *failure {
	name := x.Text("exchange")
	e := ch.host.exchanges[name]
	q, f := ch.queue(x.Text("queue"))
	switch {
	case name == "":
		return defaultExchangeIsFixed
	case x.Name == "queue.unbind" && (e == nil || f != nil && (f.code == notFound || ch.exact && !e.binds(x))):
		ch.answer(x, nil)
		return nil
	case e == nil:
		return ch.host.missing("exchange", name)
	case f != nil:
		return f
	case routers[e.kind] == nil:
		return ch.check(x, exchangeTypes, e.kind)
	}
	b := binding{q, x.Text("key")}
	if x.Text("queue") == "" {
		b.key = cmp.Or(b.key, q.name)
	}
	q.boundWithArguments = q.boundWithArguments || len(x.Table("arguments")) > 0
	if x.Name == "queue.unbind" {
		behaviours.CheckIf(q.boundWithArguments, ch.everywhere(), boundArguments)
		ch.checkBinding(q, true)
		ch.host.unbind(name, func(other binding) bool { return other == b })
	} else {
		isNew := !slices.Contains(e.bindings, b)
		if isNew {
			ch.checkBinding(q, false)
			e.bindings = append(e.bindings, b)
		}
		ch.noteRoute(x, name, b, isNew)
	}
	ch.answer(x, nil)
	return nil
}

// empty handles the purge and the deletion of a queue.
func (ch *channel) empty(x *call) *failure {
	q, f := ch.queue(x.Text("queue"))
	switch {
	case f == noLastQueue && ch.exact:
		return f
	case f != nil && f.code == notFound && x.Name == "queue.delete":
		ch.answer(x, nil)
		return nil
	case f != nil:
		return f
	case q.isQuorum() && (x.Is("if-empty") || x.Is("if-unused")):
		title, flag := ch.host.title("queue", q.name), "if-empty"
		if x.Is("if-unused") {
			flag = "if-unused"
		}
		return notImplemented.because("cannot delete %s on a condition, as it is a quorum queue", title).saying(
			"cannot delete %s. queue.delete operations with %s flag set are not supported by quorum queues", title, flag)
	case x.Is("if-empty") && len(q.ready) > 0:
		ch.checkLook(x, q)
		return preconditionFailed.because("%s not empty", ch.host.title("queue", q.name))
	case x.Is("if-unused") && len(q.consumers) > 0:
		return preconditionFailed.because("%s in use", ch.host.title("queue", q.name))
	}
	if x.Is("if-empty") {
		q.checkUnacknowledged()
	}
	if x.Name == "queue.purge" && ch.changesSharedQueue(q) && ch.hasWorked() {
		ch.checkWork(purgedJob)
	}
	count := len(q.ready)
	if count > 0 {
		ch.checkLook(x, q)
		x.request.Effects = []evidence.Effect{{Kind: evidence.Write, Key: destination("", q.name), Relative: true, Deletes: true}}
	}
	q.ready = nil
	if !ch.exact && x.Name == "queue.delete" {
		ch.host.deleteQueue(q)
	}
	ch.answer(x, wire.Fields{"messages": count})
	if ch.exact && x.Name == "queue.delete" { // The channel's own consumers are cancelled after the answer.
		ch.host.deleteQueue(q)
	}
	return nil
}
