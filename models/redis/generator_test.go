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
