package zookeeper

import (
	"cmp"
	"fmt"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/raftconn"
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

// The permissions of ZooDefs.Perms.
const mayRead, mayWrite, mayCreate, mayDelete = 1, 2, 4, 8

const withholdingACL = "ACL that withholds a permission from all"

// readACL returns the declared name for the kind of an access control list, and the permissions that it gives to nobody.
func readACL(r *reader) (kind string, withheld int32) {
	const allButAdmin = mayRead | mayWrite | mayCreate | mayDelete
	var ofAnyone, ofSomeone int32
	invalid := false
	r.each(func() {
		permissions, scheme, id := r.int32(), r.text(), r.text()
		ofSomeone |= permissions
		if scheme == "world" {
			ofAnyone |= permissions
			invalid = invalid || id != "anyone"
		}
	})
	switch {
	case invalid:
		return "invalid ACL", 0
	case ofAnyone&allButAdmin == allButAdmin:
		return "open ACL", 0
	case ofSomeone&allButAdmin == allButAdmin:
		return "ACL for certain users", 0
	}
	return withholdingACL, allButAdmin &^ ofSomeone
}

// checkPermissions reports a request that an ACL would refuse. That may be the parent's, which is neither lock nor data.
func (c *conn) checkPermissions(r *evidence.Request, t tree, op operation) {
	for _, step := range op.steps() {
		var lacking int32
		switch {
		case step.code.creates():
			lacking = t[step.parent()].withheld & mayCreate
		case step.code == opDelete:
			lacking = t[step.parent()].withheld & mayDelete
		case step.code == opSetData:
			lacking = t[step.path].withheld & mayWrite
		case step.code == opGetData || step.code == opCheck || step.code.lists():
			lacking = t[step.path].withheld & mayRead
		}
		if lacking != 0 {
			options.Check(c.use(r), withholdingACL)
		}
	}
}

func (c *conn) checkOptions(r *evidence.Request, op operation) {
	switch {
	case op.code.creates():
		options.Check(c.use(r), fmt.Sprint("create mode ", op.mode), op.acl)
	case op.code == opAddWatch:
		options.Check(c.everywhere(), fmt.Sprint("watch mode ", op.mode))
	case op.code == opAuth:
		options.Check(c.everywhere(), options.WithValue("auth scheme", op.scheme))
	}
	behaviours.CheckIf(op.code.creates() && !isValidPath(op.path+op.suffix()), c.everywhere(), invalidPath)
	configures := op.path == reserved+"/config" || strings.HasPrefix(op.path, reserved+"/quota/")
	if configures && op.code.writesNode() && op.code != opCheck {
		options.Check(c.everywhere(), "write under /zookeeper")
	}
	for _, part := range op.parts {
		c.checkOptions(r, part)
	}
}

// suffix stands for what the server appends to the path of a new node.
func (op operation) suffix() string {
	if op.isSequential() {
		return "0"
	}
	return ""
}

func (c *conn) checkValues(r *evidence.Request, changes []change) {
	for _, made := range changes {
		if made.kind != deleted && !made.by.isSequential() {
			write := raftconn.Write{Key: c.ensemble.keyOf(c, made.by), Before: string(made.replaced), After: string(made.node.data)}
			behaviours.CheckIf(c.KeepsGrowing(write), c.use(r), growingValue)
		}
		if made.node.owner == 0 {
			write := raftconn.Write{Key: made.path, Before: string(made.replaced), After: string(made.node.data)}
			if made.kind == deleted {
				write.Before, write.After = write.After, ""
			}
			c.CheckLease(r, write)
		}
	}
}
