package evidence

import (
	"cmp"
	"time"

	"locksim/internal/harness/guest"
)

// Miss is a use of something that is not simulated. It has failed as it could in production: a server
// was down, or a command or a subprocess returned an error.
type Miss struct {
	guest.Need
	Moment
	Client string
	Caller guest.Caller
	// Request is the command that a simulated server did not know, or nil. Words holds its arguments, of which any may be a key.
	Request *Request
	Words   []string
}

// MissRequest adds a command that its server does not know to Misses.
func (l *Log) MissRequest(r *Request, need guest.Need, words []string) {
	l.Misses = append(l.Misses, &Miss{Need: need, Moment: r.Sent, Client: r.Client, Caller: r.Caller, Request: r, Words: words})
}

// Omission is a behaviour of a real server that no run has.
type Omission struct {
	What, Reason string
	// Vital means that a test cannot pass if the omission reaches the lock or protected data.
	Vital bool
	// Unprovoked limits that to the runs without faults.
	Unprovoked bool
	// Faults holds the IDs of the faults that are then not shown to be harmless, or only under the Assumption if there is one.
	Faults     []string
	Assumption string
	Reach
}

// Reach holds the requests that might have gone differently on a real server.
type Reach struct {
	Requests []*Request
	// Service stands for all requests to it, unless it is empty.
	Service string
}

// AddOmission adds to Omissions, or to the reach of the same omission.
func (l *Log) AddOmission(o Omission) {
	for i := range l.Omissions {
		if known := &l.Omissions[i]; known.What == o.What && known.Reason == o.Reason {
			known.Reach = Reach{append(known.Requests, o.Requests...), cmp.Or(known.Service, o.Service)}
			return
		}
	}
	l.Omissions = append(l.Omissions, o)
}

// Complaint is a line of output, after a miss, that tells of a server which does not answer.
type Complaint struct {
	Moment
	Client string
	Caller guest.Caller
}

// FileUse is an access to a file that no other process sees.
type FileUse struct {
	Moment
	Client, Path string
	Access       guest.FileAccess
	// ReadAt is when an update's file was last read.
	ReadAt time.Duration
}
