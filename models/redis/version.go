package redis

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/resp"
	"locksim/internal/simulator/redislua"
	"locksim/internal/simulator/redistap"
)

// defaultVersion is the release that the model is compared with, and calls itself. Unless a
// version is set, it also serves the commands of later ones.
var defaultVersion = redistap.Version{7, 0, 15}

// feature is a command, or a way of using it, that not every release since redistap.OldestVersion has.
type feature struct {
	commands []string
	// options must all occur from the word at index from on.
	options []string
	from    int
	since   redistap.Version
}

// features follows the history sections of the command reference. The newest come first.
var features = []feature{
	{commands: []string{"DELEX"}, since: redistap.Version{8, 4}},
	{[]string{"SET"}, []string{"IFEQ"}, 3, redistap.Version{8, 4}},
	{[]string{"SET"}, []string{"IFNE"}, 3, redistap.Version{8, 4}},
	{commands: []string{"EXPIRETIME", "PEXPIRETIME", "EVAL_RO", "EVALSHA_RO"}, since: redistap.Version{7, 0}},
	{[]string{"SET"}, []string{"NX", "GET"}, 3, redistap.Version{7, 0}},
	{expireCommands, []string{"NX"}, 3, redistap.Version{7, 0}},
	{expireCommands, []string{"XX"}, 3, redistap.Version{7, 0}},
	{expireCommands, []string{"GT"}, 3, redistap.Version{7, 0}},
	{expireCommands, []string{"LT"}, 3, redistap.Version{7, 0}},
	{commands: []string{"GETDEL", "GETEX", "LMOVE", "BLMOVE", "SMISMEMBER", "ZMSCORE", "XAUTOCLAIM"}, since: redistap.Version{6, 2}},
	{[]string{"SET"}, []string{"GET"}, 3, redistap.Version{6, 2}},
	{[]string{"SET"}, []string{"EXAT"}, 3, redistap.Version{6, 2}},
	{[]string{"SET"}, []string{"PXAT"}, 3, redistap.Version{6, 2}},
	{[]string{"ZADD"}, []string{"GT"}, 2, redistap.Version{6, 2}},
	{[]string{"ZADD"}, []string{"LT"}, 2, redistap.Version{6, 2}},
	{[]string{"ZRANGE"}, []string{"BYSCORE"}, 4, redistap.Version{6, 2}},
	{[]string{"ZRANGE"}, []string{"BYLEX"}, 4, redistap.Version{6, 2}},
	{[]string{"ZRANGE"}, []string{"REV"}, 4, redistap.Version{6, 2}},
	{[]string{"XPENDING"}, []string{"IDLE"}, 3, redistap.Version{6, 2}},
	{[]string{"XGROUP"}, []string{"CREATECONSUMER"}, 1, redistap.Version{6, 2}},
	{commands: []string{"LPOS"}, since: redistap.Version{6, 0, 6}},
}

var expireCommands = []string{"EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT"}

func (f *feature) usedBy(name string, c Command) bool {
	lacks := func(option string) bool { return indexFold(c[min(f.from, len(c)):], option) < 0 }
	return slices.Contains(f.commands, name) && !slices.ContainsFunc(f.options, lacks)
}

// release returns the version that the server reports to the session.
func (s *session) release() redistap.Version {
	if s == nil {
		return defaultVersion
	}
	return cmp.Or(s.version, defaultVersion)
}

// checkVersion notes a command that is newer than the server. It returns the error of that
// server if the session has set its version, and otherwise "".
func (s *session) checkVersion(name string, c Command) Reply {
	for i := range features {
		f := &features[i]
		if !s.release().Before(f.since) {
			break
		}
		if !f.usedBy(name, c) {
			continue
		}
		s.result.TooNew = &redistap.Feature{Name: strings.Join(append([]string{name}, f.options...), " "), Since: f.since}
		switch {
		case s.version == redistap.Version{}:
			return ""
		case f.options == nil:
			return unknownCommand(c)
		}
		return syntaxError
	}
	return ""
}

// asBefore7 returns the reply of a release before Redis 7.0, or reports that it may differ.
func (s *session) asBefore7(x *execution, reply Reply) Reply {
	popsSeveral := (x.name == "LPOP" || x.name == "RPOP") && len(x.args) == 3
	switch {
	case popsSeveral && x.args[2] != "0" && reply == nullArray && s.release().Before(redistap.Version{6, 2, 7}):
		return null
	case popsSeveral && x.args[2] == "0",
		strings.HasPrefix(x.name, "ZPOP") && len(x.args) == 3 && (x.args[2] == "0" || strings.HasPrefix(x.args[2], "-")),
		strings.HasPrefix(string(reply), "-ERR invalid expire") && slices.ContainsFunc(x.args[2:], overflowsAsTTL),
		strings.HasPrefix(string(reply), "-ERR decrement"), strings.HasPrefix(string(reply), "-ERR value is NaN"):
		s.node.deviates(redistap.OldRange)
	}
	return reply
}

func overflowsAsTTL(word string) bool {
	n, ok := parseInteger(word)
	return ok && (n > 1<<53 || n < -1<<53)
}

func (s *session) isBefore7() bool { return s.release().Before(redistap.Version{7, 0}) }

func (s *session) hasShortNumbers() bool { return !s.release().Before(redistap.Version{7, 2}) }

// formatScores rewrites the scores in a reply as the server's version prints them: with 17
// digits before Redis 7.2, and from then on in the shortest form.
func (s *session) formatScores(x *execution, reply Reply) Reply {
	if x.name[0] != 'Z' {
		return reply
	}
	paired := strings.HasPrefix(x.name, "ZPOP") || indexFold(x.args[min(4, len(x.args)):], "WITHSCORES") >= 0
	if !paired && !slices.Contains([]string{"ZSCORE", "ZMSCORE", "ZINCRBY", "ZADD"}, x.name) {
		return reply
	}
	var formatted strings.Builder
	for rest, isScore := string(reply), !paired; rest != ""; {
		var line string
		line, rest, _ = strings.Cut(rest, "\r\n")
		size, err := strconv.Atoi(line[1:])
		if line[0] != '$' || err != nil || size < 0 {
			formatted.WriteString(line + "\r\n")
			isScore = isScore && (!paired || line[0] != ',') // RESP 3 has a type for them.
			continue
		}
		text := rest[:size]
		if score, err := strconv.ParseFloat(text, 64); isScore && err == nil {
			text = redislua.FormatFloat(score, 17)
			if s.hasShortNumbers() {
				text = redislua.FormatShortest(score)
			}
		}
		formatted.WriteString(resp.Bulk(text))
		rest, isScore = rest[size+2:], isScore != paired
	}
	return Reply(formatted.String())
}
