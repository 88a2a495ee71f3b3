package redis

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/simulator/redistap"
)

// keyspace tracks which client has what in each key of a run. It compares the
// states of keys, so it works for any script and library.
type keyspace struct {
	keys map[[2]string]*key
	// notifies means that a program has turned keyspace notifications on.
	notifies bool
	// drawn is the set of the counters that skip numbers from now on.
	drawn     map[string]bool
	handovers []handover
	// preset holds the servers for which the time for a [protocol.Edit] is over.
	preset []string
}

type key struct {
	// database is the Redis database in which the key was first used.
	database string
	// claims holds every claim that no request has removed. One that is missing
	// on one node may still exist on another, or come back from a snapshot.
	claims []*claim
	// tickets holds the tokens of those who have queued up for it.
	tickets []string
	// lease is its [protocol.StoredLease].
	lease time.Duration
}

type claim struct {
	evidence.Claim
	generation int32
	// members are those that the owner added to a collection.
	members []string
	// replaced means that the owner gave a new value to what was there.
	replaced bool
}

func (s *keyspace) key(service, name, database string) *key {
	if s.keys == nil {
		s.keys = map[[2]string]*key{}
	}
	id := [2]string{service, name}
	if s.keys[id] == nil {
		s.keys[id] = &key{database: database}
	}
	return s.keys[id]
}

// in reports whether the claim is part of a state of its key.
func (c *claim) in(state redistap.State) bool {
	missing := func(member string) bool { _, ok := state.Members[member]; return !ok }
	return state.Exists && state.Generation == c.generation && !slices.ContainsFunc(c.members, missing)
}

// change is one access of a request to a key, while it is turned into effects.
type change struct {
	redistap.Access
	key     *key
	request *evidence.Request
	now     evidence.Moment
	// present holds the claims that the key has now.
	present []*claim
}

// apply adds the effects of an access to its request.
func (k *key) apply(r *evidence.Request, access redistap.Access, now evidence.Moment, handsOver, vacates bool) {
	c := change{Access: access, key: k, request: r, now: now}
	if k.lease > 0 {
		c.After.TTL = k.lease
	}
	for _, known := range k.claims {
		if known.in(c.Before) && !c.findsLapsed(known) {
			known.Ended = evidence.Moment{}
			c.present = append(c.present, known)
		} else if !known.Ended.Happened() {
			known.Ended = now
		}
	}
	if isGroupCommand(c.Name) {
		c.recordDelivery()
		return
	}
	contentChanged := c.Before.Exists != c.After.Exists || c.Before.Value != c.After.Value || !maps.Equal(c.Before.Members, c.After.Members)
	setsTTL := onlySetsTTL(c.Name)
	switch {
	case c.Modified && c.Name == "SET" && !c.Before.Exists && !c.After.Exists:
		// It was granted with an expiry that had already passed by the server's clock.
		c.After.TTL = time.Nanosecond
		c.grant(nil)
	case !contentChanged && (!c.Modified || !c.After.Exists), c.peeks():
		c.record(evidence.Read, nil)
		return
	case !c.After.Exists, handsOver:
		c.removeIf(func(*claim) bool { return true })
	case setsTTL && k.lease > 0: // That renews no lease.
		return
	case setsTTL:
		for _, present := range c.present {
			c.renew(present)
		}
		return
	case vacates:
		isChanged := func(member string) bool { return c.Before.Members[member] != c.After.Members[member] }
		c.removeIf(func(x *claim) bool { return len(x.members) == 0 || slices.ContainsFunc(x.members, isChanged) })
	case c.After.Members != nil:
		c.changeMembers()
	case c.increments():
		c.count(c.Before.Value, c.After.Value, nil)
	case c.Before.Value == "1" && c.After.Value == "0": // A flag is cleared, or the client itself counts down.
		c.removeIf(func(*claim) bool { return true })
	default:
		c.replace(c.present, nil)
	}
	c.recordWrites()
	c.recordChanges()
}

func onlySetsTTL(command string) bool {
	return strings.Contains(command, "EXPIRE") || command == "PERSIST" || command == "GETEX"
}

// findsLapsed reports whether a rival meets a claim whose stored lease is over. Its owner can still renew it until someone has.
func (c *change) findsLapsed(x *claim) bool {
	if c.key.lease == 0 || c.owns(x) {
		return false
	}
	return c.now.At > x.Expires || c.now.At > x.Expires-evidence.LeaseStep && !x.in(c.After)
}

func (c *change) increments() bool {
	return strings.Contains(c.Name, "INCR") || strings.HasPrefix(c.Name, "DECR")
}

// hasOption reports whether the command has an option, as SET with NX has, and as SETNX does.
func (c *change) hasOption(option string) bool {
	return strings.HasSuffix(c.Name, option) || slices.Contains(optionsOf(c.Args), option)
}

// readBefore reports whether the same script or transaction has already looked at the key.
func (c *change) readBefore() bool {
	return slices.ContainsFunc(c.request.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Read && e.Key == c.Key })
}

