package redis

import (
	"regexp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/simulator/redistap"
)

// This file finds the mistakes that show only in the text of a script, since its values are right in every run.

var (
	// These three capture the name of a variable, which may hold the seconds and microseconds of TIME.
	timeVariable        = regexp.MustCompile(`(?i)(\w+)\s*=\s*redis\.p?call\(\s*['"]time['"]`)
	dividedMicroseconds = regexp.MustCompile(`(\w+)\[2\]\)?\s*(?:/\s*(?:1000|1e3)|\*\s*0\.001)\b`)
	joinedMicroseconds  = regexp.MustCompile(`\[1\]\)?\s*\.\.\s*(?:['"]\.['"]\s*\.\.\s*)?(?:tostring\()?(\w+)\[2\]`)

	rounding = regexp.MustCompile(`floor|ceil|modf|%`)
	// sortByOneField leaves out a comparison of the items themselves, since equal ones are then the same.
	sortByOneField = regexp.MustCompile(`table\.sort\(.*,\s*function\s*\([^)]*\)\s*return\s+[\w(]+[.\[][^\s<>]+\s*[<>]\s*[^\s<>]+\s+end`)
)

func (c *conn) checkIdioms(r *evidence.Request, args []string, result redistap.Result) {
	script, use := c.scriptOf(args), declared.Use{Client: c.client, Request: r}
	behaviours.CheckIf(sortByOneField.MatchString(script), use, tiedSort)
	if !slices.Contains(result.Keyless, "TIME") {
		return
	}
	computesTTL := func(a redistap.Access) bool {
		ttl := millisecondsOf(a)
		return ttl != "" && !slices.Contains(args, ttl) && !strings.Contains(script, ttl)
	}
	hasFraction := appliesToTime(dividedMicroseconds, script) && !rounding.MatchString(script)
	behaviours.CheckIf(hasFraction && slices.ContainsFunc(result.Accesses, computesTTL), use, fractionalTTL)
	behaviours.CheckIf(appliesToTime(joinedMicroseconds, script), use, unpaddedTime)
}

func appliesToTime(idiom *regexp.Regexp, script string) bool {
	return slices.ContainsFunc(idiom.FindAllStringSubmatch(script, -1), func(use []string) bool {
		assigned := timeVariable.FindStringSubmatch(script)
		return assigned != nil && assigned[1] == use[1]
	})
}

// millisecondsOf returns the TTL or deadline that a command sets in that unit, or "".
func millisecondsOf(a redistap.Access) string {
	if (strings.HasPrefix(a.Name, "PEXPIRE") || a.Name == "PSETEX") && len(a.Args) > 2 {
		return a.Args[2]
	}
	for i := firstOption["SET"]; a.Name == "SET" && i+1 < len(a.Args); i++ {
		if strings.HasPrefix(strings.ToUpper(a.Args[i]), "PX") {
			return a.Args[i+1]
		}
	}
	return ""
}
