package amqp

import (
	"maps"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
)

// The behaviours that the code reports by name.
const (
	countAsLock       = "the count of an AMQP queue's consumers as a lock"
	brokerFailures    = "failures of the AMQP broker itself"
	exclusiveUse      = "an exclusive AMQP queue or consumer as a lock"
	copyRouting       = "the AMQP routing by CC and BCC"
	otherArguments    = "an AMQP queue that is declared again with other arguments"
	boundArguments    = "the removal of an AMQP binding with arguments"
	laggingCount      = "the count of an AMQP queue after a publish without a confirm"
	channelOrder      = "the order of AMQP messages from several channels"
	decidingCount     = "a decision by the count of an AMQP queue"
	quorumConsumer    = "an exclusive consumer or a global prefetch on an AMQP quorum queue"
	leaderLocator     = "x-queue-leader-locator on a classic AMQP queue"
	queueOrder        = "the order of AMQP messages from several queues"
	earlyLook         = "a look at an AMQP queue while a message is on its way there"
	pendingChange     = "an AMQP method with no-wait that another channel overtakes"
	earlyUnbind       = "the removal of an AMQP binding or exchange that overtakes a publish"
	lineBreak         = "a line break in the name of an AMQP queue or exchange"
	joinedConfirms    = "one AMQP confirm for several messages"
	droppedBacklog    = "the loss of unconfirmed AMQP messages when their publisher exits"
	droppedAcks       = "the loss of a batch of AMQP acknowledgements when their consumer exits"
	mandatoryReply    = "a mandatory AMQP message to a direct reply-to address"
	transientQueue    = "an AMQP queue that is neither durable nor exclusive on RabbitMQ 4.3"
	globalPrefetch    = "a global AMQP prefetch on RabbitMQ 4.3"
	smallFrames       = "an AMQP frame_max below 8192 on RabbitMQ 4.1"
	largeMessage      = "an AMQP message of over 16 MiB on RabbitMQ 4.0"
	rivalRemoval      = "the deletion of an AMQP queue or exchange that a rival has just declared"
	movedBinding      = "a race for an AMQP binding that the program changes as it works"
	closedConsumer    = "the jobs for an AMQP consumer whose channel the broker has closed"
	purgedJob         = "the loss of an AMQP job that arrives just before a purge"
	prefetchedJobs    = "AMQP jobs that a consumer has prefetched and not begun"
	unroutedJob       = "the loss of an AMQP job that is passed on to no queue"
	expiredJob        = "the loss of an AMQP job that expires"
	overdueMessage    = "an AMQP message that waits behind one with a longer TTL"
	skippedRedelivery = "the loss of a redelivered AMQP job that is dropped without any request"
	privateJob        = "the loss of an AMQP job that waits in an exclusive queue"
	deletedJobs       = "the loss of AMQP jobs with their auto-delete queue"
	unseenJobs        = "the loss of an unacknowledged AMQP job with a queue that seems empty"
	coveredJob        = "the loss of an unfinished AMQP job to a multiple acknowledgement"
	tagAsID           = "an AMQP delivery tag as the ID of a job"
	racingReply       = "an AMQP reply that can overtake the binding of its queue"
	lateRoute         = "a durable AMQP reply queue that is declared after its request"
	outsideReply      = "an AMQP reply from outside the test whose queue is bound after its request"
	unwatchedConsumer = "the loss of the host of an AMQP consumer without heartbeats"
	leakedChannel     = "the limit on the channels of an AMQP connection"
	ownDeaths         = "the AMQP header x-death from a publisher"
)

// The limits of RabbitMQ 4, in bytes.
const minFrameInV4, maxBodyInV4 = 8192, 16 << 20

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "AMQP", Lists: []*declared.List{
		methods, exchangeTypes, exchangeArguments, queueArguments, consumerArguments, properties, declared.Addresses, behaviours,
	}}
}

