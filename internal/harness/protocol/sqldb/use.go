package sqldb

import (
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
)

// Use is that of input which acts only on the call.
func (c *Call) Use() declared.Use { return declared.Use{Client: c.client, Request: c.Request} }

// UseOfServer is that of input which may act on other calls, as a setting does. What a set-up or a check sets ends with
// its own sessions.
func (c *Call) UseOfServer() declared.Use {
	if c.client.Role() != protocol.Subject {
		return declared.Use{Client: c.client}
	}
	return declared.Use{Client: c.client, Service: c.Service}
}
