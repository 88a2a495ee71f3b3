package consul

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/raftconn"
	"locksim/sim"
)

// This file checks what a request contains against declared.go.

func (x *call) use() declared.Use {
	return declared.Use{Client: x.conn.Client, Request: x.evidence, Caller: x.Caller}
}

// everywhere is the use of what may act on any key, as a session does.
func (c *conn) everywhere() declared.Use { return declared.Use{Client: c.Client, Service: service} }

const uuidLength = 36

var (
	uncleanSegment = regexp.MustCompile(`//|/\.\.?(/|$)`)
	sessionInPath  = regexp.MustCompile(`^` + sessionsPath + `(?:renew|destroy|info)/?(.*)`)
)

// checkInput is for a call that has been routed, and so has its evidence.
func (x *call) checkInput() {
	use, query, path := x.use(), x.URL.Query(), x.URL.Path
	switch {
	case strings.HasPrefix(path, sessionsPath+"create"):
		use = x.conn.everywhere()
		sessionFields.Check(use, fieldsOf(x.Content)...)
		behaviours.CheckIf(cmp.Or(query.Get("dc"), datacenter) != datacenter, use, remoteSession)
	case strings.HasPrefix(path, sessionsPath) && query.Has("index"):
		behaviours.Check(use, sessionWatch)
	case registration.MatchString(path) && slices.ContainsFunc(x.conn.cluster.checks, (*check).isTied):
		use = x.conn.everywhere()
	}
	if query.Has("stale") && x.evidence != nil && (path == "/v1/txn" || strings.HasPrefix(path, sessionsPath) && x.Method == http.MethodGet) {
		behaviours.Check(use, otherStaleRead)
	}
	behaviours.CheckIf(query.Has("consistent") && (query.Has("stale") || query.Has("cached")), use, twoModes)
	hasToken := query.Get("token")+x.Header.Get("X-Consul-Token")+x.Header.Get("Authorization") != ""
	behaviours.CheckIf(hasToken && x.Method == http.MethodGet && (query.Has("recurse") || query.Has("keys")), use, filteredReply)
	behaviours.CheckIf(uncleanSegment.MatchString(path), use, uncleanPath)
	if match := sessionInPath.FindStringSubmatch(path); match != nil {
		x.conn.checkAge(match[1])
		behaviours.CheckIf(len(match[1]) != uuidLength, use, malformedID)
	}
	parameters.Check(use, slices.Sorted(maps.Keys(query))...)
	for _, name := range slices.Sorted(maps.Keys(x.Header)) {
		headers.Check(use, name)
	}
	x.noteScope("datacenters", cmp.Or(query.Get("dc"), datacenter))
	x.noteScope("namespaces", cmp.Or(query.Get("ns"), x.Header.Get("X-Consul-Namespace"), "default"))
	x.noteScope("partitions", cmp.Or(query.Get("partition"), x.Header.Get("X-Consul-Partition"), "default"))
}

// noteScope reports the second name that a run uses for a kind of scope. Keys that are one here are then two in production.
func (x *call) noteScope(kind, name string) {
	if x.evidence != nil && x.conn.Client.Role() == protocol.Subject && x.conn.cluster.scopes.Differs(kind, name) {
		behaviours.Check(x.conn.everywhere(), "the use of several Consul "+kind)
	}
}

// noteOpened reports a connection that an agent with the default limit would close.
func (c *conn) noteOpened() {
	const mostConnections = 200
	c.cluster.conns = append(slices.DeleteFunc(c.cluster.conns, func(other *conn) bool { return other.Inbox.Err != nil }), c)
	own := 0
	for _, other := range c.cluster.conns {
		if other.Client.Process() == c.Client.Process() {
			own++
		}
	}
	behaviours.CheckIf(own > mostConnections, c.everywhere(), manyConnections)
}

func (c *conn) noteAcquires(ops []operation, isDelayed func(operation) bool) {
	if c.cluster.turnedAway == nil {
		c.cluster.turnedAway = map[clientKey]bool{}
	}
	for _, op := range ops {
		if isDelayed(op) {
			c.cluster.turnedAway[clientKey{c.agent(), op.Key}] = false
		} else if op.Verb == "lock" {
			delete(c.cluster.turnedAway, clientKey{c.agent(), op.Key})
		}
	}
}

// checkWait is for a query that begins to block. It reports a client that a lock-delay has refused, and that waits
// for the free key to change: for much longer than any lock-delay, or once more although that is over.
func (x *call) checkWait(m *member, wait time.Duration) {
	id := clientKey{x.conn.agent(), strings.TrimPrefix(x.URL.Path, keysPath)}
	hasBlocked, wasRefused := x.conn.cluster.turnedAway[id]
	if !wasRefused || m.keys[id.key].Session != "" {
		return
	}
	x.conn.cluster.turnedAway[id] = true
	behaviours.CheckIf(wait > 2*maxLockDelay || hasBlocked && !m.isDelayed(id.key), x.conn.everywhere(), delayedWatch)
}

