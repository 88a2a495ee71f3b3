package envfile

import (
	"fmt"
	"regexp"
	"strings"
)

// maxNamed is how many variables a note names. A file with one habit would otherwise fill the screen.
const maxNamed = 5

var (
	expands     = regexp.MustCompile(`\$[\w{$(\[@*#?!-]`)
	shellName   = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	shellSyntax = regexp.MustCompile("[\\s\\pZ;&|<>()\"'`]|(^|:)~")
)

// differences lists where Docker Compose, python-dotenv, Node.js (dotenv and --env-file) and bash disagree.
// The first that applies to a statement is reported.
var differences = []struct {
	applies func(*statement) bool
	note    string
}{
	{func(s *statement) bool { return s.separator == "" && s.usesUnset },
		"a name without a value is skipped, since nothing is inherited; set it with --env"},
	{func(s *statement) bool { return s.separator == "" }, ""},
	{func(s *statement) bool { return s.usesUnset },
		"a $NAME that is not set was dropped from the value, as in Docker Compose; Node.js keeps it. For a literal $, use single quotes"},
	{func(s *statement) bool { return s.onlyComment },
		"the value is empty, as in bash and Node.js; Docker Compose takes the comment for the value"},
	{func(s *statement) bool { return !strings.HasPrefix(s.value, "'") && expands.MatchString(s.value) },
		"$ is read as in Docker Compose, which expands $NAME, ${NAME} and $$; python-dotenv expands only ${NAME}, and Node.js nothing"},
	{func(s *statement) bool { return strings.Contains(s.value, "${") },
		"${...} in single quotes is literal, as in Docker Compose; python-dotenv expands it"},
	{func(s *statement) bool { return !s.isQuoted() && strings.Contains(s.value, "#") },
		"a # with no space before it is a part of the value, as in Docker Compose; Node.js begins a comment there"},
	{func(s *statement) bool { return strings.Contains(s.value, `\`) },
		"backslashes are read as in Docker Compose, which resolves escapes in double quotes, and \\' in single ones; other readers differ"},
	{func(s *statement) bool { return !strings.HasPrefix(s.value, "'") && strings.Contains(s.value, "`") },
		"backticks are a part of the value, as in Docker Compose; Node.js takes them for quotes, and bash for a command"},
	{func(s *statement) bool { return strings.Contains(s.separator, ":") },
		"NAME: VALUE is an assignment, as in Docker Compose; python-dotenv and bash set nothing"},
	{func(s *statement) bool { return s.sharesLine },
		"a second assignment follows on the line, as in Docker Compose; python-dotenv and Node.js do not read it"},
	{func(s *statement) bool {
		return s.separator != "=" || !shellName.MatchString(s.name) || !s.isQuoted() && shellSyntax.MatchString(s.value)
	}, "read as in Docker Compose; bash would take the spaces or punctuation for shell syntax"},
}

func notesOn(statements []*statement) (notes []string) {
	places := make([][]string, len(differences))
	for _, s := range statements {
		for i, d := range differences {
			if d.applies(s) {
				places[i] = append(places[i], fmt.Sprintf("%.80s (line %d)", s.name, s.line))
				break
			}
		}
	}
	for i, d := range differences {
		if len(places[i]) == 0 || d.note == "" {
			continue
		}
		list := strings.Join(places[i][:min(len(places[i]), maxNamed)], ", ")
		if len(places[i]) > maxNamed {
			list += fmt.Sprintf(" and %d more", len(places[i])-maxNamed)
		}
		notes = append(notes, list+": "+d.note)
	}
	return notes
}
