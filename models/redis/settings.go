package redis

import (
	"strings"

	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
)

const (
	notifySetting = "notify-keyspace-events"
	// eventClasses are the flags of notifySetting that A stands for, in the order in which Redis prints them.
	eventClasses = "g$lshzxetd"
)

// configure serves CONFIG GET of one setting that the node has, and CONFIG SET of notifySetting. The node
// only remembers the latter: it sends no notifications. Every other use is reported as not simulated.
func (s *session) configure(name string, args []string) Reply {
	subcommand := strings.ToUpper(args[0])
	if subcommand != "GET" && subcommand != "SET" || len(args) < 2 {
		return s.node.unsupportedSubcommand(name, args[0])
	}
	setting := strings.ToLower(args[1])
	if value, known := s.setting(setting); known && subcommand == "GET" && len(args) == 2 {
		return Reply(resp.Map(s.resp3, resp.Bulk(args[1]), resp.Bulk(value)))
	}
	if setting == notifySetting && subcommand == "SET" && len(args) == 3 && strings.Trim(args[2], eventClasses+"AKE") == "" {
		s.node.notifications = canonicalEvents(args[2])
		return okay
	}
	s.node.unsupported("the Redis command CONFIG " + subcommand + " " + setting)
	return unknownSubcommand(name, args[0])
}

func (s *session) setting(name string) (value string, known bool) {
	switch name {
	case notifySetting:
		return s.node.notifications, true
	case "maxmemory-policy":
		return s.node.config.Eviction.String(), true
	case "databases":
		if s.cluster && !s.release().Before(redistap.Version{7, 2}) {
			return "1", true
		}
		return "16", true
	case "timeout":
		return "0", true
	}
	return "", false
}

// canonicalEvents returns the flags of notifySetting as CONFIG GET prints them.
func canonicalEvents(flags string) (canonical string) {
	flags = strings.ReplaceAll(flags, "A", eventClasses)
	for _, flag := range eventClasses + "KE" {
		if strings.ContainsRune(flags, flag) {
			canonical += string(flag)
		}
	}
	return strings.Replace(canonical, eventClasses, "A", 1)
}
