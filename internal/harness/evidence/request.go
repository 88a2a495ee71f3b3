package evidence

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/guest"
)

// Request is one command, statement or call that a program sent.
type Request struct {
	// The protocol sets the following fields before the request is sent.

	// Server is the machine that it was sent to.
	Server string
	// Service names the server together with its replicas.
	Service string
	// Group lists the servers of the service, if it is a consensus group.
	Group []string
	// Text is the request as a person would type it.
	Text string
	// Shape is the same for all requests that a program makes for one purpose.
	// It leaves out the arguments that vary, such as tokens and times.
	Shape string
	// Keys lists the keys that it names.
	Keys   []string
	Caller guest.Caller
	// Handshake means that it only prepares its connection, as by choosing a database.
	Handshake bool
	// Declares means that it creates a queue or a route to one, unless that exists.
	Declares bool
	// KeepsVersion means that it is a conditional write which the server has accepted and skipped, since it changes nothing.
	KeepsVersion bool
	// SetsIsolation means that it chooses the isolation level of its session.
	SetsIsolation bool
	// Undemanding means that it needs nothing which a server can run out of, so that an outage by errors spares it.
	Undemanding bool
	// Staged means that its client may wait for a first answer before it sends the rest.
	Staged bool
	// Unsynced means that it has gone to a Redis whose restart may lose what it writes.
	Unsynced bool
	// Farewell means that it only ends its connection, and with it the locks of that session.
	Farewell bool
	// Unconfirmed means that it has asked whether some replicas have the earlier writes of its client, and the server has not said so.
	Unconfirmed bool
	// Subscribes means that it asks a server to push messages.
	Subscribes bool
	// Caches means that it asks for a message when a key changes that its connection has read, so that the client can keep the value.
	Caches bool
	// Acknowledges means that it tells a queue that a job is done. Without it, the job is delivered again.
	Acknowledges bool
	// Identity is the same for two requests that a server cannot tell apart. It is empty if libraries never resend such a request.
	Identity string
	// Continues means that it follows a request for the same keys in one pipeline, so it begins no new round of a loop.
	Continues bool
	// Duplicates is the failed request that it repeats, if that may have taken effect on a real server, or else nil.
	Duplicates *Request
	// Connected is when its connection was opened, if connections can hold locks.
	Connected Moment
	// Constrains is the table for which it builds a unique index, if others can insert meanwhile.
	Constrains string
	// Questions holds what its reply tells about each of its keys, if the protocol can replace replies.
	Questions []Question

	// The protocol sets the following fields when the server executes it.

	Effects []Effect
	// Changes holds the records that it has written, if its server tells their old values. They rest on no reading of its text.
	Changes []Change
	// Scans holds the tables or key prefixes that it may have searched, whatever it has found there.
	Scans []string
	// Numbers holds those from 0 to [MaxNumber] that it has found in Redis, in the rows that it changes, and in the first
	// that it reads of each table. Keys are left out.
	Numbers []Number
	// Records holds those that it has found. Several rows of one table count as the whole table.
	Records []Record
	// AddsKeyTo is the table in which it has added a row or changed a unique key, on a server that sets Constrains.
	AddsKeyTo string
	// Found counts the rows that it has read, or the members of the collections that it has read whole.
	Found int
	// Lists means that it has read from a table or collection with several items, and may read more of a larger one.
	Lists bool
	// Snapshot is the earliest state that it may have read, if that is older than the request.
	Snapshot Moment
	// Reply is the server's answer, briefly.
	Reply string
	// Excerpt and Items may say more than Text and Reply, whose wording is fixed by the fingerprints of saved runs.
	Excerpt, Items string
	// Failed reports that the answer is an error.
	Failed bool
	// BadValue means that the error is about a value that does not fit its type or function: SQLSTATE class 22.
	BadValue bool
	// Errors holds the particular errors that a real server can give it for a cause outside the run, such as a statement timeout.
	Errors []fault.Mode
	// SignedRead means that it has read in S3, with credentials that a real server can refuse. Missed means that it found no object.
	SignedRead, Missed bool
	// Uploads means that it has stored an object in S3. The reply to that depends on settings of the bucket.
	Uploads bool
	// KeepsTag means that it has stored the body that its object already had, and so has got the same ETag again.
	KeepsTag bool
	// TellsRelease means that its reply or its script has the release of a Redis server, and that the user has named none.
	TellsRelease bool
	// TellsReplicas means that its reply says how many replicas are connected, and AwaitsReplicas that it waits for at least one.
	TellsReplicas, AwaitsReplicas bool
	// GetsEntryIDs means that it uses a stream, and so may get the IDs of its entries.
	GetsEntryIDs bool
	// Numbered means that it has created a node whose name the server has ended with a sequence number.
	Numbered bool
	// DrawsID means that the server has chosen the name or ID of a queue or a lock's row that it has created. Those are no Changes.
	DrawsID bool
	// HasLockIndex means that it has written a key in Consul that counts its acquires.
	HasLockIndex bool
	// WaitsAtRandom means that it has waited for a change, up to a limit to which a real server adds a random time.
	WaitsAtRandom bool
	// ConfirmMayLag means that it has published a message whose confirm waits for a real disk, on a connection that also consumes.
	ConfirmMayLag bool
	// Discards means that it has rejected a job whose queue has nowhere to put it.
	Discards bool
	// Unrouted means that it has published a message that no queue has got.
	Unrouted bool
	// Adopts is the earlier acquire whose key this one took as its own, or nil.
	Adopts *Request
	// OneWay means that it has ended without a reply, as the closing of a statement does in MySQL. It is received with the next one.
	OneWay bool
	// Compound means that a real server runs its check and its write as two steps, between which another request can come.
	Compound bool
	// InPlace means that it is a single UPDATE which reads a row only as it changes that, and so after any wait for it.
	InPlace bool
	// Seams numbers the places inside it at which a case can let another request get ahead, from 1.
	Seams []int
	// Stalled is when it began to wait at one of them.
	Stalled Moment
	// Unsorted means that it is a query for any number of rows, which a real server may return in another order.
	Unsorted bool
	// ByChance means that the server may have chosen its rows with a random number.
	ByChance bool
	// Valueless means that the reply only says what was done, as for an UPDATE without RETURNING.
	Valueless bool
	// Census means that it asks which other clients are there. A program can use its own presence as a lock.
	Census bool
	// Borrows means that it has taken a message from a shared queue, which has not been used up since: it is still
	// unacknowledged, or back in the queue.
	Borrows bool
	// Unsettled means that its client has yet to acknowledge or reject that message, and still has it.
	Unsettled bool
	// Requeued means that the message has gone back to its queue from this client.
	Requeued bool
	// Forfeited is when the broker took that message back, because the client had missed its heartbeats.
	Forfeited Moment
	// TakesEntries means that it has taken jobs which have an ID of the server's, and keep that in a redelivery. See [SameEntries].
	TakesEntries bool
	// CountsJobs means that its reply has the number of messages in a queue that the set-up has filled.
	CountsJobs bool
	// MayGrant means that it would have granted the lock if the lock's key stood for several, which only the clients know.
	MayGrant bool
	// Commits holds the earlier statements whose changes to a lease take effect with it.
	Commits []*Request
	// CommittedBy is the request that has committed its changes, which may be itself. It is nil on a server without transactions.
	CommittedBy *Request
	// LeavesTransactionOpen means that its session is in a transaction afterwards.
	LeavesTransactionOpen bool
	// ReadsLatest means that it reads the newest rows, and leaves it to a later query to take the snapshot of its transaction.
	ReadsLatest bool
	// LoadsLease means that it has fetched the row of a lease for whoever owns it, with other data. Its sender may not look at the owner.
	LoadsLease bool
	// Frozen means that it repeats a query of its transaction, and gets the snapshot or the time that the first has had.
	Frozen bool
	// LocksInVain means that it locks rows outside a transaction, and changes none.
	LocksInVain bool
	// LocksNoRow means that it is a locking read that has found nothing, or with OnlyIndex nothing but entries of an index.
	LocksNoRow, OnlyIndex bool
	// Token is a number that the server has advanced for it, or zero. It is only sure to be set where a server can lose that.
	Token Token
	// Fence is the fencing token that it has sent to a store, or 0.
	Fence int64
	// Undone is when the server lost what it had changed, committed or drawn.
	Undone Moment
	// Blocked is when it began to wait in the server for another session's lock.
	Blocked Moment
	// Misdirected is the claim that it failed to release, because that was granted to
	// another session of the same client.
	Misdirected *Claim
	// Sequence names the sequence whose next value it has returned, or is empty.
	Sequence string
	// StillHeld is the claim that it released once, but that its session had acquired more often.
	StillHeld *Claim

	// The process sets the remaining fields.

	Client string
	// Socket is the one that it was written to, or zero.
	Socket Socket
	// Number and ReplyNumber count the client's steps "request" and "reply".
	Number, ReplyNumber int
	// Sent, Executed and Received are its stages. Abandoned is when the client
	// stopped waiting, because the connection broke or it closed the connection.
	Sent, Executed, Received, Abandoned Moment
	// Injected means that a fault has asked its server to answer with an error.
	Injected bool
	// Resends is the unanswered request that it repeats, or nil.
	Resends *Request
	// Hold is the hold under which it was sent, or nil.
	Hold *Hold
	// Phase is what the sender was doing with the lock.
	Phase Phase
	// HeldBack is how long its reply was kept from the program, to let another operation get ahead. That is no fault.
	HeldBack time.Duration
	// SentLate is how long the program has taken to send it, for the same purpose.
	SentLate time.Duration
	// EnRoute means that it has spent the time of HeldBack on its way to the server instead.
	EnRoute bool
	// StallsAt is the seam at which the server spends that time, or 0.
	StallsAt int

	signature string
}

