package declared

import (
	"cmp"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
)

// Client is the part of a protocol.Client that takes reports.
type Client interface {
	Log() *evidence.Log
	Lacks(need guest.Need, from guest.Caller)
}

// Use is where some input has come from, and how far it acts.
type Use struct {
	Client Client
	// Request is the one that has the input. It is nil if that leaves no evidence, and Caller has then sent it.
	Request *evidence.Request
	Caller  guest.Caller
	// Service is set if the input may act on any request to that service, as a setting does.
	Service string
	// Need and Words are those of the [evidence.Miss] if the input is refused. The list fills in What.
	Need  guest.Need
	Words []string
}

// Undeclared is the reason for input that has no other.
const Undeclared = "the simulation does not know it, so it may act differently in production"

// Check adds to the evidence each name that is neither simulated nor harmless. It returns false if the protocol has to
// refuse the request for one of them.
func (l *List) Check(u Use, names ...string) (served bool) {
	served = true
	for _, name := range names {
		served = l.report(u, name, l.lookup(name)) && served
	}
	return served
}

// Deny reports a name as one of the list's Others. It is for where a protocol's own dispatch has found nothing to do.
func (l *List) Deny(u Use, name string) { l.report(u, name, &l.Others) }

func (l *List) report(u Use, name string, e *Entry) (served bool) {
	switch e.Support {
	case Listed, Untested:
		u.Client.Log().AddOmission(evidence.Omission{
			What: l.Describe(name), Reason: cmp.Or(e.Reason, Undeclared), Vital: e.Support == Untested,
			Faults: e.Faults, Assumption: e.Assumption, Unprovoked: e.Unprovoked, Reach: u.reach(),
		})
	case Refused:
		u.Need.What = l.Describe(name)
		if u.Request != nil {
			u.Client.Log().MissRequest(u.Request, u.Need, u.Words)
		} else {
			u.Client.Lacks(u.Need, u.Caller)
		}
	case Fatal:
		u.Client.Log().AddUnsupported(l.Describe(name))
	}
	return e.Support != Refused && e.Support != Fatal
}

func (u Use) reach() evidence.Reach {
	if u.Service != "" || u.Request == nil {
		return evidence.Reach{Service: u.Service}
	}
	return evidence.Reach{Requests: []*evidence.Request{u.Request}}
}

// CheckIf is Check for a behaviour that a request has under some condition, and for which it is never refused.
func (l *List) CheckIf(applies bool, u Use, name string) {
	if applies {
		l.Check(u, name)
	}
}