// movesCollection reports whether the command renames one. RENAMENX then spares an unfinished batch, and need not keep anyone out.
func (c *change) movesCollection() bool {
	return strings.HasPrefix(c.Name, "RENAME") && size(c.After) > 0
}

func (c *change) owns(x *claim) bool { return x.Client() == c.request.Client }

// replace handles a new value for a string or a member that these claims had.
// That renews a client's own claim, and takes over anyone else's.
func (c *change) replace(previous []*claim, members []string) {
	renews := func(x *claim) bool { return c.owns(x) && !c.supersedes(x) }
	own := slices.IndexFunc(previous, renews)
	if own >= 0 {
		previous[own].generation = c.After.Generation
		c.renew(previous[own])
	}
	c.removeIf(func(x *claim) bool { return slices.Contains(previous, x) && !renews(x) })
	if own < 0 {
		c.grant(members).replaced = c.Before.Exists
	}
}

// supersedes reports whether an acquire meets a record with a count that an earlier one has left behind. The new count is a claim, and
// the old record must not stay beside it.
func (c *change) supersedes(x *claim) bool {
	counts := slices.ContainsFunc(x.Request.Changes, func(y evidence.Change) bool { return y.Key == c.Key && y.Increments })
	isFresh := c.request.Phase == evidence.Acquiring && c.request.Hold == nil
	return isFresh && counts && len(x.members) > 1 && x.Request != c.request && x.Request.Shape == c.request.Shape
}

// count handles a counter. An increment is a claim, and a decrement gives one back. It does not undo the setting of a
// value, unless that has added a member with the same amount, as a re-entrant lock adds its owner with a count of 1.
func (c *change) count(before, after string, members []string) {
	if number(after) > number(before) || before == "" && number(after) == 0 {
		c.grant(members).Counter = len(members) == 0 || before != ""
		return
	}
	for _, x := range slices.Backward(c.present) {
		hasMember := members != nil && !x.replaced && slices.Contains(x.members, members[0])
		if c.owns(x) && (members == nil && x.Counter || hasMember && (x.Counter || x.adds(members[0], number(before)-number(after)))) {
			c.removeIf(func(other *claim) bool { return other == x })
			return
		}
	}
}

// adds reports whether the request of a claim has counted a member up, or has set it to some amount.
func (c *claim) adds(member string, amount float64) bool {
	return slices.ContainsFunc(c.Request.Changes, func(x evidence.Change) bool {
		return x.Key == c.Key && x.Member == member && x.New != nil && (x.Increments || number(*x.New) == amount)
	})
}

// number returns the value of a counter, which is 0 while it does not exist.
func number(text string) float64 {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0
	}
	return n
}

func (c *change) changeMembers() {
	c.removeIf(func(x *claim) bool { return !x.in(c.After) })
	for _, member := range slices.Sorted(maps.Keys(c.After.Members)) {
		before, existed := c.Before.Members[member]
		switch after := c.After.Members[member]; {
		case !existed:
			c.grant([]string{member})
		case before == after:
		case c.increments():
			c.count(before, after, []string{member})
		default:
			owners := slices.DeleteFunc(slices.Clone(c.present), func(x *claim) bool { return !slices.Contains(x.members, member) })
			c.replace(owners, []string{member})
		}
	}
}

// grant gives the client a claim. All that one request adds to a key is one claim.
func (c *change) grant(members []string) *claim {
	if i := slices.IndexFunc(c.present, func(x *claim) bool { return x.Request == c.request }); i >= 0 {
		c.present[i].members = append(c.present[i].members, members...)
		return c.present[i]
	}
	// Two jobs of one process enter a semaphore in the same way, each with a member of its own.
	isAnothers := func(x *claim) bool {
		return !c.owns(x) || len(members) > 0 && !slices.Contains(x.members, members[0]) && x.Request.Shape == c.request.Shape &&
			!c.request.Caller.Continues(x.Request.Caller)
	}
	x := &claim{generation: c.After.Generation, members: members, Claim: evidence.Claim{
		Key: c.Key, Value: c.After.Value, Traits: keyTraits, Request: c.request, Refresh: c.request,
		Joined:      slices.ContainsFunc(c.present, isAnothers),
		Conditional: (c.hasOption("NX") || c.readBefore()) && !c.movesCollection(),
		InHash:      argumentsPerField[c.Name] > 0,
	}}
	x.BesideData = x.InHash && c.Key != c.Args[1]
	x.SetTTL(c.now.At, c.After.TTL)
	if c.key.lease > 0 {
		x.Lingers = evidence.LeaseStep
	}
	c.key.claims, c.present = append(c.key.claims, x), append(c.present, x)
	c.record(evidence.Grant, x)
	return x
}