// checkSessions reports a client that goes on acquiring with a session that is over. Nothing requires a job to finish.
func (c *conn) checkSessions(t transaction, ops []operation) {
	const excused = 2 // The reply to the first may be lost.
	if c.cluster.futile == nil {
		c.cluster.futile = map[string]int{}
	}
	for _, op := range ops {
		if _, exists := t.session(op.Session); op.Verb == "lock" && !exists {
			c.cluster.futile[op.Session]++
			behaviours.CheckIf(c.cluster.futile[op.Session] > excused, c.everywhere(), endedSession)
		}
	}
}

// checkIDs reports a session's ID where the program may rely on its order.
func (x *call) checkIDs(text string) {
	declared.CheckIDs(x.conn.Client.Process().World(), x.use(), false, text)
}

// noteIndex is for a key that a read has found. The index of a held one may serve as a fencing token, and is text in the header.
func (c *conn) noteIndex(e entry) {
	delete(c.cluster.unstored, clientKey{c.agent(), e.Key})
	if e.Session != "" {
		declared.IssueVersion(c.Client.Process().World(), c.Client, declared.ConsulIndex, strconv.FormatUint(e.ModifyIndex, 10))
	}
}

// checkIndexes reports a condition on an index that a real server would have reported wrongly.
func (x *call) checkIndexes(t transaction, ops []operation) {
	c := x.conn
	if c.cluster.unstored == nil {
		c.cluster.unstored = map[clientKey]uint64{}
	}
	for _, op := range ops {
		id := clientKey{c.agent(), op.Key}
		behaviours.CheckIf(op.Index != 0 && op.Index == c.cluster.unstored[id], x.use(), unstoredIndex)
		delete(c.cluster.unstored, id)
	}
	for _, made := range t.changes {
		if x.URL.Path == "/v1/txn" && made.before.ModifyIndex == made.after.ModifyIndex {
			c.cluster.unstored[clientKey{c.agent(), made.after.Key}] = made.after.ModifyIndex
		}
	}
}

// checkRejected is for a call that gets an injected error. A missing key is a 4xx too, so a program may confuse it with a refusal.
// One that looks only for false or a 5xx takes a refused write or renewal for a success, which Consul's own client does not.
func (x *call) checkRejected() {
	isData := func(key string) bool { return !x.conn.Client.IsLock(key) && x.conn.Client.Protects(key) }
	if x.Method == http.MethodGet {
		behaviours.CheckIf(slices.ContainsFunc(x.evidence.Keys, isData), x.use(), otherRefusals)
		return
	}
	isOfficial := sim.PerRun[officialClient](x.conn.Client.Process().World()).isUsed
	behaviours.CheckIf(len(x.evidence.Keys) > 0 && !isOfficial, x.use(), otherRefusals)
}

func (x *call) noteFailedAcquires() {
	for _, op := range x.operations {
		if op.Verb == "lock" && x.conn.isLock(op.Key) {
			x.conn.NoteFailedAcquire(x.evidence, op.Key, op.Session)
		}
	}
}

// checkTree is for the keys of an answer, which are sorted by their names.
func (x *call) checkTree(r *evidence.Request, found []entry) {
	for _, e := range found {
		x.conn.NoteIndex(e.Key, int64(e.ModifyIndex))
		behaviours.CheckIf(x.conn.NoteListed(e.Key), x.conn.everywhere(), numberedKeys)
		x.conn.CheckListing(r, x.conn.cluster.claims[e.Key])
		if len(found) > 1 {
			x.checkIDs(e.Key)
		}
	}
}

// checkLeasedRead reports a holder's read of data in the default mode.
func (x *call) checkLeasedRead(r *evidence.Request, key string) {
	isDefault := !x.URL.Query().Has("stale") && !x.URL.Query().Has("consistent")
	behaviours.CheckIf(isDefault && r.Hold != nil && !x.conn.Client.IsLock(key), x.use(), leasedRead)
}

// checkOperations is for those that have been applied. A real server serves them as a read unless one of them writes.
func (x *call) checkOperations(r *evidence.Request, ops []operation, found []entry) {
	for _, op := range ops {
		behaviours.CheckIf(op.Key == "" && op.Verb != "delete-tree", x.use(), emptyKey)
		if !x.writes {
			x.checkLeasedRead(r, op.Key)
		}
		switch op.Verb {
		case "set", "cas": // The value of a lock often names its session as the owner.
			x.checkIDs(string(op.Value))
			behaviours.CheckIf(x.conn.HasSharedIndex(string(op.Value)), x.conn.everywhere(), sharedCursor)
		case "delete-tree":
			isOpen := declared.EndsInName.MatchString(op.Key)
			behaviours.CheckIf(x.conn.Client.Role() == protocol.Subject && isOpen, x.conn.everywhere(), openPrefix)
		case "get-tree":
			x.checkPrefix(r, op.Key)
			x.checkTree(r, found)
			x.conn.noteListing(op.Key, found)
		}
	}
}

