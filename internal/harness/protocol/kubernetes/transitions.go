package kubernetes

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
)

// leaseTransitions rises with each holder, as a fencing token does, but starts over when somebody deletes the Lease. No run does that.

// transitions follows the number to other servers.
type transitions struct {
	// held is that of each client's last grant.
	held map[declared.Client]string
	// sent holds the first that has gone to each place in each kind of request.
	sent declared.Scopes
}

// followTransitions is for an accepted write, once it has its effects.
func (c *conn) followTransitions(r *evidence.Request, l *lease) {
	if !r.HasOn(c.Client.IsLock, evidence.Grant) {
		return
	}
	t := &c.cluster.transitions
	if t.held == nil {
		t.held = map[declared.Client]string{}
		declared.ObserveValues(c.Client.Process().World(), t.check)
	}
	t.held[c.Client] = strconv.FormatInt(l.transitions, 10)
}

var wholeNumber = regexp.MustCompile(`\b\d+\b`)

// check takes the number for a token once two holders with different ones have each sent their own in the same place.
func (t *transitions) check(u declared.Use, values []string) {
	own, isHolder := t.held[u.Client]
	if u.Request == nil || !isHolder {
		return
	}
	for i, value := range wholeNumber.FindAllString(strings.Join(values, " "), -1) {
		behaviours.CheckIf(value == own && t.sent.Differs(fmt.Sprint(i, " ", u.Request.Shape), own), u, countAsToken)
	}
}
