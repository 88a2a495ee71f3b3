package redis

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
)

// generator makes commands, transactions and scripts from a grammar. In a template, <name> stands
// for one of the alternatives of that name.
type generator struct{ *rand.Rand }

var (
	generatedKeys      = []string{"{a}1", "{a}2", "{a}3", "b"}
	generatedDatabases = []string{"0", "1", "15"}
)

var grammar = map[string][]string{
	"key":    generatedKeys,
	"value":  {"x", "y", "7", "-3", "010", "+5", "1.5", "9223372036854775807", "a/b"},
	"member": {"m", "n", "1", "0.1"},
	"int":    {"0", "1", "2", "-1", "-2", "5", "1", "2", "+1", "01", "1.0", "x"},
	"score":  {"0", "1", "-2", "0.1", "1.5", "1767225600123", "1767225600.123", "1e3", "inf", "x"},
	"bound":  {"<score>", "-inf", "+inf", "(1"},
	// Times are far apart or invalid, so that the test's own duration cannot matter.
	"seconds": {"<n>000", "<n>000", "<n>000", "<n>0000000000", "0", "-1", "+10", "010", "1.5", "9223372036854775807"},
	"millis":  {"<n>000000", "<n>000000", "<n>000000", "<n>000000000000", "0", "-1", "+10", "1e3", "9223372036854775807"},
	"date":    {"4<n>000", "1000", "0"},
	"expiry":  {"", "", "EX <seconds>", "PX <millis>", "px <millis>", "EXAT <date>", "PXAT <date>000", "KEEPTTL"},
	"if":      {"", "", "NX", "XX", "GET", "nx"},
	"when":    {"", "", "", "NX", "XX", "GT", "LT"},
	"command": {
		"SET <key> <value> <if> <expiry>", "SET <key> <value> NX PX <millis>", "SET <key> <value> <expiry> <if> <if> <expiry>",
		"SETNX <key> <value>", "SETEX <key> <seconds> <value>", "PSETEX <key> <millis> <value>", "GETSET <key> <value>",
		"GET <key>", "GETDEL <key>", "GETEX <key> <expiry>", "GETEX <key> PERSIST", "MGET <key> <key>",
		"MSET <key> <value> <key> <value>", "MSETNX <key> <value> <key> <value>", "APPEND <key> <value>", "STRLEN <key>",
		"INCR <key>", "DECR <key>", "INCRBY <key> <int>", "DECRBY <key> <int>",
		"DEL <key>", "DEL <key> <key>", "UNLINK <key>", "EXISTS <key> <key>", "TYPE <key>", "RENAME <key> <key>", "RENAMENX <key> <key>",
		"EXPIRE <key> <seconds> <when>", "PEXPIRE <key> <millis> <when> <when>", "EXPIREAT <key> <date> <when>",
		"PEXPIREAT <key> <date>000", "PERSIST <key>",
		"HSET <key> <member> <value>", "HSETNX <key> <member> <value>", "HMSET <key> <member> <value> <member> <value>",
		"HGET <key> <member>", "HMGET <key> <member> <member>", "HDEL <key> <member>", "HEXISTS <key> <member>", "HLEN <key>",
		"HINCRBY <key> <member> <int>",
		"SADD <key> <member> <member>", "SREM <key> <member>", "SISMEMBER <key> <member>", "SCARD <key>",
		"LPUSH <key> <member>", "RPUSH <key> <member> <member>", "LPOP <key>", "RPOP <key>", "LLEN <key>", "LINDEX <key> <int>",
		"LRANGE <key> <int> <int>", "LREM <key> <int> <member>", "LTRIM <key> <int> <int>", "RPOPLPUSH <key> <key>",
		"ZADD <key> <score> <member>", "ZADD <key> <when> <score> <member>", "ZADD <key> XX CH <score> <member>", "ZREM <key> <member>",
		"ZSCORE <key> <member>", "ZRANK <key> <member>", "ZCARD <key>", "ZCOUNT <key> <bound> <bound>", "ZINCRBY <key> 0.1 <member>",
		"ZRANGE <key> 0 -1 WITHSCORES", "ZRANGEBYSCORE <key> <bound> <bound>", "ZREMRANGEBYSCORE <key> <bound> <bound>", "ZPOPMIN <key>",
		"ZPOPMAX <key> 2", "ZADD <key> INCR 0.5 <member>", "ZREVRANGEBYSCORE <key> +inf -inf WITHSCORES", "ZMSCORE <key> <member> <member>",
		"GET", "SET <key>", "DEL", "EXPIRE <key>", "HSET <key> <member>", "INCR <key> <key>", "SELECT 0", "SELECT 16",
		"BITFIELD <key> <bits> <bits> <bits>", "BITFIELD <key> <bits>", "BITFIELD_RO <key> GET <type> <offset> <bits>",
		"SELECT <database>", "SELECT <database>", "SELECT <database>", "SELECT <database>", "SELECT <database>", "SELECT <database>",
		"FLUSHDB <flush>", "FLUSHALL <flush>", "DBSIZE", "KEYS b*", "WATCH <key>",
	},
	"stream":   {"{a}1", "{a}1", "{a}1", "{a}1", "{a}1", "{a}2"},
	"group":    {"g", "g", "g", "g", "h"},
	"consumer": {"c", "d"},
	"id":       {"0", "1", "1-1", "2-0", "2", "3", "4-0", "1-0", "9", "x"},
	"edge":     {"<id>", "(<id>", "-", "+"},
	"range":    {"- +", "- +", "<edge> <edge>"},
	"count":    {"", "", "COUNT 1", "count 2", "COUNT <int>"},
	"idle":     {"0", "0", "3600000"},
	"from":     {">", ">", ">", "0", "<id>", "$"},
	"trim":     {"MAXLEN <int>", "MAXLEN = 2", "MAXLEN ~ 1000", "MINID <id>", "MAXLEN 1 LIMIT 1"},
	"claim":    {"", "", "JUSTID", "FORCE", "IDLE 7200000", "IDLE 7200000", "RETRYCOUNT 5", "LASTID <id>"},
	"streaming": {
		"XADD <stream> <id> f <value>", "XADD <stream> 5-* f 1 g 2", "XADD <stream> <trim> 6-* f 1", "XADD <stream> NOMKSTREAM 7-* f <flush>",
		"XDEL <stream> <id> <id>", "XTRIM <stream> <trim>", "XLEN <stream>", "XRANGE <stream> <range> <count>",
		"XREVRANGE <stream> + <edge> <count>", "XREAD <count> STREAMS <stream> <from>", "XREAD STREAMS {a}1 {a}2 <id> <id>",
		"XREADGROUP GROUP <group> <consumer> <count> STREAMS <stream> <from>", "XREADGROUP GROUP g <consumer> <count> STREAMS {a}1 >",
		"XREADGROUP GROUP g <consumer> NOACK STREAMS {a}1 >", "XREADGROUP GROUP g <consumer> STREAMS {a}1 {a}2 <from> <from>",
		"XACK <stream> <group> <id> <id>", "XPENDING <stream> <group>", "XCLAIM <stream> <group> <consumer> <idle> <id> <id> <claim> <claim>",
		"XCLAIM {a}1 g <consumer> <idle> 1 2 3 <claim>", "XAUTOCLAIM <stream> <group> <consumer> <idle> <edge> <count>",
		"XAUTOCLAIM {a}1 g <consumer> <idle> 0 JUSTID", "XGROUP CREATE <stream> <group> <from> MKSTREAM", "XGROUP CREATE <stream> <group> <id>",
		"XGROUP SETID <stream> <group> <id>", "XGROUP DESTROY <stream> h", "XGROUP CREATECONSUMER <stream> <group> <consumer>",
		"XGROUP DELCONSUMER <stream> <group> <consumer>", "XINFO STREAM <stream>", "XINFO GROUPS <stream>", "<foreign>",
	},
	"foreign": {
		"DEL <stream>", "RENAME <stream> <stream>", "SET {a}2 x", "TYPE <stream>", "EXPIRE <stream> <seconds>", "LLEN <stream>", "WATCH <stream>",
	},
	// The replies to these hold times, which are rounded only outside transactions and scripts.
	"timed": {
		"XPENDING <stream> <group> <range> <int>", "XPENDING {a}1 g IDLE <idle> - + 9 <consumer>", "XINFO CONSUMERS <stream> <group>",
	},
	"database": generatedDatabases,
	"flush":    {"", "", "SYNC", "async", "x"},
	"type":     {"u8", "u16", "i5", "u1", "i64", "u63", "u16", "i8", "u64"},
	"offset":   {"0", "3", "#0", "#1", "#2", "9", "0", "#1", "-1"},
	"amount":   {"1", "1", "-1", "100", "-100", "65535", "4611686018427387904", "-4611686018427387904", "x"},
	"overflow": {"", "OVERFLOW SAT", "overflow fail", "OVERFLOW WRAP"},
	"bits":     {"", "GET <type> <offset>", "<overflow> SET <type> <offset> <amount>", "<overflow> INCRBY <type> <offset> <amount>"},
	"number": {
		"0", "3", "-7", "0.1", "2.5", "1e15", "1e14", "1767225600123456", "1767225600123", "2^53", "1/3", "1e21", "(<number> * <number>)",
	},
	"text":  {"'1e3'", "'0x10'", "' 7 '", "'010'", "''", "'1.'", "'x'", "'a/b\\n'", "'1_0'", "(<number> .. '')", "tostring(<number>)"},
	"json":  {`'null'`, `'{}'`, `'[]'`, `'{"a":null}'`, `'[1,null,"x"]'`, `'{"a":{"b":1.5}}'`, `'1767225600123456'`, `'{'`, `'"\\u00e9"'`},
	"table": {"{}", "{<number>, <text>}", "{a = <number>}", "{[2] = true}", "{[20] = 1}", "{1, nil, 3}", "{{}}", "cjson.decode(<json>)"},
	"expression": {
		"<number>", "<text>", "tonumber(<text>)", "tostring(tonumber(<text>))", "<text> + 1", "'t' .. <number> .. <text>",
		"tostring(<number> % 7)", "tostring(math.floor(<number>))", "table.concat({<number>, <text>}, ',')", "string.len(<number>)",
		"string.format('%d %s %.2f %g', <number>, <number>, <number>, <number>)", "string.format('%.0f|%5s', <number>, <text>)",
		"cjson.encode(<table>)", "cjson.encode(<number>)", "cjson.decode(<json>) == cjson.null", "type(cjson.decode(<json>))",
		"cjson.decode('{\"a\":null}').a == nil", "<table>", "cmsgpack.unpack(cmsgpack.pack(<text>))", "bit.band(<int>, 6)",
		"redis.call('ECHO', <number>)", "redis.sha1hex(<number>)", "redis.status_reply('A')", "redis.error_reply('B c')",
		"undefined", "type(select(2, pcall(redis.call, 'GET')))", "true", "false", "nil",
		"redis.REDIS_VERSION", "redis.REDIS_VERSION_NUM",
	},
}

