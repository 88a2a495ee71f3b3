package redis

import (
	"slices"
	"strings"

	"locksim/internal/base/resp"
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
	if indexFold(plain[3:], "NX") >= 0 || indexFold(plain[3:], "XX") >= 0 {
		return "-ERR syntax error\r\n"
	}
	current := n.do(from, "GET", []string{"GET", args[1]})
	switch equal := string(current) == resp.Bulk(args[condition+1]); {
	case current[0] == '-':
		return current
	case equal == strings.EqualFold(args[condition], "IFEQ"):
		return n.do(from, "SET", plain)
	case indexFold(plain[3:], "GET") >= 0:
		return current
	}
	return null
}
