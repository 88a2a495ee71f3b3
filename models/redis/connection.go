package redis

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"locksim/clock"
	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

const notInteger Reply = "-ERR value is not an integer or out of range\r\n"

func (s *session) id() int { return slices.Index(s.node.sessions, s) + 1 }

func (s *session) mode() string {
	if s.cluster {
		return "cluster"
	}
	return "standalone"
}

// hello serves HELLO [2|3 [AUTH user password] [SETNAME name]].
func (s *session) hello(_ string, args []string) Reply {
	if len(args) > 0 && args[0] != "2" && args[0] != "3" {
		return "-NOPROTO unsupported protocol version\r\n"
	}
	if i := indexFold(args, "SETNAME"); i >= 0 && i+1 < len(args) {
		if reply := s.setName(args[i+1]); reply != okay {
			return reply
		}
	}
	if len(args) > 0 {
		s.resp3 = args[0] == "3"
	}
	protocol, role := 2, "master"
	if s.resp3 {
		protocol = 3
	}
	if !s.node.serves() {
		role = "replica"
	}
	text := resp.Bulk
	return Reply(resp.Map(s.resp3, text("server"), text("redis"), text("version"), text(s.release().Full()),
		text("proto"), resp.Int(protocol), text("id"), resp.Int(s.id()), text("mode"), text(s.mode()),
		text("role"), text(role), text("modules"), resp.Array()))
}

func (s *session) setName(name string) Reply {
	if strings.ContainsFunc(name, func(r rune) bool { return r < '!' || r > '~' }) {
		return "-ERR Client names cannot contain spaces, newlines or special characters.\r\n"
	}
	s.name = name
	return okay
}

// connectionCommand accepts every password.
func (s *session) connectionCommand(name string, args []string) Reply {
	switch name {
	case "PING":
		if s.subscribed() > 0 && !s.resp3 {
			return Reply(resp.Strings("pong", strings.Join(args, "")))
		}
		return s.node.runCorrected(&execution{name: name, args: append([]string{name}, args...)})
	case "QUIT":
		s.quit = true
	case "SELECT":
		return s.selectDatabase(args[0])
	case "INFO":
		return s.info()
	case "ROLE":
		if s.node.serves() {
			return Reply(resp.Array(resp.Bulk("master"), resp.Int(0), resp.Array()))
		}
		return Reply(resp.Array(resp.Bulk("slave"), resp.Bulk(s.node.primaryName()), resp.Int(port), resp.Bulk("connected"), resp.Int(0)))
	}
	return okay
}

// info returns the fields of INFO that client libraries read.
func (s *session) info() Reply {
	role, cluster := "master", 0
	if !s.node.serves() {
		role = "slave"
	}
	if s.cluster {
		cluster = 1
	}
	const format = "# Server\r\nredis_version:%s\r\nredis_mode:%s\r\n%s\r\n# Memory\r\nmaxmemory_policy:%s\r\n\r\n" +
		"# Persistence\r\nloading:0\r\n\r\n# Replication\r\nrole:%s\r\nconnected_slaves:%d\r\n\r\n# Cluster\r\ncluster_enabled:%d\r\n"
	replicas := len(s.node.Replicas(nil))
	if sim.PerRun[redistap.Links](s.node.server.World()).Lost {
		replicas = 0
	}
	text := fmt.Sprintf(format, s.release().Full(), s.mode(), s.node.lifeInfo(), s.node.config.Eviction, role, replicas, cluster)
	return Reply(resp.Bulk(text))
}

// lifeInfo returns the fields of INFO by which a client notices a restart. As in Redis, the uptime is a difference of whole
// seconds on the wall clock. A run begins with nodes that have been up for longer than a restart guard would wait.
func (n *Node) lifeInfo() string {
	const day, initialDays = 86400, 30
	started := cmp.Or(n.restarted/1000, int64(Epoch.Seconds())-initialDays*day)
	uptime, id := n.date(clock.Wall)/1000-started, sha256.Sum256(fmt.Append(nil, n.server.Name(), " ", n.server.Lives()))
	if n.restarted != 0 && sim.PerRun[redistap.Uptimes](n.server.World()).RoundUp {
		uptime = (n.date(clock.Wall) - n.restarted + 999) / 1000
	}
	n.deviates(redistap.CoarseUptime)
	return fmt.Sprintf("run_id:%x\r\nuptime_in_seconds:%d\r\nuptime_in_days:%d\r\n", id[:20], uptime, uptime/day)
}

func (s *session) client(name string, args []string) Reply {
	switch subcommand := strings.ToUpper(args[0]); {
	case subcommand == "SETNAME" && len(args) == 2:
		return s.setName(args[1])
	case subcommand == "GETNAME" && s.name == "":
		return null
	case subcommand == "GETNAME":
		return Reply(resp.Bulk(s.name))
	case subcommand == "ID":
		return Reply(resp.Int(s.id()))
	case subcommand == "NO-EVICT", subcommand == "TRACKING" && s.startTracking(args[1:]):
		return okay
	case subcommand == "SETINFO", subcommand == "MAINT_NOTIFICATIONS", subcommand == "NO-TOUCH", subcommand == "CAPA":
		// Libraries try these on connecting, and expect Redis 7.0 to refuse them.
		return unknownSubcommand(name, args[0])
	}
	return s.node.unsupportedSubcommand(name, args[0])
}

func (n *Node) unsupportedSubcommand(name, subcommand string) Reply {
	n.unsupported("the Redis command " + name + " " + strings.ToUpper(subcommand))
	return unknownSubcommand(name, subcommand)
}

func unknownSubcommand(name, subcommand string) Reply {
	return Reply(fmt.Sprintf("-ERR unknown subcommand '%.128s'. Try %s HELP.\r\n", subcommand, name))
}

// indexFold returns the index of word in args, ignoring case, or -1.
func indexFold(args []string, word string) int {
	return slices.IndexFunc(args, func(arg string) bool { return strings.EqualFold(arg, word) })
}
