package redis_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/redis"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	model "locksim/models/redis"
	"locksim/trial"
)

func send(t *testing.T, version string, args ...string) (reply string, log *evidence.Log) {
	var o process.Options
	if version != "" {
		o.Protocol = []string{redis.VersionSetting + "=" + version}
	}
	log = wiretest.SimulateWith(t, trial.Spec{System: model.SetNX{}}, "", o, func(p *guesttest.Process) {
		reply = p.Exchange("r1:6379", resp.Strings(args...))
	})
	return reply, log
}

func TestUndeclaredInputIsListed(t *testing.T) {
	for command, want := range map[string]string{
		"SET k novel nx PX 5":                       "",
		"SET k v IFEQ novel":                        "",
		"ZADD k NX inf novel":                       "",
		"XADD k MAXLEN ~ 5 * novel v":               "",
		"XREADGROUP GROUP g c STREAMS novel >":      "",
		"CLIENT SETINFO lib-name x":                 "",
		"SET k v PX 5 IFDEQ secret":                 "the Redis option SET IFDEQ",
		"XADD k MAXLEN ~ 5 ACKED * f v":             "the Redis option XADD ACKED",
		"ZUNIONSTORE k 2 a b AGGREGATE COUNT":       "the Redis option ZUNIONSTORE COUNT",
		"OBJECT IDLETIME k":                         "the Redis command OBJECT IDLETIME",
		"EVAL redis.pcall('set','k','v','novel') 0": "the Redis option SET NOVEL",
		"EVAL return{double=1} 0":                   "a RESP 3 table that a Redis script returns",
	} {
		_, log := send(t, "", strings.Fields(command)...)
		if want == "" {
			require.Empty(t, log.Omissions, command)
		} else {
			require.Equal(t, map[string]bool{want: true}, wiretest.Omissions(log), command)
		}
	}
}

func TestTheModelHasEachDeclaredCommand(t *testing.T) {
	for _, e := range (redis.Protocol{}).Declared().Lists[0].Entries {
		for _, name := range e.Each() {
			if !strings.Contains(name, " ") { // Whether it has a subcommand can depend on the arguments.
				_, log := send(t, "", name)
				require.Empty(t, log.Misses, name)
			}
		}
	}
}

// The releases are those of COMMAND DOCS.
func TestEachReleaseLacksWhatCameLater(t *testing.T) {
	for command, since := range map[string]string{
		"LPOP k": "6.0", "LPOP k 2": "6.2", "XTRIM k MINID 5": "6.2", "XRANGE k (1 +": "6.2", "XADD k 5-* f v": "7.0", "DELEX k": "8.4",
	} {
		for _, version := range []string{"6.0", "6.2", "7.0", "7.2", "7.4", "8.0", "8.2", "8.4", "8.8", "9.0"} {
			_, log := send(t, version, strings.Fields(command)...)
			require.Equal(t, version < since, len(log.Requirements) > 0, "%s on %s", command, version)
			require.Equal(t, version == "9.0", len(log.Omissions) > 0, "%s on %s", command, version)
		}
	}
}

func TestTheModelHasTheRarerOptions(t *testing.T) {
	for _, command := range []string{
		"FLUSHDB ASYNC", "FLUSHDB SYNC", "SCRIPT FLUSH SYNC", "SCAN 0 MATCH a COUNT 1 TYPE string", "LPOS k a RANK 1 COUNT 1 MAXLEN 1",
		"GETEX k PERSIST", "DELEX k IFNE a", "ZADD k GT CH 1 a", "ZRANGE k 1 0 BYSCORE REV LIMIT 0 1 WITHSCORES",
		"ZINTERSTORE k 1 a WEIGHTS 2 AGGREGATE MAX", "GEORADIUS k 1 1 1 km WITHCOORD WITHDIST COUNT 1 ASC",
		"XADD k NOMKSTREAM MINID ~ 1 LIMIT 1 * f v", "XGROUP CREATE k g $ MKSTREAM ENTRIESREAD 1",
	} {
		reply, log := send(t, "", strings.Fields(command)...)
		require.NotContains(t, reply, "ERR", command)
		require.Empty(t, log.Omissions, command)
	}
}
