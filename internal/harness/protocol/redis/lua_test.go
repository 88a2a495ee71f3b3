package redis_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

const exactScripts = "exact-lua"

// script returns the command for [converse] that runs one.
func script(text string) string { return "EVAL " + strings.ReplaceAll(text, " ", "~") + " 0" }

// In Redis 7.0.15 and 8.8.0, the first two tables have the length 1.
func TestLengthOfATableWithHolesIsUntested(t *testing.T) {
	check := func(want, text string) {
		t.Run(text, func(t *testing.T) {
			_, log := converse(t, script(text), exactScripts)
			wiretest.RequireListed(t, want, log)
			require.True(t, want == "" || log.Omissions[0].Vital)
		})
	}
	for _, build := range []string{
		"local t={} t[1]=1 t[3]=1", "local t={1,2,3,4} t[2],t[4]=nil", "local t={unpack({1,nil,3},1,3)}", "local t={[7]=1}",
		"local t={} table.insert(t,3,1)", "local t={} rawset(t,3,1)", "local t={1,2,3} local n=#t t[2]=nil",
	} {
		check("holes", build+" return #t")
	}
	for _, use := range []string{
		"unpack(t)", "pcall(table.concat,t)", "table.getn(t)", "table.insert(t,1)", "table.remove(t)", "pcall(table.sort,t)",
	} {
		check("holes", "local t={1} t[3]=1 "+use)
		check("", "local t={1} t[3]=1 t[2]=1 "+use)
	}
	check("", "local t={1,nil,3} unpack(t,1,3) table.concat(t,'',1,1) return t")
	check("", "local t={1,2,3} t[#t]=nil t.x=1 return #t")
}

// The replies are those of Redis 7.0.15 and 8.8.0.
func TestScriptsThatNeedItAreExact(t *testing.T) {
	digest := regexp.MustCompile(`[0-9a-f]{40}`)
	for text, want := range map[string]string{
		"local t={1,2,3} t[3]=nil return {table.remove(t)}": "*1 :2",
		"local t={3,2,1} t[3]=nil table.sort(t) return t":   "*2 :2 :3",
		"return table.concat({1},',',2,1)..'x'":             "$1 x",
		"local function f()\nerror({err='A b'})\nend\nf()":  "-A b script: SHA, on @user_script:2.",
		"error('boom')":                   "-ERR user_script:1: boom script: SHA, on @user_script:1.",
		"assert(false)":                   "-ERR user_script:1: assertion failed! script: SHA, on @user_script:1.",
		"\nreturn redis.call('incr','s')": "-ERR value is not an integer or out of range script: SHA, on @user_script:2.",
		"return table.concat({1,2},',',1,3)": "-ERR user_script:1: invalid value (nil) at index 3 in table for 'concat' " +
			"script: SHA, on @user_script:1.",
	} {
		reply, log := converse(t, "SET s x|"+script(text), exactScripts)
		require.Equal(t, want, digest.ReplaceAllString(reply, "SHA"), text)
		wiretest.RequireListed(t, "", log)

		reply, log = converse(t, "SET s x|"+script(text))
		require.NotEqual(t, want, digest.ReplaceAllString(reply, "SHA"), "a saved run keeps its reply")
		require.NotEmpty(t, log.Omissions, text)
		require.Equal(t, exactScripts, log.LearnedOptions[0][0].Option)
	}
	_, log := converse(t, script("local t={2,1} table.sort(t) table.remove(t) table.concat(t,'',1,1) return redis.error_reply('A b')"))
	require.Empty(t, log.LearnedOptions)
	require.Empty(t, log.Omissions)
}