// Socket is a connection of a process. Number counts them, from 1.
type Socket struct {
	Number int
	Dialed time.Duration
}

// Token is a value of a counter, which may serve as a fencing token.
type Token struct{ Counter, Value string }

// Phase is a stage in the use of a lock.
type Phase uint8

// The phases.
const (
	Idle Phase = iota
	Acquiring
	Holding
	Releasing
)

// Has reports whether the request had an effect of one of the kinds.
func (r *Request) Has(kinds ...EffectKind) bool {
	return slices.ContainsFunc(r.Effects, func(e Effect) bool { return slices.Contains(kinds, e.Kind) })
}

// HasOn is [Request.Has] for the keys that match.
func (r *Request) HasOn(matches func(key string) bool, kinds ...EffectKind) bool {
	return slices.ContainsFunc(r.Effects, func(e Effect) bool { return slices.Contains(kinds, e.Kind) && matches(e.Key) })
}

// Began returns when the server began to execute the request.
func (r *Request) Began() Moment {
	if r.Stalled.Before(r.Blocked) {
		return r.Stalled
	}
	return cmp.Or(r.Blocked, r.Executed)
}

// Signature identifies a request by its purpose and the code that sends it.
func (r *Request) Signature() string {
	if r.signature == "" {
		text := []byte(r.Shape)
		for _, site := range r.Caller.Stack {
			text = strconv.AppendUint(append(text, ' '), uint64(crc32.ChecksumIEEE([]byte(site.File))), 36)
			text = strconv.AppendInt(append(text, ':'), int64(site.Line), 10)
		}
		r.signature = string(text)
	}
	return r.signature
}

