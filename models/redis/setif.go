package redis

import (
	"slices"
	"strings"

	"locksim/clock"
	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
)

// setCondition returns the index of IFEQ or IFNE in a SET command, or 0.
func setCondition(args []string) int {
	for i := 3; i < len(args)-1; i++ {
		if len(args[i]) == len("IFEQ") && (strings.EqualFold(args[i], "IFEQ") || strings.EqualFold(args[i], "IFNE")) {
			return i
		}
	}
	return 0
}

// setIf serves SET with IFEQ or IFNE (Redis 8.4), which miniredis lacks, as a GET and a SET.
func (n *Node) setIf(from string, args []string, condition int) Reply {
	plain := slices.Concat(args[:condition], args[condition+2:])
	o, ok := parseWriteOptions(plain[3:], "NX", "XX", "GET", "KEEPTTL")
	if o.nx || o.xx || setCondition(plain) > 0 {
		n.deviates(redistap.SeveralConditions)
	}
	if o.nx || o.xx || !ok {
		return syntaxError
	}
	if _, failure := o.when(&execution{name: "SET", date: n.date(clock.Wall)}, never, n.now()); failure != "" {
		return failure
	}
	current := n.do(from, "GET", []string{"GET", args[1]})
	switch equal := string(current) == resp.Bulk(args[condition+1]); {
	case current[0] == '-':
		return current
	case equal == strings.EqualFold(args[condition], "IFEQ"):
		return n.do(from, "SET", plain)
	case o.get:
		return current
	}
	return null
}