// The replies are those of Redis 8.8.0.
func TestStringFunctionsAreThoseOfLua51(t *testing.T) {
	for call, want := range map[string]string{
		"string.lower('ÉAZ[@')..('éaz{`'):upper()":        "*1 $12 Éaz[@éAZ{`",
		"string.find('THE (quick) fox','%f[%a]%a+',2)":    "*2 :6 :10",
		"string.find('abc','',2,true)":                    "*2 :2 :1",
		"string.find('a)','a)')":                          "*2 :1 :2",
		"string.match('a-z','[%a-z]+')":                   "*1 $3 a-z",
		"string.match('a(b(c)d)e','%b()')":                "*1 $7 (b(c)d)",
		"string.match('xabab','()(a.-)%2$')":              "*2 :2 $2 ab",
		"string.gmatch('a^a','^a')()":                     "*1 $2 ^a",
		"string.gsub('abc','b*','%-')":                    "*2 $6 -a--c- :4",
		"string.gsub('abc','%w','x',0)":                   "*2 $3 abc :0",
		"string.gsub('abc','%w',{a=1,b=false})":           "*2 $3 1bc :3",
		"bit.tobit(2.7),bit.lshift(2,2.5),math.mod(-3,2)": "*3 :3 :8 :-1",
		"tonumber(10,'2'),table.concat({1,2},0)":          "*2 :2 $3 102",
		"string.byte('abc')":                              "*1 :97",
		"string.format('%q%3s%.1s','\\0\\t','é','ab')":    "*1 $11 \"\\000 \" éa",
	} {
		reply, log := converse(t, script("return {"+call+"}"))
		require.Equal(t, want, reply, call)
		wiretest.RequireListed(t, "", log)
	}
}

func TestRunThatLearnsExactScriptsIsNotReported(t *testing.T) {
	for use, want := range map[string]testreport.Status{"t[3]=nil": testreport.Pass, "t[2]=nil": testreport.Inconclusive} {
		result, text := wiretest.Result(t, wiretest.Target(func(p *guesttest.Process) {
			if p.Redis("SET", "lock", 1, "NX", "PX", 1000) == "OK" {
				p.Redis("EVAL", "local t={1,2,3} "+use+" return redis.call('set',KEYS[1],table.remove(t) or 0)", 1, "data")
			}
		}))
		require.Equal(t, want, result.Status, text)
	}
}

func TestWordingOfAScriptsErrorIsListed(t *testing.T) {
	const caught = "local ok,e=pcall(function() return nil+1 end) "
	for text, control := range map[string]string{
		"return nil+1":                    "error('boom')",
		"cjson.decode('{')":               "return undefined",
		"error('boom',2)":                 "error('boom',0)",
		"return (":                        "return 1",
		"return redis.pcall('get')":       "return redis.pcall('get',{})",
		caught + "return e":               caught + "return ok",
		caught + "e:find('arithmetic')":   "local ok,e=pcall(function() error('boom') end) e:find('boom')",
		caught + "error(e)":               caught + "error('boom')",
		caught + "return {err=e}":         caught + "return {err='boom'}",
		caught + "redis.call('echo',e)":   caught + "redis.call('echo','boom')",
		"xpcall(cjson.decode,string.len)": "xpcall(cjson.decode,type)",
	} {
		t.Run(text, func(t *testing.T) {
			_, log := converse(t, script(text), exactScripts)
			wiretest.RequireListed(t, "wording", log)
			_, log = converse(t, script(control), exactScripts)
			wiretest.RequireListed(t, "", log)
		})
	}
}

func TestAddressesAreTheSameInEveryRun(t *testing.T) {
	reply, _ := converse(t, script("local t={} return tostring(t)..tostring(type)..tostring(t)"))
	require.Contains(t, reply, "table: 0x000000000001function: 0x000000000002table: 0x000000000001")
}

// Redis 8.8.0 refuses each. The count that follows the result of gsub becomes an argument.
func TestSurplusOrInvalidArgumentIsAnError(t *testing.T) {
	for _, function := range []string{"tonumber", "cjson.encode", "cjson.decode", "redis.sha1hex"} {
		reply, _ := converse(t, script("return "+function+"(('1x'):gsub('x',''))"))
		require.Regexp(t, "^-ERR", reply, function)
		reply, _ = converse(t, script("return "+function+"((('1x'):gsub('x','')))"))
		require.NotRegexp(t, "^-ERR", reply, function)
	}
	for _, call := range []string{"string.char(256)", "bit.band(1,nil)"} {
		reply, _ := converse(t, script("return "+call))
		require.Regexp(t, "^-ERR", reply, call)
	}
}
