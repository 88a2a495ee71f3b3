package zookeeper

import (
	"cmp"
	"fmt"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
)

// This file checks an operation against declared.go.

func (c *conn) use(r *evidence.Request) declared.Use {
	return declared.Use{Client: c.Client, Request: r, Caller: c.caller}
}

// everywhere is the use of what may act on other requests too.
func (c *conn) everywhere() declared.Use { return declared.Use{Client: c.Client, Service: service} }

func (c opcode) name() string {
	if name := cmp.Or(verbs[c], unserved[c]); name != "" {
		return name
	}
	return fmt.Sprint(int32(c))
}

// readACL returns the declared name for the kind of an access control list.
func readACL(r *reader) string {
	const allButAdmin = 0b1111
	var ofAnyone, ofSomeone int32
	r.each(func() {
		permissions, scheme, _ := r.int32(), r.text(), r.text()
		ofSomeone |= permissions
		if scheme == "world" {
			ofAnyone |= permissions
		}
	})
	switch {
	case ofAnyone&allButAdmin == allButAdmin:
		return "open ACL"
	case ofSomeone&allButAdmin == allButAdmin:
		return "ACL for certain users"
	}
	return "ACL that withholds a permission from all"
}

func (c *conn) checkOptions(r *evidence.Request, op operation) {
	switch {
	case op.code.creates():
		options.Check(c.use(r), fmt.Sprint("create mode ", op.mode), op.acl)
	case op.code == opAddWatch:
		options.Check(c.everywhere(), fmt.Sprint("watch mode ", op.mode))
	}
	for _, part := range op.parts {
		c.checkOptions(r, part)
	}
}
