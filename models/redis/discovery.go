package redis

import (
	"crypto/sha1"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/resp"
)

const (
	// port is the port under which every node announces itself.
	port = 6379
	// slots is the number of hash slots of a Redis Cluster.
	slots = 16384

	crossSlot Reply = "-CROSSSLOT Keys in request don't hash to the same slot\r\n"
)

func (n *Node) primaryName() string { return n.first.primary.server.Name() }

// sentinel answers as a Sentinel that monitors the node's group under any name.
func (s *session) sentinel(name string, args []string) Reply {
	primary := s.node.primaryName()
	switch strings.ToUpper(args[0]) {
	case "GET-MASTER-ADDR-BY-NAME":
		return Reply(resp.Strings(primary, strconv.Itoa(port)))
	case "MASTER":
		return Reply(s.describeInstance(args[len(args)-1], primary, "master"))
	case "MASTERS":
		return Reply(resp.Array(s.describeInstance("mymaster", primary, "master")))
	case "REPLICAS", "SLAVES":
		var replicas []string
		for _, host := range s.node.first.primary.Replicas(nil) {
			replicas = append(replicas, s.describeInstance(host, host, "slave"))
		}
		return Reply(resp.Array(replicas...))
	case "SENTINELS":
		return Reply(resp.Array())
	}
	return s.node.unsupportedSubcommand(name, args[0])
}

func (s *session) describeInstance(name, host, flags string) string {
	fields := []string{"name", name, "ip", host, "port", strconv.Itoa(port), "flags", flags, "num-other-sentinels", "0"}
	for i, field := range fields {
		fields[i] = resp.Bulk(field)
	}
	return resp.Map(s.resp3, fields...)
}

// clusterCommand answers as a node of a Redis Cluster whose only shard is the node's group.
func (s *session) clusterCommand(name string, args []string) Reply {
	if name == "READWRITE" && s.isBefore7() {
		return okay
	}
	switch {
	case !s.cluster:
		return "-ERR This instance has cluster support disabled\r\n"
	case name != "CLUSTER":
		return okay
	case len(args) == 0:
		return wrongArity(name)
	}
	hosts := append([]string{s.node.primaryName()}, s.node.first.primary.Replicas(nil)...)
	switch strings.ToUpper(args[0]) {
	case "SLOTS":
		shard := []string{resp.Int(0), resp.Int(slots - 1)}
		for _, host := range hosts {
			shard = append(shard, resp.Array(resp.Bulk(host), resp.Int(port), resp.Bulk(nodeID(host)), resp.Map(s.resp3)))
		}
		return Reply(resp.Array(resp.Array(shard...)))
	case "SHARDS":
		return s.shards(hosts)
	case "INFO":
		return Reply(resp.Bulk(fmt.Sprintf("cluster_state:ok\r\ncluster_slots_assigned:%d\r\ncluster_known_nodes:%d\r\ncluster_size:1\r\n", slots, len(hosts))))
	case "KEYSLOT":
		return Reply(resp.Int(hashSlot(args[len(args)-1])))
	}
	return s.node.unsupportedSubcommand(name, args[0])
}

func nodeID(host string) string { return fmt.Sprintf("%x", sha1.Sum([]byte(host))) }

// shards serves CLUSTER SHARDS. The first of the hosts is the primary.
func (s *session) shards(hosts []string) Reply {
	var nodes []string
	text, role := resp.Bulk, "master"
	for _, host := range hosts {
		nodes = append(nodes, resp.Map(s.resp3, text("id"), text(nodeID(host)), text("port"), resp.Int(port), text("ip"), text(host),
			text("endpoint"), text(host), text("role"), text(role), text("replication-offset"), resp.Int(0), text("health"), text("online")))
		role = "replica"
	}
	return Reply(resp.Array(resp.Map(s.resp3, text("slots"), resp.Array(resp.Int(0), resp.Int(slots-1)), text("nodes"), resp.Array(nodes...))))
}

// checkSlots returns the error of a cluster node for a command or a transaction that spans hash
// slots or has come to the wrong node, and otherwise "".
func (s *session) checkSlots(batch ...Command) Reply {
	if !s.cluster {
		return ""
	}
	var keys []string
	writes := false
	for _, c := range batch {
		name := strings.ToUpper(c[0])
		info, _ := describe(name, c)
		keys, writes = append(keys, c.Keys()...), writes || info.writes || isScripting(name)
		if name == "WATCH" {
			keys = append(keys, c[1:]...)
		} else if name == "BLMOVE" {
			keys = append(keys, c[1:3]...)
		} else if slices.Contains([]string{"BLPOP", "BRPOP", "BZPOPMIN", "BZPOPMAX", "BRPOPLPUSH"}, name) {
			keys = append(keys, c[1:len(c)-1]...)
		}
	}
	switch n := s.node; {
	case len(keys) == 0:
		return ""
	case slices.ContainsFunc(keys, func(key string) bool { return hashSlot(key) != hashSlot(keys[0]) }):
		return crossSlot
	case n.serves() && n != n.first.primary:
		// It is replaced only after the node timeout, by which a primary in the minority has stopped serving.
		return "-CLUSTERDOWN The cluster is down\r\n"
	case !n.serves() && writes:
		return Reply(fmt.Sprintf("-MOVED %d %s:%d\r\n", hashSlot(keys[0]), n.primaryName(), port))
	}
	return ""
}

// hashSlot is the CRC-16/XMODEM of the key, or of its {hash tag}, modulo slots.
func hashSlot(key string) int {
	_, afterBrace, _ := strings.Cut(key, "{")
	if tag, _, closed := strings.Cut(afterBrace, "}"); closed && tag != "" {
		key = tag
	}
	var crc uint16
	for _, b := range []byte(key) {
		crc ^= uint16(b) << 8
		for range 8 {
			crc = crc<<1 ^ (crc>>15)*0x1021
		}
	}
	return int(crc) % slots
}