// Imprint identifies an executed request by what it has written, apart from numbers and tokens.
func (r *Request) Imprint() string {
	var written string
	for _, e := range r.Effects {
		if e.Kind == Write {
			written += Family(e.Key+" "+e.Field+" "+e.Value) + "\n"
		}
	}
	return fmt.Sprintf("writes-%x", crc32.ChecksumIEEE([]byte(written)))
}

// Origin is like Signature, but short and without the names of files, so that a saved run can have it.
func (r *Request) Origin() string {
	text := []byte(r.Shape)
	for _, site := range r.Caller.Stack {
		text = strconv.AppendInt(append(text, ':'), int64(site.Line), 10)
	}
	return strconv.FormatUint(uint64(crc32.ChecksumIEEE(text)), 36)
}

// Fate identifies a request by its code and by what became of it.
func (r *Request) Fate() string {
	return fmt.Sprint(r.Signature(), r.Failed, r.Abandoned.Happened(), r.Has(Grant), r.Has(Renew), r.Has(Remove), r.Has(Write))
}

// ToConsensusGroup reports whether the request was sent to a member of a consensus group.
func (r *Request) ToConsensusGroup() bool { return len(r.Group) > 0 }

// WritesData reports whether the request changed application data.
func (r *Request) WritesData() bool {
	return slices.ContainsFunc(r.Effects, func(e Effect) bool { return e.Data })
}

// AddsJob reports whether the request has put an item into one of some queues.
func (r *Request) AddsJob(queues Patterns) bool {
	return slices.ContainsFunc(r.Effects, func(e Effect) bool { return e.Kind == Write && !e.Deletes && queues.Match(e.Key) })
}

// SameEntries is the protocol option with which each worker gets the very entries of a stream that its rivals get. Without it, they
// are added again for each, and have new IDs.
const SameEntries = "same-entries"

// Redeclares is the protocol option with which the set-up's jobs come with its declarations. Older saved runs lack it.
const Redeclares = "redeclares"

// TakesJob reports whether the request has taken an item from one of some queues.
func (r *Request) TakesJob(queues Patterns) bool {
	return slices.ContainsFunc(r.Effects, func(e Effect) bool { return e.Takes && queues.Match(e.Key) })
}

// Shown returns the request and its reply as a finding shows them.
func (r *Request) Shown() (text, reply string) {
	return r.ShownText(), cmp.Or(r.Items, r.Reply)
}

// ShownText returns only the former.
func (r *Request) ShownText() string { return cmp.Or(r.Excerpt, r.Text) }

// Quote returns that text, and the line that has sent the request if that is known.
func (r *Request) Quote() []string {
	if len(r.Caller.Stack) == 0 {
		return []string{r.ShownText()}
	}
	return []string{r.ShownText(), "  at " + r.Caller.Stack[0].File + ":" + strconv.Itoa(r.Caller.Stack[0].Line)}
}
