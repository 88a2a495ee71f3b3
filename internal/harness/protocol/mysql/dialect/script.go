package dialect

import (
	"regexp"
	"strings"
)

// Statement is one statement of a script.
type Statement struct {
	Line int
	SQL  string
}

const account = `(?:` + quoted + `|` + literal + `|[\w.%-]+)`

var (
	// between matches what lies between statements. A comment that begins with ! is a statement.
	between   = regexp.MustCompile(`^(?s:\s|--(?:[ \t][^\n]*)?(?:\n|$)|#[^\n]*|/\*[^!].*?\*/)*`)
	opaque    = regexp.MustCompile(`^(?s:--[ \t][^\n]*|#[^\n]*|/\*[^!].*?\*/|` + literal + `|` + quoted + `)`)
	delimiter = regexp.MustCompile(`^(?i)delimiter[ \t]+(\S+)`)
	definer   = regexp.MustCompile(`(?i)\bDEFINER\s*=\s*` + account + `@` + account)
	inserts   = regexp.MustCompile(`^(?i)(INSERT|REPLACE)\s`)
	// These match what old servers wrote, and MySQL 8 refuses.
	oldMode   = regexp.MustCompile(`(?i)NO_AUTO_CREATE_USER,|,?NO_AUTO_CREATE_USER`)
	oldEngine = regexp.MustCompile(`(?i)(\)\s*)TYPE(\s*=\s*(?:MyISAM|InnoDB|HEAP|MEMORY)\b)`)
	// accounts matches the management of users. Every program logs in as app, so only what is granted to that counts.
	accounts    = regexp.MustCompile(`^(?i)((CREATE|ALTER|DROP|RENAME)\s+USER|GRANT|REVOKE|SET\s+PASSWORD)\s`)
	concernsApp = regexp.MustCompile("^(?is)(GRANT|REVOKE)\\s.*\\s(TO|FROM)\\s+['`]?app['`]?(@['`]%['`])?\\s*$")
	// replication matches what mysqldump writes for a replica.
	replication = regexp.MustCompile(`^(?i)(SET\s+@@GLOBAL\.GTID_PURGED|CHANGE\s+(MASTER|REPLICATION))`)
)

// Statements splits a script, such as the output of mysqldump, as the mysql command does. It leaves
// out the definers of views, triggers and routines, other accounts and the state of replication, and updates the
// spellings of old servers.
func Statements(script string) (all []Statement) {
	end, line := ";", 1
	consume := func(length int) string {
		text := script[:length]
		script, line = script[length:], line+strings.Count(text, "\n")
		return text
	}
	for consume(len(between.FindString(script))); script != ""; consume(len(between.FindString(script))) {
		if match := delimiter.FindStringSubmatch(script); match != nil {
			end = match[1]
			consume(len(match[0]))
			continue
		}
		length := 0
		for length < len(script) && !strings.HasPrefix(script[length:], end) {
			if length++; strings.ContainsRune("-#/'\"`", rune(script[length-1])) {
				length += max(0, len(opaque.FindString(script[length-1:]))-1)
			}
		}
		s := Statement{Line: line}
		if s.SQL = consume(length); !inserts.MatchString(s.SQL) {
			s.SQL = oldEngine.ReplaceAllString(oldMode.ReplaceAllString(definer.ReplaceAllString(s.SQL, ""), ""), "${1}ENGINE${2}")
		}
		consume(min(len(end), len(script)))
		elsewhere := replication.MatchString(s.SQL) || accounts.MatchString(s.SQL) && !concernsApp.MatchString(s.SQL)
		if strings.TrimSpace(s.SQL) != "" && !elsewhere {
			all = append(all, s)
		}
	}
	return all
}
