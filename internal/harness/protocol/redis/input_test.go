package redis_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/redis"
	"locksim/internal/harness/runner"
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
		"SET k novel nx PX 5":                  "",
		"SET k v IFEQ novel":                   "",
		"ZADD k NX inf novel":                  "",
		"XADD k MAXLEN ~ 5 * novel v":          "",
		"XREADGROUP GROUP g c STREAMS novel >": "",
		"CLIENT SETINFO lib-name x":            "",
		"SET k v PX 5 IFDEQ secret":            "the Redis option SET IFDEQ",
		"XADD k MAXLEN ~ 5 ACKED * f v":        "the Redis option XADD ACKED",
		"ZUNIONSTORE k 2 a b AGGREGATE COUNT":  "the Redis option ZUNIONSTORE COUNT",
		"XADD k MAXLEN 0 * f v":                "",
		"XADD k MAXLEN ~ 0 * f v":              "approximate trimming of a Redis stream",
		"OBJECT IDLETIME k":                    "the Redis command OBJECT IDLETIME",
		"EVAL return{double=1} 0":              "a RESP 3 table that a Redis script returns",
	} {
		_, log := send(t, "", strings.Fields(command)...)
		if want == "" {
			require.Empty(t, log.Omissions, command)
		} else {
			require.Equal(t, map[string]bool{want: true}, wiretest.Omissions(wiretest.Without("wording", log)), command)
		}
	}
	_, log := send(t, "", "EVAL", "redis.pcall('set','k','v','novel')", "0")
	require.Equal(t, map[string]bool{"the Redis option SET NOVEL": true, "the failure of a write that a Redis script catches": false},
		wiretest.Omissions(wiretest.Without("wording", log)))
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
		if name := strings.Fields(command)[0]; strings.HasSuffix(name, "SCAN") { // Its options are modelled, but not its pages.
			require.Equal(t, map[string]bool{"the Redis command " + name: false}, wiretest.Omissions(log))
			continue
		}
		require.Empty(t, log.Omissions, command)
	}
}

// converse sends commands separated by "|", and returns the last reply. @HOST dials another host, and ~ is a space.
func converse(t *testing.T, commands string, options ...string) (reply string, log *evidence.Log) {
	log = wiretest.SimulateWith(t, trial.Spec{System: model.SetNX{}}, "", process.Options{Protocol: options}, func(p *guesttest.Process) {
		c, buffer := wiretest.Dial(p, "localhost:6379"), make([]byte, 1<<10)
		for command := range strings.SplitSeq(commands, "|") {
			if host, dials := strings.CutPrefix(command, "@"); dials {
				c = wiretest.Dial(p, host+":6379")
				continue
			}
			_, err := c.Write([]byte(strings.ReplaceAll(resp.Strings(strings.Split(command, " ")...), "~", " ")))
			require.NoError(t, err)
			n, err := c.Read(buffer)
			require.NoError(t, err)
			reply = strings.Join(strings.Fields(string(buffer[:n])), " ")
		}
	})
	return reply, log
}

func TestWhatIsServedOtherwiseIsListed(t *testing.T) {
	for _, c := range []struct{ want, commands, control string }{
		{"under 32 bits", "BITFIELD k INCRBY u8 0 1", "BITFIELD k SET u8 0 1 INCRBY u32 8 1"},
		{"subscribed", "SUBSCRIBE c|DEL k", "HELLO 3|SUBSCRIBE c|DEL k"},
		{"RESP 3", "EVAL local~t={map={}}~return~t 0", "EVAL return{1} 0"},
		{"math.random", "EVAL math.random() 0", "EVAL math.randomseed(1)math.random() 0"},
		{"address", "EVAL tostring({}) 0", "EVAL tostring(1)tostring(nil)tostring(true) 0"},
		{"higher indexes", "EVAL cjson.encode({{a=1},{[1]=1,[3]=1}}) 0", "EVAL cjson.encode({1,cjson.null,3}) 0"},
		{"catches", "EVAL redis.pcall('del','k') 0", "EVAL redis.pcall('get','k')redis.call('del','k') 0"},
		{"catches", "EVAL pcall(redis.call,'del','k') 0", "EVAL pcall(error)redis.call('del','k') 0"},
		{"catches", "EVAL xpcall(function()redis.call('del','k')end,type) 0", "EVAL xpcall(error,type)redis.call('del','k') 0"},
		{"COMMAND", "COMMAND", "PING"},
		{"name server", "EVAL server.call('ping') 0", "EVAL redis.call('ping') 0"},
		{"goto", "EVAL goto~a~::a:: 0", "EVAL return'goto~a::b::c' 0"},
		{"flag", "EVAL #!lua~flags=novel\n 0", "EVAL #!lua~flags=no-writes,allow-oom\n 0"},
		{"wording", "RPUSH a 1|LPOP a -1", "RENAME a b"},
		{"twice", "ZADD k NX 1 a 2 a", "ZADD k NX 1 a 1 b"},
		{"HELLO NOVEL", "HELLO 3 NOVEL", "HELLO 3 AUTH a b SETNAME c"},
		{"SCAN", "SCAN 0", "KEYS *"},
		{"Sentinels", "SENTINEL MASTER a|SENTINEL MASTER a", "ROLE"},
		{"addresses", "GET a|@cache|GET b", "GET a|@127.0.0.1|GET a"},
	} {
		_, log := converse(t, c.commands)
		wiretest.RequireListed(t, c.want, log)
		_, log = converse(t, c.control)
		wiretest.RequireListed(t, "", log)
	}
}

