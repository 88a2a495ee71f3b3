package consul

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math/big"
	"net/http"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/models/raft"
)

const (
	sessionsPath = "/v1/session/"
	// The defaults and limits are those of agent/session_endpoint.go and agent/structs.
	defaultLockDelay, maxLockDelay = 15 * time.Second, time.Minute
	minTTL, maxTTL                 = 10 * time.Second, 24 * time.Hour
	// serfHealth is the check that fails when the agent's machine cannot be reached.
	serfHealth = "serfHealth"
)

func (x *call) routeSession(path string) {
	verb, id, _ := strings.Cut(path, "/")
	switch x.Method + " " + verb {
	case "PUT create":
		x.createSession()
	case "PUT renew":
		x.renewSession(id)
	case "PUT destroy":
		x.destroySession(id)
	case "GET info":
		x.listSessions(path, id, func(info sessionInfo) bool { return info.ID == id })
	case "GET node":
		behaviours.CheckIf(id == x.conn.agent(), x.conn.everywhere(), sharedAgent)
		x.listSessions(path, "", func(info sessionInfo) bool { return info.Node == id })
	case "GET list":
		x.listSessions(path, "", func(sessionInfo) bool { return true })
	default:
		x.lack(x.Method + " " + x.URL.Path)
	}
}

// lockDelay is a duration, or a number: of seconds if it is small, and otherwise of nanoseconds.
type lockDelay time.Duration

func (d *lockDelay) UnmarshalJSON(text []byte) error {
	const mostSeconds = 1000
	var written any
	err := json.Unmarshal(text, &written)
	switch written := written.(type) {
	case nil: // The default stays.
	case string:
		*(*time.Duration)(d), err = time.ParseDuration(written)
	case float64:
		*d = lockDelay(written)
	default:
		*d = 0
	}
	if *d < mostSeconds {
		*d *= lockDelay(time.Second)
	}
	return err
}

// parseSession returns the session that a request asks for with its TTL, or else the response that refuses it.
func (x *call) parseSession() (sessionInfo, time.Duration, *response) {
	asked := struct {
		Name, Node, Behavior, TTL string
		LockDelay                 lockDelay
		Checks, NodeChecks        []string
		ServiceChecks             []serviceCheck
	}{Node: x.conn.agent(), Checks: []string{serfHealth}, NodeChecks: []string{serfHealth}, LockDelay: lockDelay(defaultLockDelay)}
	if err := json.NewDecoder(bytes.NewReader(x.Content)).Decode(&asked); err != nil && len(x.Content) > 0 {
		return sessionInfo{}, 0, new(failure(http.StatusBadRequest, "Request decode failed: %v", err))
	}
	if asked.Node == "" {
		return sessionInfo{}, 0, new(leaderFailure("Must provide Node"))
	}
	info := sessionInfo{
		Name: asked.Name, Node: asked.Node, LockDelay: time.Duration(asked.LockDelay), TTL: asked.TTL,
		Behavior: cmp.Or(asked.Behavior, "release"), NodeChecks: asked.NodeChecks, ServiceChecks: asked.ServiceChecks, Checks: asked.Checks,
	}
	switch { // Checks adds to NodeChecks, but either list cancels both if it is empty or null.
	case len(asked.Checks) == 0:
		info.NodeChecks = []string{}
	case len(asked.NodeChecks) == 0, isDefault(asked.Checks):
		info.Checks = nil
	}
	if info.Node != x.conn.agent() {
		hasChecks := len(info.checkIDs()) > 0
		behaviours.CheckIf(hasChecks, x.conn.everywhere(), otherNode)
		behaviours.CheckIf(!hasChecks, x.conn.everywhere(), unknownNode)
	}
	hasBoth := !isDefault(asked.Checks) && !isDefault(asked.NodeChecks) && !slices.Equal(asked.Checks, asked.NodeChecks)
	behaviours.CheckIf(hasBoth, x.conn.everywhere(), twoCheckLists)
	ttl, err := time.ParseDuration(cmp.Or(asked.TTL, "0s"))
	switch {
	case info.Behavior != "release" && info.Behavior != "delete":
		return info, 0, new(leaderFailure("Invalid Behavior setting '%s'", info.Behavior))
	case err != nil:
		return info, 0, new(leaderFailure("Session TTL '%s' invalid: %v", asked.TTL, err))
	case ttl != 0 && (ttl < minTTL || ttl > maxTTL):
		return info, 0, new(leaderFailure("Invalid Session TTL '%d', must be between [%v=%v]", ttl, minTTL, maxTTL))
	}
	return info, ttl, nil
}

func isDefault(checks []string) bool { return slices.Equal(checks, []string{serfHealth}) }

// agent is the machine of the program's agent. That is the program's own, as Consul is meant to be deployed.
func (c *conn) agent() string { return c.Client.Process().Name() }