var methods = &declared.List{
	Title: "method", Phrase: "the AMQP method %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `connection.start-ok, connection.tune-ok, connection.open, connection.close,
			connection.close-ok, channel.open, channel.close, channel.close-ok`,
			Reason: "missed heartbeats end a connection, and its messages are delivered again"},
		{Support: declared.Simulated, Names: `exchange.declare, exchange.delete, queue.declare, queue.bind, queue.unbind,
			queue.purge, queue.delete`,
			Reason: "queues may be exclusive or auto-delete"},
		{Support: declared.Simulated, Names: `confirm.select, basic.qos, basic.publish, basic.consume, basic.cancel,
			basic.cancel-ok, basic.get, basic.ack, basic.nack, basic.reject, basic.recover`,
			Reason: "this includes returns, prefetch and direct reply-to"},
	},
	Others: declared.Entry{Support: declared.Refused, Reason: "this includes transactions, and bindings between exchanges"},
}

var exchangeTypes = &declared.List{
	Title: "exchange type", Phrase: "the AMQP exchange type %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: strings.Join(slices.Sorted(maps.Keys(routers)), ","),
			Reason: "they route by key, and ignore the arguments of bindings"},
	},
	Others: declared.Entry{Support: declared.Refused},
}

var exchangeArguments = &declared.List{
	Title: "exchange argument", Phrase: "the AMQP exchange argument %s",
	Entries: []declared.Entry{
		{Support: declared.Harmless, Names: "x-ha-policy, x-expires, x-message-ttl, x-dead-letter-*, x-max-*, x-queue-*",
			Reason: "it is meant for queues, and an exchange only stores it"},
		{Support: declared.Refused, Names: "alternate-exchange", Reason: "it decides who gets a message"},
		{Support: declared.Untested, Names: "x-*", Reason: "a plugin may act on it"},
	},
	Others: declared.Entry{Support: declared.Harmless, Reason: "RabbitMQ only stores it"},
}

var queueArguments = &declared.List{
	Title: "queue argument", Phrase: "the AMQP queue argument %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "x-message-ttl, x-dead-letter-exchange, x-dead-letter-routing-key, x-queue-type=classic",
			Reason: "messages expire in virtual time"},
		{Support: declared.Listed, Names: "x-queue-type=quorum",
			Reason: "the queue acts as a classic one, without x-delivery-count and without a delivery limit"},
		{Support: declared.Listed, Names: "x-expires, x-max-priority",
			Reason: "an unused queue is never dropped, and messages keep the order of their arrival"},
		{Support: declared.Harmless, Names: "x-ha-policy, x-queue-leader-locator, x-queue-version, x-quorum-initial-group-size",
			Reason: "they say where and how the queue is stored"},
		{Support: declared.Listed, Names: "x-queue-master-locator, x-queue-mode=lazy, x-queue-mode=default, x-queue-version=1",
			Reason: "RabbitMQ 4.3 and later may refuse it"},
		{Support: declared.Refused, Names: "x-*, alternate-exchange",
			Reason: "it may decide who gets a message, or whether that is kept"},
	},
	Others: declared.Entry{Support: declared.Harmless, Reason: "RabbitMQ only stores it"},
}

var consumerArguments = &declared.List{
	Title: "consumer argument", Phrase: "the AMQP consumer argument %s",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: "x-priority", Reason: "consumers take turns, whatever their priority"},
		{Support: declared.Harmless, Names: "x-cancel-on-ha-failover", Reason: "the broker never fails over"},
		{Support: declared.Untested, Names: "x-*", Reason: declared.Undeclared},
	},
	Others: declared.Entry{Support: declared.Harmless, Reason: "RabbitMQ only stores it"},
}

var properties = &declared.List{
	Title: "message property", Phrase: "the AMQP property %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "expiration, reply-to, headers",
			Reason: "the broker acts on them, and adds x-death, x-first-death-* and, as from RabbitMQ 3.13 on, x-last-death-*"},
		{Support: declared.Harmless, Names: `content-type, content-encoding, correlation-id, message-id, timestamp, type, app-id,
			cluster-id`,
			Reason: "they are only passed on"},
		{Support: declared.Simulated, Names: "delivery-mode",
			Reason: "in an extra run, a delivery overtakes the confirm of a persistent message; the broker never restarts, which is listed"},
		{Support: declared.Harmless, Names: "priority", Reason: "it matters only if the queue has priorities, which is listed"},
		{Support: declared.Listed, Names: "user-id",
			Reason: "a real broker refuses the message unless that is the user who has logged in"},
	},
}

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: brokerFailures,
			Reason: "it never restarts, fails over, blocks publishers or times out an acknowledgement"},
		{Support: declared.Listed, Names: exclusiveUse,
			Reason: "a rival is refused, but the owner is not judged as the holder of a lock"},
		{Support: declared.Untested, Names: otherArguments, Reason: "a real broker closes the channel"},
		{Support: declared.Untested, Names: boundArguments, Reason: "a real broker removes only the binding with the same arguments"},
		{Support: declared.Listed, Names: ownDeaths, Reason: "its count continues here, and is reset by RabbitMQ 4"},
		{Support: declared.Listed, Names: laggingCount, Reason: "a real count can miss the message, even on the publisher's own channel",
			Faults: evidence.Races, Assumption: "no count of a queue decides anything"},
		{Support: declared.Listed, Names: channelOrder,
			Reason: "a real broker keeps it only within a channel, unless the publisher waits for each confirm"},
		{Support: declared.Untested, Names: decidingCount, Unprovoked: true,
			Reason: "a copy goes on only if the queue is unused, but is not judged as the holder of a lock, and a real count can miss " +
				"a message that has no confirm"},
		{Support: declared.Untested, Names: quorumConsumer,
			Reason: "a real broker admits other consumers all the same, and closes the connection for a global prefetch"},
		{Support: declared.Listed, Names: queueOrder, Reason: "each real queue delivers at its own pace",
			Faults: evidence.Races, Assumption: "the order between queues does not matter"},
		{Support: declared.Listed, Names: earlyLook,
			Reason: "a real get, purge or count can miss what was just requeued, dead-lettered or published on another channel",
			Faults: evidence.Races, Assumption: "a look at a queue may miss a new message"},
		{Support: declared.Listed, Names: pendingChange,
			Reason: "it acts at once here, but a real message can be routed before it, and be dropped despite a confirm; wait for the reply",
			Faults: evidence.Races, Assumption: "no other channel depends on a method with no-wait"},
		{Support: declared.Untested, Names: racingReply, Unprovoked: true,
			Reason: "a real binding or declaration takes a while, and the reply is dropped until then; make it before the request",
			Faults: evidence.Races, Assumption: "no reply comes before its queue is bound"},
		{Support: declared.Listed, Names: lateRoute,
			Reason: "the reply is dropped if it comes first, unless the queue exists from an earlier run; send the request last",
			Faults: evidence.Races, Assumption: "no reply comes before its queue is bound"},
		{Support: declared.Listed, Names: outsideReply,
			Reason: "it listens only after a publish that nothing here reads, and a faster reply is dropped; send the request last",
			Faults: evidence.Races, Assumption: "no reply comes before its queue is bound"},
		{Support: declared.Listed, Names: earlyUnbind,
			Reason: "a real broker can route another channel's earlier message after it, and drop that; wait for a confirm",
			Faults: evidence.Races, Assumption: "unconfirmed messages may be lost"},
		{Support: declared.Untested, Names: lineBreak,
			Reason: "RabbitMQ strips it from a declaration but not from a publish, whose message is then lost; trim the name"},
		{Support: declared.Listed, Names: joinedConfirms,
			Reason: "each gets its own here; a real broker sets multiple, and may reorder them",
			Faults: evidence.Races, Assumption: "the publisher handles a confirm for several messages"},
		{Support: declared.Listed, Names: droppedBacklog, Reason: "a real broker may drop the last ones; wait for confirms",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "unconfirmed messages may be lost"},
		{Support: declared.Listed, Names: droppedAcks,
			Reason: "a real broker may drop the last ones, and deliver their jobs again; close the channel first",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "an acknowledged job may be repeated"},
		{Support: declared.Listed, Names: rivalRemoval,
			Reason: "copies share one that is deleted or auto-delete, so the next call can fail with 404, or its message be dropped",
			Faults: evidence.Races, Assumption: "no copy deletes a queue or exchange that another is about to use"},
		{Support: declared.Listed, Names: movedBinding,
			Reason: "bindings are no part of an outcome, so a message may reach two queues or none; " +
				"change them and publish under one lock",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "no two copies need different bindings"},
		{Support: declared.Listed, Names: closedConsumer,
			Reason: "that follows an error such as an unknown delivery tag, and nothing checks that it subscribes again; " +
				"settle a job once, on the channel that has delivered it",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a consumer may stop getting jobs"},
		{Support: declared.Listed, Names: purgedJob,
			Reason: "no job is added during the work here; if the work stands for those that it purges, purge before it reads",
			Faults: evidence.Races, Assumption: "a job may be lost"},
		{Support: declared.Listed, Names: prefetchedJobs,
			Reason: "each copy gets its own here; a real one takes its rivals' too, and when it stops they are marked as redelivered, " +
				"or lost under auto-ack",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "no prefetched job is skipped or lost"},
		{Support: declared.Listed, Names: unroutedJob,
			Reason: "it is dead-lettered or published again, and dropped for a missing binding or a cycle; check its routing key",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a job may be lost"},
		{Support: declared.Listed, Names: expiredJob,
			Reason: "its queue has no dead-letter exchange, so a backlog or an outage that outlasts its TTL drops it",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a job may be lost"},
		{Support: declared.Listed, Names: overdueMessage,
			Reason: "only the first of a queue expires, and nothing checks when a delayed job is done; use one queue for each delay",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a delayed job may be late"},
		{Support: declared.Listed, Names: privateJob,
			Reason: "the queue ends with its connection, and dead-letters nothing then; use a durable queue that all copies share",
			Faults: evidence.Interruptions, Assumption: "a job may be lost"},
		{Support: declared.Listed, Names: deletedJobs,
			Reason: "when the last consumer stops, even unacknowledged ones are deleted; turn auto-delete off",
			Faults: evidence.Interruptions, Assumption: "a job may be lost"},
		{Support: declared.Listed, Names: unseenJobs,
			Reason: "if-empty does not count it, and it has no queue to return to if its worker stops; keep the queue",
			Faults: evidence.Interruptions, Assumption: "a job may be lost"},
		{Support: declared.Listed, Names: skippedRedelivery,
			Reason: "the flag is also set if no worker has begun or finished the job; look in the data whether it was done",
			Faults: evidence.Interruptions, Assumption: "a job may be lost"},
		{Support: declared.Listed, Names: coveredJob,
			Reason: "it also settles each earlier job of its channel that is still running or has failed; settle each job by itself",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a multiple ack covers only finished jobs"},
		{Support: declared.Listed, Names: tagAsID,
			Reason: "each channel counts from 1, so other jobs get the same tag, and a redelivery a new one; use a message ID",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "no delivery tag identifies a job"},
		{Support: declared.Listed, Names: unwatchedConsumer,
			Reason: "a killed copy's connection is closed here, but a real broker may keep its jobs for 30 min or more; turn heartbeats on"},
		{Support: declared.Listed, Names: leakedChannel,
			Reason: "a job or a request opens one and leaves it open; if each does, all fail after 2047, so close it or use it again",
			Faults: evidence.Races, Assumption: "no AMQP channel leaks"},
		{Support: declared.Listed, Names: mandatoryReply, Reason: "RabbitMQ 3.10 returns it as unroutable"},
		{Support: declared.Listed, Names: leaderLocator, Reason: "RabbitMQ 3.10 refuses it"},
		{Support: declared.Listed, Names: transientQueue + "," + smallFrames + "," + largeMessage,
			Reason: "that release and later ones refuse it by default"},
		{Support: declared.Listed, Names: globalPrefetch, Reason: "that release and later ones do not apply it by default"},
		{Support: declared.Refused, Names: copyRouting, Reason: "it decides who gets a message"},
		{Support: declared.Listed, Names: countAsLock,
			Reason: "a copy leaves when it finds the queue in use, but the consumer is not judged as the holder of a lock",
			Faults: evidence.Races, Assumption: "no count of a queue decides anything"},
	},
}
