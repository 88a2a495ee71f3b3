package redis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/alicebob/miniredis/v2/proto"

	"locksim/internal/base/resp"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/simulator/redistap"
	"locksim/models/redis"
)

// describe returns the request for a command. A transaction counts as its EXEC.
func (c *conn) describe(args []string, from guest.Caller) *evidence.Request {
	name, keys := strings.ToUpper(args[0]), redis.Command(args).Keys()
	r := &evidence.Request{Server: c.stream.Server().Name(), Service: c.endpoint.Name, Caller: from,
		Text: commandText(args), Shape: name, Handshake: name == "AUTH" || name == "HELLO" || name == "SELECT"}
	if sources := sourcesOf(args); len(sources) > 0 { // A consumer that waits for a job is idle, but not one that waits for a permit.
		r.Excerpt = textWithKeys(args, args)
		keys = slices.DeleteFunc(slices.Clone(sources), func(key string) bool { return c.poolSize(key) == 0 })
	}
	switch {
	case name == "AUTH" || name == "HELLO":
		r.Text = name // Its arguments may hold a password.
	case strings.HasPrefix(name, "EVAL") && len(args) > 1:
		digest := strings.ToLower(args[1])
		if !strings.Contains(name, "SHA") {
			digest = digestOf(args[1])
		}
		r.Shape, r.Text = "EVAL "+digest, name+" "+strings.Join(keys, " ")
	case name == "SET":
		for _, option := range optionsOf(args) {
			if option == "NX" || option == "XX" || option == "IFEQ" {
				r.Shape += " " + option
			}
		}
	}
	r.Census = name == "PUBSUB" || name == "CLIENT" && len(args) > 1 && strings.EqualFold(args[1], "LIST")
	r.Caches = name == "CLIENT" && len(args) > 2 && strings.EqualFold(args[1], "TRACKING") && strings.EqualFold(args[2], "ON")
	r.Unconfirmed = name == "WAIT"
	r.Subscribes = name == "SUBSCRIBE" || name == "PSUBSCRIBE" || r.Caches
	if len(keys) > 0 {
		r.Identity = resp.Strings(args...)
	}
	for _, key := range keys {
		r.Shape += " " + evidence.Family(key)
		r.Keys = append(r.Keys, c.partKeys(key, args)...)
	}
	for _, key := range r.Keys {
		r.Questions = append(r.Questions, evidence.Question{Request: r, Key: key, Refusals: refusalsOf(args)})
	}
	if isGroupCommand(name) { // A consumer that waits for an entry is idle.
		r.Keys, r.Identity, r.Acknowledges = nil, "", name == "XACK"
	}
	switch {
	case name == "EXEC" || name == "DISCARD":
		for _, queued := range c.transaction {
			r.Shape += "; " + queued.Shape
			r.Keys, r.Questions = slices.Concat(r.Keys, queued.Keys), slices.Concat(r.Questions, queued.Questions)
		}
		c.transaction = nil
	case name == "MULTI" || c.transaction != nil:
		c.transaction = append(c.transaction, new(*r))
		r.Keys, r.Questions, r.Identity = nil, nil, ""
	}
	return r
}

// optionsOf returns the options of a SET or a ZADD in capitals. It goes by their position, because a key,
// a field or a value may be spelled like one.
func optionsOf(args []string) (options []string) {
	switch strings.ToUpper(args[0]) {
	case "SET":
		for i := 3; i < len(args); i++ {
			option := strings.ToUpper(args[i])
			options = append(options, option)
			if !slices.Contains([]string{"NX", "XX", "GET", "KEEPTTL"}, option) {
				i++ // It has an operand.
			}
		}
	case "ZADD":
		for _, arg := range args[min(2, len(args)):] {
			if _, err := strconv.ParseFloat(arg, 64); err == nil { // The first score ends them.
				break
			}
			options = append(options, strings.ToUpper(arg))
		}
	}
	return options
}

// commandText shows a command with its long arguments cut, but for its keys.
func commandText(args []string) string { return textWithKeys(args, redis.Command(args).Keys()) }

// sourcesOf returns the keys that a blocking pop waits for, or nil for any other command.
func sourcesOf(args []string) []string {
	if len(args) < 3 {
		return nil
	}
	switch strings.ToUpper(args[0]) {
	case "BLPOP", "BRPOP", "BZPOPMIN", "BZPOPMAX":
		return args[1 : len(args)-1]
	case "BLMOVE", "BRPOPLPUSH":
		return args[1:2]
	}
	return nil
}

func textWithKeys(args, keys []string) string {
	const maxWords = 8
	words := []string{strings.ToUpper(args[0])}
	for _, arg := range args[1:min(len(args), maxWords)] {
		if !slices.Contains(keys, arg) {
			arg = abbreviate(arg)
		}
		words = append(words, arg)
	}
	if len(args) > maxWords {
		words = append(words, "…")
	}
	return strings.Join(words, " ")
}

func abbreviate(value string) string {
	if !utf8.ValidString(value) || strings.ContainsFunc(value, unicode.IsControl) {
		value = fmt.Sprintf("%x", value)
	}
	if utf8.RuneCountInString(value) > 14 {
		return fmt.Sprintf("%.6s…", value)
	}
	if value == "" || strings.Contains(value, " ") {
		return strconv.Quote(value)
	}
	return value
}

// maxCommands is how many commands of a script or transaction are shown, and how many items of a reply.
const maxCommands = 6

// listAccesses shows the commands that a script or transaction has run.
func listAccesses(accesses []redistap.Access) string {
	var commands []string
	for _, access := range accesses {
		commands = append(commands, commandText(access.Args))
	}
	if commands = slices.Compact(commands); len(commands) > maxCommands {
		commands = append(commands[:maxCommands], "…")
	}
	return "{" + strings.Join(commands, "; ") + "}"
}

// summarize shows a reply in a word or two.
func summarize(reply string) string {
	switch label := redis.Reply(reply).Label(); {
	case reply[0] == '-' && label == "ERR":
		return fmt.Sprintf("%.80s", strings.TrimSpace(reply[1:]))
	case reply[0] == '-':
		return "error " + label
	case label != "nil" && strings.ContainsRune("*%~>", rune(reply[0])):
		return "[…]"
	default:
		return abbreviate(label)
	}
}

// excerpt shows what a long script or transaction does to a lock, or else what it changes. It is "" if that is nothing.
func excerpt(name string, accesses []redistap.Access, isLock func(key string) bool) string {
	if len(accesses) <= maxCommands {
		return ""
	}
	usesLock := slices.ContainsFunc(accesses, func(a redistap.Access) bool { return isLock(a.Key) })
	commands, shown := []string{}, 0
	for _, a := range accesses {
		text := "…"
		if shown < maxCommands && (isLock(a.Key) || !usesLock && a.Modified) {
			text, shown = commandText(a.Args), shown+1
		}
		commands = append(commands, text)
	}
	if shown == 0 {
		return ""
	}
	return name + " {" + strings.Join(slices.Compact(commands), "; ") + "}"
}

// listItems shows the first items of a reply, or returns "" unless that is a short array.
func listItems(reply string) string {
	const longest = 1024
	if reply[0] != '*' || len(reply) > longest || summarize(reply) == "nil" {
		return ""
	}
	items, err := proto.ReadArray(reply)
	if err != nil { // It has a type that the parser lacks.
		return ""
	}
	for i, item := range items {
		items[i] = summarize(item)
	}
	if len(items) > maxCommands {
		items = append(items[:maxCommands], "…")
	}
	return "[" + strings.Join(items, ", ") + "]"
}