func (x *call) createSession() {
	note := ""
	if x.isChunked() && len(x.Content) > 0 {
		x.Content, note = nil, " (a chunked body is ignored)"
	}
	info, ttl, refused := x.parseSession()
	if refused != nil {
		x.answerWith(*refused)
		return
	}
	agent := ""
	if slices.Contains(info.checkIDs(), serfHealth) {
		agent = x.conn.agent()
	}
	x.describe("session create, TTL " + cmp.Or(info.TTL, "none") + note)
	x.serve = func() {
		checks, refused := x.conn.healthyChecks(info)
		if refused != nil {
			x.finish(*refused)
			return
		}
		ties := make([]*tie, len(checks))
		for i, k := range checks {
			ties[i] = &tie{until: k.healthyUntil, needsServers: agent != "" || ttl > 0}
			if x.conn.hasLocalChecks {
				ties[i].agent = k.agent
			}
			k.ties = append(k.ties, ties[i])
		}
		x.propose(func(m *member, e raft.Entry, r *evidence.Request) (response, []change) {
			created := info
			created.ID = x.conn.sessionID(e)
			created.CreateIndex, created.ModifyIndex = m.indexOf(e), m.indexOf(e)
			m.sessions, m.sessionsIndex = append(m.sessions, created), created.CreateIndex
			m.CreateSession(m.node, created.ID, ttl, agent)
			for _, t := range ties {
				t.session = created.ID
				m.watch(t)
			}
			if r != nil {
				declared.IssueID(m.node.Server().World(), spellingsOf(created.ID)...)
				x.conn.cluster.recordSession(r, created, ttl, x.conn.Client.IsLock)
				if len(checks) > 0 && (ttl == 0 || checks[0].ttl < ttl) {
					ties[0].lease = x.conn.cluster.leaseByCheck(created.ID, checks[0].ttl)
				}
			}
			return success(struct{ ID string }{created.ID}), nil
		})
	}
}

func (c *conn) sessionID(e raft.Entry) string {
	number := uint32(e.Index + protocol.Skipped(c.Client))
	if c.drawsWorst {
		number = ^number
	}
	return fmt.Sprintf("%08x-0000-4000-8000-%012x", number, e.Term)
}

func (x *call) renewSession(id string) {
	lease := x.conn.cluster.sessions[id]
	x.describe("session renew", lease.Locks()...)
	if len(x.Caller.Stack) == 0 && lease != nil { // A library sends it for the code that has made the session.
		x.evidence.Caller.Stack = lease.Refresh.Caller.Stack
	}
	x.serve = func() {
		x.onLeader(func(m *member, r *evidence.Request) response {
			info, exists := m.session(id)
			if !exists || !m.RenewSession(m.node, id) {
				lease.Refuse(r)
				return failure(http.StatusNotFound, "Session id '%s' not found", id)
			}
			if !slices.Contains(x.conn.cluster.leasedByCheck, id) {
				x.conn.cluster.sessions[id].Renew(r, m.now())
				x.conn.CheckRenewal(r, id, x.conn.cluster.sessions[id].TTL)
			}
			return success([]sessionInfo{info})
		})
	}
}

func (x *call) destroySession(id string) {
	c := x.conn
	x.describe("session destroy", c.cluster.sessions[id].Locks()...)
	x.evidence.Farewell = true
	x.serve = func() {
		x.propose(func(m *member, e raft.Entry, r *evidence.Request) (response, []change) {
			changes := m.endSession(id, e)
			m.DestroySession(m.node, e, id, c.agent())
			if r != nil {
				c.cluster.recordTransaction(m, r, nil, changes, c.Client.IsLock)
			}
			return success(true), changes
		})
	}
}

// listSessions answers a query for the sessions that match. ID is the only one that can, or "".
func (x *call) listSessions(path, id string, matches func(sessionInfo) bool) {
	lease, found := x.conn.cluster.sessions[id], []sessionInfo{}
	x.describe("session "+path, lease.Locks()...)
	evaluate := func(m *member) response {
		found = slices.DeleteFunc(append([]sessionInfo{}, m.sessions...), func(info sessionInfo) bool { return !matches(info) })
		return success(found).at(m.sessionsIndex)
	}
	record := func(r *evidence.Request, _ bool) {
		if len(found) > 1 { // A real server sorts them by their IDs.
			x.checkIDs(found[0].ID)
		}
		isForeign := func(info sessionInfo) bool { return info.Node != x.conn.agent() }
		seesRival := x.conn.Client.Role() == protocol.Subject && slices.ContainsFunc(found, isForeign)
		behaviours.CheckIf(seesRival, x.conn.everywhere(), sharedAgent)
		behaviours.CheckIf(seesRival, x.conn.everywhere(), filteredReply) // Without a token, that of the agent counts.
		if len(found) == 0 {
			lease.Refuse(r)
		}
	}
	x.serve = func() { x.query(func(string) bool { return true }, evaluate, record) }
}

// spellingsOf returns a UUID as it is, without its hyphens, and as a number.
func spellingsOf(id string) []string {
	digits := strings.ReplaceAll(id, "-", "")
	number, _ := new(big.Int).SetString(digits, 16) // They are all hexadecimal.
	return []string{id, digits, number.String()}
}
