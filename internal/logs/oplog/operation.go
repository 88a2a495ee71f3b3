package oplog

import "time"

// Verb is the f of a record.
type Verb uint8

// The verbs.
const (
	Acquire Verb = iota + 1
	Extend
	Release
	Read
	Write
	Exit
	// InjectFault is any record of the nemesis. Its description is stored as the resource.
	InjectFault
)

// Nemesis is the process whose records are faults.
const Nemesis = "nemesis"

// Outcome is the type of a record, and the state of an operation after its last record.
type Outcome uint8

// The outcomes. An operation stays Invoked if the log lacks its completion.
const (
	Invoked Outcome = iota + 1
	Succeeded
	Failed
	Indeterminate
)

// Mode is the mode of a read-write lock. Zero means that the record gives none.
type Mode uint8

// The modes.
const (
	Exclusive Mode = iota + 1
	Shared
)

// Details are what a record says about an operation, apart from its time. A field that the
// record leaves out is zero.
type Details struct {
	TTL                            time.Duration
	Token                          int64
	Process, Owner, Lock, Resource NameID
	Permits                        int32
	Verb                           Verb
	Outcome                        Outcome
	Mode                           Mode
	// ZeroToken reports an explicit token of 0, which may be a counter's first value or mean "none".
	ZeroToken bool
}

// Operation is an invocation merged with its completion.
type Operation struct {
	Details
	// From and To are nanoseconds since the log's start. They are equal if only one record was logged.
	From, To int64
}

// Fault is a record of the nemesis. At is on the scale of the operations.
type Fault struct {
	At          int64
	Description NameID
}

// Acquired reports whether d is a successful acquire.
func (d *Details) Acquired() bool { return d.Verb == Acquire && d.Outcome == Succeeded }

// Grants reports whether o starts or renews a lease.
func (o *Details) Grants() bool {
	return (o.Verb == Acquire || o.Verb == Extend) && o.Outcome == Succeeded
}

// UsesLock reports whether d is an operation on a lock.
func (d *Details) UsesLock() bool { return d.Verb == Acquire || d.Verb == Extend || d.Verb == Release }

// Accesses reports whether o is an operation on a resource.
func (o *Operation) Accesses() bool { return o.Verb == Read || o.Verb == Write }

// IsMutex reports whether the acquire o excludes every other holder.
func (o *Operation) IsMutex() bool { return o.Mode != Shared && o.Permits <= 1 }
