package redis

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

// This file finds where a program relies on a timeout that is exact here, or on a TTL of its data, which no outcome includes.

// serverTick is how often an idle server looks for blocked clients that have timed out, with the default hz.
const serverTick = 100 * time.Millisecond

type lateness struct {
	byHold map[*evidence.Hold]time.Duration
}

// checkTimeout reports a holder whose waits could overrun by a tenth of its TTL.
func (c *conn) checkTimeout(r *evidence.Request, args []string) {
	if r.Hold == nil || r.Hold.TTL == 0 || r.Reply != "nil" {
		return
	}
	name := nameOf(args)
	if name[0] != 'B' && !slices.Contains(namedOptions(name, args), name+" BLOCK") {
		return
	}
	late := sim.PerRun[lateness](c.client.Process().World())
	if late.byHold == nil {
		late.byHold = map[*evidence.Hold]time.Duration{}
	}
	late.byHold[r.Hold] += serverTick
	behaviours.CheckIf(late.byHold[r.Hold] >= r.Hold.TTL/10, declared.Use{Client: c.client, Request: r}, lateTimeout)
}

// keyUse is what a client has last done to a key.
type keyUse struct {
	// created is the request that has made it without a TTL or removed that, and found the one that has seen it with one. Each may be nil.
	created, found *evidence.Request
	// probe is the name of the command of found, unless that has done more.
	probe string
}

type clientKey struct{ client, key string }

type keyUses struct{ last map[clientKey]keyUse }

// checkTTLs reports the ways in which data expires or loses its TTL between two requests.
func (c *conn) checkTTLs(r *evidence.Request, args []string, accesses []redistap.Access) {
	uses, use := sim.PerRun[keyUses](c.client.Process().World()), declared.Use{Client: c.client, Request: r}
	if uses.last == nil {
		uses.last = map[clientKey]keyUse{}
	}
	isEarlier := func(q *evidence.Request) bool { return q != nil && q.Sent.At != r.Sent.At }
	for _, a := range accesses {
		id := clientKey{r.Client, a.Key}
		if !c.client.IsLock(a.Key) {
			c.checkContestedTTL(r, a, len(accesses) == 1, uses.last[id].created != nil && a.Before.TTL == 0)
		}
		switch last := uses.last[id]; {
		case c.client.IsLock(a.Key):
		case (!a.Before.Exists || a.Before.TTL > 0) && a.After.Exists && a.After.TTL == 0:
			uses.last[id] = keyUse{created: r}
		case a.After.TTL == 0:
		case a.Before.TTL == 0:
			behaviours.CheckIf(strings.Contains(a.Name, "EXPIRE") && isEarlier(last.created), use, separateExpire)
			delete(uses.last, id)
		case createsWithoutTTL(a):
			guards := func(x redistap.Access) bool { return x.Key == a.Key && !createsWithoutTTL(x) } // It checks the key, or sets its TTL.
			isGuarded := slices.ContainsFunc(accesses, guards) || nameOf(args) == "EXEC" && slices.Contains(c.watched, a.Key)
			behaviours.CheckIf(!isGuarded && isEarlier(last.found), use, expiryBeforeWrite)
		case len(accesses) == 1:
			behaviours.CheckIf(isEarlier(last.found) && trustsProbe(last.probe, a), use, expiryAfterProbe)
			behaviours.CheckIf(isEarlier(last.found) && r.Hold == nil && replacesSeenTTL(last.probe, a), use, lostTTL)
			last.probe = ""
			if !a.Modified {
				last = keyUse{found: r, probe: a.Name}
			}
			uses.last[id] = last
		case !a.Modified:
			uses.last[id] = keyUse{found: r}
		}
	}
}

// trustsProbe reports whether a command fetches what an earlier one has found to exist, or sets the TTL that it has read.
func trustsProbe(probe string, a redistap.Access) bool {
	switch probe {
	case "EXISTS", "HEXISTS":
		return slices.Contains([]string{"GET", "HGET", "HMGET", "HGETALL"}, a.Name)
	case "TTL", "PTTL":
		return a.Modified && slices.Contains([]string{"SET", "SETEX", "PSETEX"}, a.Name) &&
			!slices.Contains(optionsOf(a.Args), "KEEPTTL") && (a.After.TTL-a.Before.TTL).Abs() < time.Second
	}
	return false
}

// replacesSeenTTL reports whether a command sets another TTL after one that has read it.
func replacesSeenTTL(probe string, a redistap.Access) bool {
	isConditional := len(a.Args) > 3 && !strings.EqualFold(a.Args[3], "XX")
	return slices.Contains([]string{"TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"}, probe) && strings.Contains(a.Name, "EXPIRE") &&
		a.Modified && !isConditional
}

// createsWithoutTTL reports whether a command keeps the TTL of its key, and creates one that is missing.
func createsWithoutTTL(a redistap.Access) bool {
	options := optionsOf(a.Args)
	adds := slices.Contains([]string{"APPEND", "HSET", "HMSET", "SADD", "ZADD", "LPUSH", "RPUSH", "SETBIT"}, a.Name)
	counts := strings.Contains(a.Name, "INCR") || strings.HasPrefix(a.Name, "DECR")
	return (adds || counts || slices.Contains(options, "KEEPTTL")) && !slices.Contains(options, "XX")
}

// checkFence reports a holder's script or transaction that depends on data with a TTL, and not on the lock itself.
func (c *conn) checkFence(r *evidence.Request, args []string, accesses []redistap.Access) {
	name := nameOf(args)
	switch name {
	case "WATCH":
		c.watched = append(c.watched, args[1:]...)
	case "EXEC", "DISCARD", "UNWATCH":
		c.watched = nil
	}
	if r.Hold == nil || r.UsesLock(c.client.IsLock) || slices.ContainsFunc(c.watched, c.client.IsLock) {
		return
	}
	scriptWrites := strings.HasPrefix(name, "EVAL") && r.HasOn(c.client.Protects, evidence.Write)
	readsFence := func(a redistap.Access) bool {
		return !a.Modified && a.Before.TTL > 0 && (scriptWrites || slices.Contains(c.watched, a.Key))
	}
	behaviours.CheckIf(slices.ContainsFunc(accesses, readsFence), declared.Use{Client: c.client, Request: r}, declared.ExpiringFence)
}