var placeholder = regexp.MustCompile(`<[a-z]+>`)

func (g generator) expand(template string) string {
	return placeholder.ReplaceAllStringFunc(template, func(name string) string {
		if name == "<n>" {
			return strconv.Itoa(100_000 + g.IntN(800_000))
		}
		choices := grammar[strings.Trim(name, "<>")]
		return g.expand(choices[g.IntN(len(choices))])
	})
}

func (g generator) command() Command { return strings.Fields(g.expand("<command>")) }

func (g generator) script() Command {
	if g.IntN(2) == 0 {
		return Command{"EVAL", g.expand("return <expression>"), "0"}
	}
	body := "local r = {} "
	for i := range 1 + g.IntN(3) {
		body += fmt.Sprintf("r[%d] = redis.%s('%s') ", i+1, []string{"call", "pcall"}[g.IntN(2)], strings.Join(g.command(), "', '"))
	}
	return Command{"EVAL", body + "return r", "1", generatedKeys[0]}
}

func (g generator) transaction() []Command {
	commands := []Command{{"MULTI"}}
	for range 1 + g.IntN(3) {
		if g.IntN(6) == 0 {
			commands = append(commands, g.script())
		} else {
			commands = append(commands, g.command())
		}
	}
	return append(commands, Command{"EXEC"})
}

