package redis

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/simulator/redistap"
)

// The script of a fair lock may set the key for the first waiter, whoever has called it. That caller has neither sent the
// token nor been told it, so the claim cannot be its own. It is granted to the next request that names the token.

// handover is a key that has been set for a waiter who has yet to learn of it.
type handover struct {
	token, service string
	key            *key
	access         redistap.Access
	at             time.Duration
}

// noteTickets remembers the tokens that a request has added to a collection while it found a key taken.
func (s *keyspace) noteTickets(r *evidence.Request, args []string, accesses []redistap.Access) {
	if len(accesses) < 2 {
		return
	}
	var tokens []string
	for _, a := range accesses {
		if len(a.After.Members) <= len(a.Before.Members) {
			continue
		}
		if token := a.Args[len(a.Args)-1]; token != "" && slices.Contains(args, token) {
			tokens = append(tokens, token)
		}
	}
	for _, a := range accesses {
		k := s.keys[[2]string{r.Service, a.Key}]
		for _, token := range tokens {
			if a.After.Value != "" && !strings.Contains(a.After.Value, token) && !slices.Contains(k.tickets, token) {
				k.tickets = append(k.tickets, token)
			}
		}
	}
}

// handsOver reports whether an access sets a key for a waiter, given the arguments of its request and the reply.
func (s *keyspace) handsOver(h handover, args []string, reply string) bool {
	if !h.access.Modified || h.access.Before.Value == h.access.After.Value {
		if i := slices.IndexFunc(s.handovers, h.hasKeyOf); i >= 0 { // Its TTL may be set apart.
			s.handovers[i].access.After.TTL, s.handovers[i].at = h.access.After.TTL, h.at
		}
		return false
	}
	s.handovers = slices.DeleteFunc(s.handovers, h.hasKeyOf)
	i := slices.IndexFunc(h.key.tickets, func(token string) bool { return strings.Contains(h.access.After.Value, token) })
	if i < 0 || !strings.Contains(h.access.Name, "SET") {
		return false
	}
	h.token = h.key.tickets[i]
	h.key.tickets = slices.Delete(h.key.tickets, i, i+1)
	if h.isNamedIn(args) || strings.Contains(reply, h.token) {
		return false
	}
	s.handovers = append(s.handovers, h)
	return true
}

func (h handover) hasKeyOf(other handover) bool { return other.key == h.key }

func (h handover) isNamedIn(args []string) bool {
	return slices.ContainsFunc(args, func(arg string) bool { return strings.Contains(arg, h.token) })
}

// collect grants a request the keys that have been set for its token.
func (s *keyspace) collect(r *evidence.Request, args []string, accesses []redistap.Access, now evidence.Moment) {
	s.handovers = slices.DeleteFunc(s.handovers, func(h handover) bool {
		// It learns of its turn from the key itself, or from a signal that it has waited for.
		tells := func(a redistap.Access) bool {
			return a.Key == h.access.Key && a.Before.Value == h.access.After.Value || a.Modified && strings.Contains(a.Name, "POP")
		}
		if h.service != r.Service || !h.isNamedIn(args) || !slices.ContainsFunc(accesses, tells) {
			return false
		}
		c := change{Access: h.access, key: h.key, request: r, now: now}
		if c.After.TTL > 0 {
			c.After.TTL = max(time.Nanosecond, c.After.TTL-(now.At-h.at))
		}
		c.grant(nil).Conditional = true
		if !slices.Contains(r.Keys, c.Key) {
			r.Keys = append(slices.Clip(r.Keys), c.Key)
		}
		return true
	})
}
