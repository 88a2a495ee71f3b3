package kubernetes

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/raftconn"
)

// The behaviours that the code reports by name.
const (
	inventedVersion  = "a resourceVersion that Kubernetes has not sent to the program"
	invalidNamespace = "an invalid name of a Kubernetes namespace"
	ownNamespace     = "a Kubernetes namespace that nobody has created"
	otherEncoding    = "a Kubernetes Lease that is used in both JSON and protobuf"
	eventAsRecord    = "a Kubernetes Event that is used as a record"
	invalidEvent     = "a Kubernetes Event that is incomplete or in the wrong namespace"
	wrongType        = "the work behind a write that Kubernetes refuses with a 415"
	otherRefusals    = "refusals by Kubernetes such as 403 and 429 or its timeout with a 504"
	growingValue     = "a Kubernetes annotation or label that grows to its size limit"
	lastSecond       = "the rounding of a Kubernetes Lease's times to whole seconds"
	hostInLabel      = "a longer host name in a Kubernetes label"
	randomName       = "other random tokens in the name of a Kubernetes label or annotation"
	randomLabel      = "other random tokens in a Kubernetes label"
	countAsToken     = "the leaseTransitions of a Kubernetes Lease as a fencing token"
	idleConnection   = "an idle connection that Kubernetes closes"
)

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "Kubernetes", Lists: []*declared.List{
		requests, parameters, headers, fields, values, declared.Versions, declared.Addresses, raftconn.Values, raftconn.Keys,
		behaviours,
	}}
}

var requests = &declared.List{
	Title: "request", Phrase: "the Kubernetes request %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "get Lease, create Lease, update Lease", Reason: "Leases are in the Raft log"},
		{Support: declared.Harmless, Names: "write Event", Reason: "it is only for people to read, and is discarded"},
		{Support: declared.Fatal, Names: "* /*/leases*",
			Reason: "any other use of Leases, such as a patch, a watch, a dry run or a read from the cache, may be a part of the lock"},
	},
	Others: declared.Entry{Support: declared.Refused},
}

var parameters = &declared.List{
	Title: "query parameter", Phrase: "the Kubernetes parameter %s",
	Entries: []declared.Entry{
		{Support: declared.Harmless, Names: "timeout, timeoutSeconds",
			Reason: "client-go gives up at that time by itself; a real server then answers 504, which is listed with the other refusals"},
		{Support: declared.Simulated, Names: "pretty", Reason: "it indents JSON, which is the default for curl, Wget and browsers"},
		{Support: declared.Simulated, Names: "fieldManager", Reason: "it names the writer in managedFields"},
		{Support: declared.Harmless, Names: "fieldValidation", Reason: "it concerns unknown fields, which are untested anyway"},
		{Support: declared.Harmless, Names: "resourceVersion", Reason: "it is served only if it is empty"},
	},
}

var headers = &declared.List{
	Title: "header", Phrase: "the Kubernetes header %s", IgnoresCase: true,
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "Accept, Content-Type, Content-Length, Transfer-Encoding",
			Reason: "a Lease is in JSON or protobuf, as it was written; a type that a real server does not know gets a 415"},
		{Support: declared.Harmless, Names: "Authorization", Reason: "every request is allowed"},
		{Support: declared.Harmless, Names: `Accept-*, Audit-Id, Cache-Control, Connection, HTTP2-Settings, Keep-Alive, Kubectl-*,
			Pragma, Sec-Fetch-*, Upgrade, User-Agent, ` + declared.TracingHeaders,
			Reason: "they identify the sender, trace the call or concern only the connection"},
		{Support: declared.Listed, Names: "Impersonate-*", Reason: "no user's permissions are checked"},
	},
}

var values = &declared.List{
	Title: "value", Phrase: "the value of %s in a request to Kubernetes",
	Entries: []declared.Entry{
		{Support: declared.Untested, Names: `Accept, Content-Type, timeout, fieldManager, fieldValidation, apiVersion, kind, metadata.labels,
			metadata.annotations, metadata.finalizers, metadata.generateName, metadata.ownerReferences`,
			Reason: "if it is invalid or asks for another format, it is ignored here, and a real server refuses the request or answers otherwise"},
	},
}