// sequence returns the commands of one case.
func (g generator) sequence() (commands []Command) {
	for range 12 {
		switch g.IntN(6) {
		case 0:
			commands = append(commands, g.transaction()...)
		case 1:
			commands = append(commands, g.script())
		default:
			commands = append(commands, g.command())
		}
	}
	return commands
}

// sequenceFor devotes every fourth seed to streams.
func (g generator) sequenceFor(seed uint64) []Command {
	if seed%4 != 0 {
		return g.sequence()
	}
	one := func(template string) Command { return strings.Fields(g.expand(template)) }
	commands := []Command{one("XGROUP CREATE {a}1 g 0 MKSTREAM"), one("XADD {a}1 1 f x"), one("XADD {a}1 2 f y"), one("XADD {a}1 3 f z")}
	for range 24 {
		switch g.IntN(10) {
		case 0:
			commands = append(commands, Command{"MULTI"}, one("<streaming>"), one("<streaming>"), Command{"EXEC"})
		case 1:
			commands = append(commands, Command{"EVAL", "return redis.pcall('" + strings.Join(one("<streaming>"), "', '") + "')", "1", "{a}1"})
		case 2:
			commands = append(commands, one("<timed>"))
		default:
			commands = append(commands, one("<streaming>"))
		}
	}
	return commands
}