func TestWhatDependsOnTheDeploymentIsUntested(t *testing.T) {
	for _, c := range []struct{ want, commands, option string }{
		{"two addresses", "SET a 1|@reader|GET a", ""},
		{"", "SET a 1|@seed|GET a", "cluster"},
		{"masters", "SENTINEL MASTER a|SENTINEL MASTER b", ""},
		{"not declared", "EVAL redis.call('incr','a:n') 1 a", "cluster"},
		{"", "EVAL redis.call('incr','{a}:n') 1 a", "cluster"},
		{"WATCH", "SET a 1 EX 9|WATCH a", "redis-version=6.0"},
		{"", "SET a 1 EX 9|WATCH a", "redis-version=6.0.9"},
	} {
		_, log := converse(t, c.commands, c.option)
		wiretest.RequireUntested(t, c.want, log)
	}
}

// The replies are those of Redis 7.0.15 and 8.8.0.
func TestEdgesOfSimulatedCommands(t *testing.T) {
	for commands, want := range map[string]string{
		"SET a 1 EX 100|BITOP OR a a|TTL a":               ":-1",
		"SADD a 1|SINTERSTORE a a none|EXISTS a":          ":0",
		"SADD a 1|SUNIONSTORE a a none|EXISTS a":          ":1",
		"RPUSH a 1|EXPIRE a 100|RPOPLPUSH a a|TTL a":      ":100",
		"SETRANGE a 0 |EXISTS a":                          ":0",
		"ZADD a 1 x|ZPOPMIN a 0":                          "*0",
		"ZADD a 5 x|ZADD a GT INCR -1 x":                  "$-1",
		"ZADD a 5 x|ZADD a GT INCR 1 x":                   "$1 6",
		"HSET a f 9223372036854775807|HINCRBY a f 1":      "-ERR increment or decrement would overflow",
		"HSET a f x|HINCRBY a f 1":                        "-ERR hash value is not an integer",
		"HSET a f 1|HINCRBY a f x":                        "-ERR value is not an integer or out of range",
		"HSET a f x|HINCRBYFLOAT a f 1":                   "-ERR hash value is not a float",
		"SET a 0|WATCH a|INCRBY a 0|MULTI|EXEC":           "*-1",
		"ZADD a 1 x|WATCH a|ZADD a 1 x|MULTI|EXEC":        "*0",
		"ZADD a 1 x|WATCH a|ZADD a 2 x|MULTI|EXEC":        "*-1",
		"ZADD a 1 x|WATCH a|ZUNIONSTORE b 1 a|MULTI|EXEC": "*0",
	} {
		reply, _ := converse(t, commands)
		require.Equal(t, want, reply, commands)
	}
	reply, _ := converse(t, "ZUNIONSTORE a 1 b", "cluster")
	require.Contains(t, reply, "CROSSSLOT")
}

func TestInfoShowsARestart(t *testing.T) {
	var before, after string
	wiretest.Simulate(t, trial.Spec{System: model.SetNX{}}, "at 1s restart r1 kill", func(p *guesttest.Process) {
		before = p.Exchange("r1:6379", resp.Strings("INFO"))
		p.Sleep(9 * time.Second)
		after = p.Exchange("localhost:6379", resp.Strings("INFO"))
	})
	require.Contains(t, before, "uptime_in_days:30\r")
	require.Regexp(t, `uptime_in_seconds:[1-8]\r`, after)
	require.NotContains(t, after, regexp.MustCompile(`run_id:\w{40}`).FindString(before))
}