// fields heeds case, as the real server does and the decoder here does not.
var fields = &declared.List{
	Title: "field", Phrase: "the field %s of a Kubernetes Lease",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `metadata.name, metadata.namespace, metadata.resourceVersion, metadata.labels,
			metadata.annotations, spec.holderIdentity, spec.leaseDurationSeconds, spec.acquireTime, spec.renewTime,
			spec.leaseTransitions`,
			Reason: "they are stored, and an update needs the current version"},
		{Support: declared.Harmless, Names: "apiVersion, kind, envelope.typeMeta, envelope.contentType",
			Reason: "the path says the same"},
		{Support: declared.Simulated, Names: "metadata.managedFields", Reason: "in JSON, it lists each manager's fields"},
		{Support: declared.Harmless, Names: "metadata.selfLink, metadata.generateName",
			Reason: "they do not decide whether a write to a named Lease succeeds"},
		{Support: declared.Simulated, Names: "metadata.finalizers", Reason: "they are stored as data, and nothing is deleted"},
		{Support: declared.Listed, Names: "metadata.ownerReferences",
			Reason: "no garbage collector deletes the Lease with its owner",
			Faults: append([]string{"kill", "sigterm", "client-restart"}, evidence.Races...), Assumption: "the Lease's owner exists"},
		{Support: declared.Untested, Names: "metadata.generation",
			Reason: "a real server keeps its own value, and this one keeps the client's"},
		{Support: declared.Simulated, Names: "metadata.uid, metadata.creationTimestamp",
			Reason: "the server assigns them, and refuses an update with another UID"},
		{Support: declared.Untested, Names: "spec.strategy, spec.preferredHolder", Reason: "no controller coordinates the election"},
	},
}

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		{Support: declared.Untested, Names: inventedVersion, Reason: "a real version also counts the writes to all other objects"},
		{Support: declared.Untested, Names: invalidNamespace, Reason: "a real server has no such namespace, and creates no Lease in it"},
		{Support: declared.Listed, Names: ownNamespace,
			Reason: "every valid one exists here, but a real server answers 404 to a new Lease in it"},
		{Support: declared.Untested, Names: otherEncoding, Reason: "a real server converts it, and this one answers as it was written"},
		{Support: declared.Listed, Names: eventAsRecord, Reason: "Events are discarded, so it succeeds where a real server may refuse it",
			Faults: evidence.Races, Assumption: "no Event decides anything"},
		{Support: declared.Listed, Names: invalidEvent, Reason: "a real server answers with 422"},
		{Support: declared.Listed, Names: wrongType, Reason: "a real server refuses it too; send Content-Type: application/json"},
		{Support: declared.Listed, Names: otherRefusals, Reason: "the only error after a fault or a timeout is a 500",
			Faults:     slices.Concat(evidence.Crashes, []string{"server-error", "error-outage", "hang", "leader-loss"}),
			Assumption: "the program takes only a 2xx for success"},
		{Support: declared.Listed, Names: idleConnection,
			Reason: "the program uses one again after 90 s or more, which fails there unless its client reconnects",
			Faults: evidence.Races, Assumption: "the Kubernetes client reconnects"},
		{Support: declared.Listed, Names: hostInLabel,
			Reason: "a value of over 63 characters gets a 422, so such a copy never has the Lease; use an annotation",
			Faults: evidence.Races, Assumption: "real host names fit their label"},
		{Support: declared.Listed, Names: randomLabel,
			Reason: "in Base64, some begin or end with - or _, and get a 422; use hexadecimal digits, or an annotation",
			Faults: []string{"contention"}, Assumption: "each token is a valid label"},
		{Support: declared.Listed, Names: randomName,
			Reason: "in Base64, some begin or end with - or _, and get a 422; use hexadecimal digits",
			Faults: []string{"contention"}, Assumption: "each token is a valid name"},
		{Support: declared.Listed, Names: countAsToken,
			Reason: "it starts over when the Lease is deleted, so later holders have lower tokens; use the resourceVersion of the acquire",
			Faults: evidence.Overlaps, Assumption: "nobody deletes the Lease"},
		raftconn.GrowingValue(growingValue, "256 KiB, or 63 characters in a label"),
		{Support: declared.Listed, Names: lastSecond,
			Reason: "the holder needs the last second, which is lost if any client drops the fraction of renewTime; renew sooner",
			Faults: []string{"contention", "short-pause"}, Assumption: "renewTime keeps its fraction"},
	},
}