func (c *conn) checkChanges(r *evidence.Request, changes []change) {
	for _, made := range changes {
		write := raftconn.Write{Key: made.after.Key, Before: string(made.before.Value), After: string(made.after.Value)}
		behaviours.CheckIf(c.KeepsGrowing(write), declared.Use{Client: c.Client, Request: r}, growingValue)
		if made.before.exists() {
			c.CheckWrite(r, write)
		}
		if made.before.Session == "" && made.after.Session == "" {
			c.CheckLease(r, write)
		}
	}
}

// checkFence reports a holder's write that depends on a key which is deleted with its session, and not on the lock itself.
func (x *call) checkFence(r *evidence.Request, t transaction, ops []operation) {
	checksLock := func(op operation) bool { return x.conn.Client.IsLock(op.Key) && guards(ops, op.Key) }
	if r.Hold == nil || len(t.changes) == 0 || slices.ContainsFunc(ops, checksLock) {
		return
	}
	behaviours.CheckIf(slices.ContainsFunc(ops, func(op operation) bool {
		owner, _ := t.session(t.keys[op.Key].Session)
		return owner.Behavior == "delete" && slices.Contains([]string{"cas", "check-index", "check-not-exists"}, op.Verb)
	}), x.use(), declared.ExpiringFence)
}

// checkGuards reports a cas that protects the other writes of its transaction only if it changes its key. A value such as the
// writer's name does so while each copy has one turn. A change of state, which only one copy makes, is left out.
func (x *call) checkGuards(r *evidence.Request, t transaction, ops []operation) {
	c := x.conn
	needsGuard := func(made change) bool { return !guards(ops, made.after.Key) && c.Client.Protects(made.after.Key) }
	if c.Client.Role() != protocol.Subject || !slices.ContainsFunc(t.changes, needsGuard) {
		return
	}
	for _, made := range t.changes {
		write := raftconn.Write{Key: made.after.Key, Before: string(made.before.Value), After: string(made.after.Value)}
		if made.by.Verb != "cas" || write.Advances() || made.before.Flags != made.after.Flags {
			continue
		}
		isShared := c.cluster.guardWriters.Differs(write.Key, c.agent())
		behaviours.CheckIf(isShared && made.before.exists(), declared.Use{Client: c.Client, Request: r}, repeatedGuard)
	}
}

// These are the Flags by which Consul's own client marks its keys.
const lockFlags, semaphoreFlags = 0x2ddccbc058a50c18, 0xe0f69a2baa414de0

// officialClient tells whether a request of the run has had those.
type officialClient struct{ isUsed bool }

func (c *conn) noteFlags(ops []operation) {
	if slices.ContainsFunc(ops, func(op operation) bool { return hasOwnFlags(op.Flags) }) && protocol.Refines(c.Client, comparedFlags) {
		c.cluster.comparesFlags = true
	}
	if slices.ContainsFunc(ops, func(op operation) bool { return op.Flags == lockFlags || op.Flags == semaphoreFlags }) {
		sim.PerRun[officialClient](c.Client.Process().World()).isUsed = true
	}
}

// checkFlags reports a number that is deleted with a session. Only the program compares it, so any later write may depend on it.
func (x *call) checkFlags(t transaction) {
	for _, made := range t.changes {
		owner, _ := t.session(made.after.Session)
		behaviours.CheckIf(hasOwnFlags(made.after.Flags) && owner.Behavior == "delete", x.conn.everywhere(), expiringFlags)
	}
}

// checkSteps is for a transaction that has been parsed.
func (x *call) checkSteps() {
	const mostSteps = 64
	steps := gjson.ParseBytes(x.Content).Array()
	if len(steps) > mostSteps || len(x.Content) > maxValue {
		behaviours.Check(x.use(), longTransaction)
	}
	for _, step := range steps {
		step.ForEach(func(_, op gjson.Result) bool { return stepFields.Check(x.use(), fieldsOf([]byte(op.Raw))...) })
	}
}

// fieldsOf returns the names in a JSON object. It leaves out those with a zero value, which typed clients send for all they know.
func fieldsOf(object []byte) (names []string) {
	for name, value := range gjson.ParseBytes(object).Map() {
		if !slices.Contains([]string{"null", `""`, "0", "false", "[]", "{}"}, value.Raw) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// UnmarshalJSON keeps the names of the fields, which matter only once a session is tied to the check.
func (d *namedCheck) UnmarshalJSON(text []byte) error {
	d.fields = fieldsOf(text)
	return json.Unmarshal(text, &d.checkDefinition)
}
