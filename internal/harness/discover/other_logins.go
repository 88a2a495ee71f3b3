package discover

import (
	"net/http"
	"slices"

	"locksim/internal/base/httpfile"
)

// A collection often has a login for each role, and all set one variable. Its user clicks the right one before a request.

// tryOtherLogins gives an entry that is not let in the token of another login, and reports whether it then works.
func (c *collection) tryOtherLogins(e *entry) bool {
	if x := e.exchange(); x == nil || !e.isTurnedAway() && x.Status != http.StatusForbidden {
		return false
	}
	attempts := 0
	for _, position := range slices.Compact(e.Needs()) {
		own := c.byPosition[position]
		if own == nil || !own.Login {
			continue
		}
		for _, other := range c.entries {
			// A token that is refreshed is the same user's.
			isOtherUser := other != own && !slices.Contains(own.Needs(), other.position) && !slices.Contains(other.Needs(), position)
			if !isOtherUser || !other.canReplace(own, e) || attempts == maxAttempts {
				continue
			}
			attempts++
			if c.tryWithLogin(e, own, other) {
				return true
			}
		}
	}
	return false
}

// canReplace reports whether an entry is a login whose response has what a request takes from that of another.
func (e *entry) canReplace(login, user *entry) bool {
	if !e.isAccepted() || e.run.Err != nil || e.run.IsDistorted() || !e.Login && e.Title() != login.Title() {
		return false
	}
	return httpfile.Response{Header: e.exchange().Header, Body: e.exchange().Content}.Serves(login.position, user.Template)
}

// tryWithLogin lets an entry use the response to another login than its own. It undoes that unless the entry then works.
func (c *collection) tryWithLogin(e, own, other *entry) bool {
	oldEntry, oldLogin, working, operations, preparations := *e, *other, c.working, c.Program.Requests, c.Preparer.Requests
	if other.rank == 0 { // It changes nothing, and so far nobody has used its response.
		c.working = append(slices.Clip(c.working), other)
		other.rank, other.problem = len(c.working), ""
	}
	other.Used, other.Login, other.serves = true, true, true
	*e = entry{position: e.position, otherLogin: other, Template: e.Renumbered(func(position int) int {
		if position == own.position {
			return other.position
		}
		return position
	})}
	c.Program.Requests, c.Preparer.Requests = slices.Clone(operations), slices.Clone(preparations)
	c.Program.Requests[e.position] = asOperation(e.Template)
	c.Preparer.Requests[e.position], c.Preparer.Requests[other.position] = e.String(), other.String()
	c.tryEntry(e)
	if e.problem == "" {
		return true
	}
	*e, *other, c.working, c.Program.Requests, c.Preparer.Requests = oldEntry, oldLogin, working, operations, preparations
	return false
}
