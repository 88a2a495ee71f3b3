package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var outlivesLease = Rule{
	Name:    OutlivesLease,
	Level:   Error,
	Summary: "the holder works on after its lease is over",
	Doc: `A protected write is accepted after the client has run for a whole TTL without a renewal, or
has released the lease. Without data, the markers count instead. Time in which the client is
paused does not count.

The rule applies where the client library renews the lease and reports its loss, even during
a partition, as those of Kubernetes, etcd and ZooKeeper do. Without a fault it also applies to Consul,
which keeps a session for longer than it promises.`,
	Causes:  []string{"an ignored context or Session.Done", "ReleaseOnCancel", "work after SUSPENDED", "a session that is never renewed"},
	Fix:     "end the work as soon as the client library gives up the lease, and before any release.",
	explain: naming(explainOverdueHolder),
}

func explainOverdueHolder(_ *judge.Run, s judge.StaleHolder) *Violation {
	var reason string
	switch s.Sign {
	case judge.Released:
		reason = Duration(s.Since) + " after it has released the lease"
	case judge.Unconfirmed:
		reason = fmt.Sprintf("%s after the last renewal of its %s lease", Duration(s.Since), Duration(s.Hold.TTL))
	default:
		return nil
	}
	if s.Successor != nil {
		reason += ", and " + s.Successor.Client + " has taken over"
	}
	v := &Violation{Request: s.Write, Detail: fmt.Sprintf("%s still acts as the holder of %s %s.", s.Hold.Client, s.Hold.Lock, reason)}
	if s.Write == nil {
		v.Marker = s.Hold.Acquired
	}
	return v
}