// Redis subtracts whole seconds, so a server that starts at 1.999 s is a second old at 2 s.
func TestUptimeMayBeASecondAhead(t *testing.T) {
	for option, want := range map[string]string{"uptime-rounds-up": "uptime_in_seconds:4\r", "": "uptime_in_seconds:3\r"} {
		var info string
		options := process.Options{Protocol: []string{option}}
		wiretest.SimulateWith(t, trial.Spec{System: model.SetNX{}}, "at 1s restart r1 kill", options, func(p *guesttest.Process) {
			p.Sleep(4200 * time.Millisecond)
			info = p.Exchange("r1:6379", resp.Strings("INFO"))
		})
		require.Contains(t, info, want)
	}
}

func TestOrderOfASharedHashIsListed(t *testing.T) {
	for second, want := range map[string]string{"a": "order of the fields", "z": ""} {
		job := process.Program{Path: "job", Runtime: guesttest.Program(func(p *guesttest.Process) {
			p.Redis("HSET", "waiters", map[string]string{"c1": "m", "c2": second}[p.Name()], 1)
			p.Redis("HKEYS", "waiters")
		})}
		target := runner.Target{System: model.SetNX{}, Program: job}
		spec, err := target.Spec(runner.Case{Starts: []time.Duration{0, time.Second}, Horizon: time.Minute})
		require.NoError(t, err)
		r := trial.NewRunner()
		t.Cleanup(r.Close)
		_, err = r.Run(&spec)
		require.NoError(t, err)
		wiretest.RequireListed(t, want, process.Evidence(r.World()))
	}
}

func TestPipelineThatIsNotSplitIsListed(t *testing.T) {
	for commands, want := range map[string]string{
		"LRANGE a 0 -1|RPUSH a 1": "pipeline", "MULTI|LRANGE a 0 -1|RPUSH a 1|EXEC": "",
		"GET a|GET a|SET b 1": "", "INCR a|EXPIRE a 5|TTL a": "",
	} {
		var pipeline string
		for command := range strings.SplitSeq(commands, "|") {
			pipeline += resp.Strings(strings.Fields(command)...)
		}
		wiretest.RequireListed(t, want, wiretest.Simulate(t, trial.Spec{System: model.SetNX{}}, "", func(p *guesttest.Process) {
			p.Exchange("r1:6379", pipeline)
		}))
	}
}

func TestOrderOfLocksFromACollectionIsListed(t *testing.T) {
	o := process.Options{Lock: evidence.Patterns{"lock:*"}}
	for second, want := range map[string]string{"lock:7": "order of locks", "lock:9": "", "data:7": ""} {
		wiretest.RequireListed(t, want, wiretest.SimulateWith(t, trial.Spec{System: model.SetNX{}}, "", o, func(p *guesttest.Process) {
			p.Redis("HSET", "cart", 3, 1, 7, 1)
			p.Redis("HKEYS", "cart")
			p.Redis("SET", "lock:3", 1, "NX")
			p.Redis("SET", second, 1, "NX")
		}))
	}
}

// The replies are those of Redis 8.8.0.
func TestExclusiveInfiniteBounds(t *testing.T) {
	for command, want := range map[string]string{
		"ZCOUNT z -inf +inf":                 ":3",
		"ZCOUNT z (-inf (+inf":               ":1",
		"ZCOUNT z (+inf +inf":                ":0",
		"ZRANGEBYSCORE z (-INF (inf":         "*1 $1 b",
		"ZRANGE z (+inf (-inf BYSCORE REV":   "*1 $1 b",
		"ZREMRANGEBYSCORE z (-inf 0|ZCARD z": ":2",
	} {
		reply, log := converse(t, "ZADD z -inf a 0 b inf c|"+command)
		require.Equal(t, want, reply, command)
		wiretest.RequireListed(t, "", log)
	}
	for _, bound := range []string{"(", "1e999", "0x0", "~0", "1_0"} {
		_, log := converse(t, "ZCOUNT z 0 "+bound)
		wiretest.RequireUntested(t, "unusual score", log)
	}
}
