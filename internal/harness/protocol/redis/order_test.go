package redis_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/wiretest"
)

const oldestFirst = "hash-insertion-order"

// testdata/cases has the real order, also in scripts and transactions.
func TestSortedHashAgreesWithItself(t *testing.T) {
	for command, want := range map[string]string{
		"HKEYS h": "*2 $1 a $1 b", "HVALS h": "*2 $1 5 $1 0", "EVAL return~redis.call('hvals','h') 0": "*2 $1 5 $1 0",
	} {
		reply, log := converse(t, "HSET h b 0 a 5|"+command)
		require.Equal(t, want, reply, command)
		require.Equal(t, oldestFirst, log.LearnedOptions[0][0].Option)
	}
	_, log := converse(t, "HSET h b 0 a 5|HGET h a")
	require.Empty(t, log.LearnedOptions)
}

func TestOrderThatIsNotSimulatedIsListed(t *testing.T) {
	fill := func(fields string) string {
		return script("local t={} for i=1,2*" + fields + " do t[i]=i end redis.call('hset','h',unpack(t)) redis.call('hkeys','h')")
	}
	longest := strings.Repeat("x", 64)
	for _, c := range []struct{ want, commands, control, option string }{
		{"of a Redis hash", "HSET h b 1 a 1|HVALS h", "HSET h a 1 b 1|HVALS h", ""},
		{"large", "HSET h b 1 a 1 c x" + longest + "|HDEL h c|HKEYS h", "HSET h b 1 a " + longest + "|HKEYS h", oldestFirst},
		{"large", "HSET h a x" + longest + "|HSET h b 1|HKEYS h", "HSET h a x" + longest + "|DEL h|HSET h b 1 a 1|HKEYS h", oldestFirst},
		{"large", fill("513"), fill("512"), oldestFirst},
		{"a set", "SADD s a b|" + script("return redis.call('smembers','s')[1]"), "SADD s a|" + script("redis.call('smembers','s')"), ""},
		{"a set", "SADD s a b|MULTI|SUNION s|EXEC", "SADD s a b|MULTI|SCARD s|EXEC", ""},
		{"keys", "MSET a 1 b 1|" + script("redis.call('keys','*')"), "MSET a 1 b 1|" + script("redis.call('keys','a')"), ""},
		{"channels", "HELLO 3|SUBSCRIBE a b|PUBSUB CHANNELS", "HELLO 3|SUBSCRIBE a|PUBSUB CHANNELS", ""},
		{"SCAN", script("redis.call('scan',0)"), script("redis.call('dbsize')"), ""},
		// Redis 7.0.15 and 8.8.0 visit 1007 1009 1008 1010, and 7.0.15 these constructors as 1 2 4 3 and 1 0.
		{"table", script("local t={} for i=1007,1010 do t[i]=1 end pairs(t)"), script("local t={} for i=1,9 do t[i]=1 end pairs(t)"), ""},
		{"table", script("pairs({[1]=1,[2]=1,[3]=1,[4]=1})"), script("pairs({1,1,1,1})"), ""},
		// Redis 8.8.0 ends the first of these with 11 10 12 9, and visits the second as 2 3 1 4 5.
		{"table", script("local t={} for _,i in ipairs({3,1,6,10,4,7,12,11,5,9,8,2}) do t[i]=1 end pairs(t)"),
			script("local t={} for i=1,12 do t[#t+1]=1 end pairs(t)"), ""},
		{"table", script("local t={a=1,b=1,c=1,d=1,e=1} t.a,t.b,t.c,t.d,t.e=nil for i=1,5 do t[i]=1 end next(t)"),
			script("local t={1,2,3} t.a=nil t[3]=nil t[1]=7 next(t)"), ""},
		{"table", script("local t={} rawset(t,2,1) rawset(t,1,1) pairs(t)"), script("local t={} rawset(t,1,1) rawset(t,2,1) pairs(t)"), ""},
		{"table", script("next({[0]=1,1})"), script("next({[7]=1})"), ""},
		{"table", script("for _ in next,{a=1,b=1} do end"), script("for _ in next,{1,2} do end"), ""},
		{"table", script("cjson.encode({{a=1,b=1}})"), script("cjson.encode({{a=1},{[1]=1,[2]=1}})"), ""},
		{"table", script("cmsgpack.pack({{[7]=1,[9]=1}})"), script("cmsgpack.pack({{7,9}})"), ""},
	} {
		t.Run(c.want, func(t *testing.T) {
			_, log := converse(t, c.commands, c.option)
			wiretest.RequireListed(t, c.want, log)
			require.False(t, log.Omissions[0].Vital, "most programs only go through all of a listing")
			_, log = converse(t, c.control, c.option)
			wiretest.RequireListed(t, "", log)
		})
	}
}
