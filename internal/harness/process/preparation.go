package process

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/sim"
)

// Two callers can only race for an order if they have the same one. So the requests that create it go to a copy of their own, which is
// a set-up program. The callers of all other copies continue its sessions.

// Lingering is how long that copy runs on after its last response. It is then killed, or its timers would take part unseen.
const Lingering = time.Second / 2

// Prepares reports whether the process is that copy.
func (o *Options) Prepares() bool { return o.Setup && len(o.Turns) > 0 }

// preparation holds the sessions that the callers of a run may continue.
type preparation struct {
	// sessions are those of that copy's visitors that have finished.
	sessions []*httpfile.Session
	// firstUser is that of caller 1 if it has a prelude, or else nil.
	firstUser *httpfile.Session
	// created holds the first successful response to each request of a prelude, by its template.
	created map[string]httpfile.Response
}

// SharesCreations is the option with which a caller that cannot create a record again goes on with the first one's. The saved runs
// of earlier releases lack it.
const SharesCreations = "shares-creations"

// shareCreation does that, unless the request is meant to be each caller's own.
func (x *exchange) shareCreation() {
	v := x.visitor
	if !v.isInPrelude() || !x.template.Used || x.Login || x.template.NamesCaller() || !v.host.Option(SharesCreations) {
		return
	}
	prepared := sim.PerRun[preparation](v.host.p.World())
	first, exists := prepared.created[x.Template]
	switch {
	case exists && !x.Accepted():
		v.session.Receive(x.Position, httpfile.Template{Used: true}, "", first, v.clock())
	case !exists && x.Accepted():
		if prepared.created == nil {
			prepared.created = map[string]httpfile.Response{}
		}
		prepared.created[x.Template] = x.response
	}
}

// chooseSession lets the first caller continue the first of those sessions, and the others the last. [Variation.OneUser] comes first.
func (v *visitor) chooseSession() {
	if v.probing {
		return
	}
	prepared, isOneUser := sim.PerRun[preparation](v.host.p.World()), v.host.program.Variation.OneUser
	if v.host.program.Variation.Resends && (v.session.Caller == 1 || !v.isInPrelude()) {
		v.session.Seed = resentSeed
	}
	if v.isInPrelude() {
		if isOneUser && v.session.Caller == 1 {
			prepared.firstUser = &v.session
		}
		return
	}
	if isOneUser && v.session.Caller != 1 {
		v.session = httpfile.Session{Caller: 1, Seed: v.session.Seed, Before: prepared.firstUser}
	}
	oldest := &v.session
	if isOneUser && prepared.firstUser != nil {
		oldest = prepared.firstUser
	}
	if n := len(prepared.sessions); n > 0 {
		oldest.Before = prepared.sessions[max(1, min(v.session.Caller, n))-1]
	}
}

func (v *visitor) finishPreparation() {
	h := v.host
	prepared := sim.PerRun[preparation](h.p.World())
	prepared.sessions = append(prepared.sessions, &v.session)
	if v.unfinished == 0 {
		h.log.PreparedIDs = generatedIDs(h.log.Preparations)
		h.after(Lingering, h.p.Machine().Kill)
	}
}

// longValue matches a JSON value, and word one that a person would write.
var longValue, word = regexp.MustCompile(`:\s*"([\w-]{10,})"`), regexp.MustCompile(`^([A-Z]?[a-z_-]+|[A-Z_-]+)$`)

func generatedIDs(exchanges []*evidence.Exchange) (ids []string) {
	for _, x := range exchanges {
		for _, match := range longValue.FindAllSubmatch(x.Content, -1) {
			if id := string(match[1]); !word.MatchString(id) && !strings.Contains(x.Template, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// withoutPreparedIDs returns the shape of a request as it is after any preparation.
func (h *host) withoutPreparedIDs(r *evidence.Request) string {
	shape := r.Shape
	for _, id := range h.log.PreparedIDs {
		if slices.ContainsFunc(r.Keys, func(key string) bool { return strings.Contains(key, id) }) {
			shape = strings.ReplaceAll(shape, evidence.Family(id), "#")
		}
	}
	return shape
}