func (c *change) renew(x *claim) {
	if x.Request != c.request {
		c.record(evidence.Renew, x)
	}
	if x.SetTTL(c.now.At, c.After.TTL); c.owns(x) {
		x.Refresh = c.request
	}
	// A script often creates a key and then gives it its TTL.
	for i, e := range c.request.Effects {
		if e.Claim == &x.Claim {
			c.request.Effects[i].TTL = x.TTL
		}
	}
}

func (c *change) removeIf(removed func(*claim) bool) {
	var remaining []*claim
	for _, x := range c.present {
		if !removed(x) {
			remaining = append(remaining, x)
			continue
		}
		c.record(evidence.Remove, x)
		x.Ended, x.EndedBy = c.now, c.request
		c.key.claims = slices.DeleteFunc(c.key.claims, func(other *claim) bool { return other == x })
	}
	c.present = remaining
}

// ignoreValues holds the commands that look at a key but not at its value.
var ignoreValues = []string{"EXISTS", "TYPE", "TOUCH", "WATCH", "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"}

// countMembers holds the commands that tell how many are in a key, but not who.
var countMembers = []string{"SCARD", "ZCARD", "ZCOUNT", "HLEN", "LLEN"}

func (c *change) record(kind evidence.EffectKind, x *claim) {
	e := evidence.Effect{Kind: kind, Key: c.Key}
	if kind == evidence.Read {
		e.Blind = strings.Contains(c.Name, "SET") || strings.Contains(c.Name, "TTL") || c.Name == "WATCH"
		e.Upkeep = c.Name == "XLEN" || c.Name == "XDEL" || c.Name == "XTRIM"
		e.Absent, e.TimeLeft = !c.Before.Exists, c.Name == "TTL" || c.Name == "PTTL"
		e.Ambiguous = c.Before.Exists && slices.Contains(ignoreValues, c.Name) || slices.Contains(countMembers, c.Name)
		if c.Name == "HGET" && len(c.Args) > 2 {
			e.Field = c.Args[2]
		}
	}
	if x != nil {
		e.Claim, e.TTL, e.Expires = &x.Claim, evidence.EffectiveTTL(c.After.TTL), x.Expires
		if x.Refresh != c.request {
			e.Age = c.now.At - x.Refresh.Executed.At
		}
	}
	c.request.Effects = append(c.request.Effects, e)
}

// takes reports whether the command has removed the next item of a list or a set.
func (c *change) takes() bool {
	return (strings.Contains(c.Name, "POP") || strings.HasSuffix(c.Name, "LMOVE")) && len(c.After.Members) <= len(c.Before.Members)
}

// peeks reports whether it has put the item back where it was, as a waiter does with a signal that is for all.
func (c *change) peeks() bool {
	return c.takes() && len(c.Before.Items) > 0 && slices.Equal(c.Before.Items, c.After.Items)
}

// recordWrites describes the access as a change of data.
func (c *change) recordWrites() {
	// Only a script can act on what it reads.
	checked := c.readBefore() && strings.HasPrefix(c.request.Shape, "EVAL") || slices.ContainsFunc([]string{"NX", "IFEQ", "GT", "LT"}, c.hasOption)
	add := func(e evidence.Effect) {
		e.Kind, e.Key, e.Conditional, e.Deletes = evidence.Write, c.Key, checked, !c.After.Exists
		e.Saves = c.Name == "GETSET" || c.Name == "RENAME" && e.Deletes || c.hasOption("GET")
		c.request.Effects = append(c.request.Effects, e)
	}
	write := func(field string, relative bool) {
		add(evidence.Effect{Field: field, Relative: relative, Value: cmp.Or(c.After.Members[field], c.After.Value)})
	}
	switch c.Name {
	case "HSET", "HMSET", "HSETNX", "HINCRBY", "HINCRBYFLOAT", "LSET":
		for i := 2; i < len(c.Args); i += 2 {
			write(c.Args[i], c.increments())
		}
	case "ZADD", "ZINCRBY":
		write(c.Args[len(c.Args)-1], c.increments())
	case "SET", "SETEX", "PSETEX", "GETSET", "MSET", "SETRANGE", "RENAME", "DEL", "UNLINK":
		write("", false)
	case "BITFIELD": // Only SET and INCRBY are followed by a type, an offset and a value.
		for i := 2; i+3 < len(c.Args); i++ {
			if verb := strings.ToUpper(c.Args[i]); verb == "SET" || verb == "INCRBY" {
				add(evidence.Effect{Field: c.Args[i+2], Relative: verb == "INCRBY", Value: c.Args[i+3]})
			}
		}
	case "LPUSH", "RPUSH", "XADD":
		add(evidence.Effect{Relative: true, Appends: true, Value: strings.Join(c.Args[2:], " ")})
	default:
		removed := max(len(c.Before.Items)-len(c.After.Items), len(c.Before.Members)-len(c.After.Members))
		trimsStream := c.Name == "XDEL" || c.Name == "XTRIM"
		add(evidence.Effect{Relative: true, Takes: c.takes(), Count: removed, Upkeep: trimsStream, Value: c.After.Value})
	}
}
