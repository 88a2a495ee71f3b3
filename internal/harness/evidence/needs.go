package evidence

import (
	"slices"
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
	// Blocking means that the lock or the data depends on it, so that the test cannot pass.
	Blocking bool
}

// AddOmission adds to Omissions, once.
func (l *Log) AddOmission(o Omission) {
	if !slices.Contains(l.Omissions, o) {
		l.Omissions = append(l.Omissions, o)
	}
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
