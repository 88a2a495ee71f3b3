package redis

import (
	"strconv"
	"strings"
)

// A program may compare a number with 0, with 1 or with a limit.
var (
	otherNumbers = []string{"0", "1", "1000000000"}
	notSet       = []string{"nil"}
)

// crowd stands for a set with more members than a semaphore has permits.
const crowd = "a crowd"

// refusalsOf returns the [evidence.Question.Refusals] of a command. Those of a script or an ordered listing could be anything.
func refusalsOf(args []string) []string {
	name := strings.ToUpper(args[0])
	if name == "INCRBY" && strings.HasPrefix(args[len(args)-1], "-") {
		name = "DECRBY"
	}
	switch name {
	case "SET", "SETEX", "PSETEX", "HMSET":
		return notSet
	case "INCR", "INCRBY", "HINCRBY", "HSET", "HSETNX", "SADD", "ZADD", "LPUSH", "RPUSH", "HLEN", "SCARD", "ZCARD", "ZCOUNT", "LLEN",
		"EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "ZREMRANGEBYSCORE", "INCRBYFLOAT", "HINCRBYFLOAT", "GET",
		"ZRANK", "ZREVRANK", "ZINTERSTORE":
		return otherNumbers
	case "DECR", "DECRBY":
		return []string{"-1"}
	case "SMEMBERS":
		return []string{crowd}
	}
	return nil
}

// answering returns a command that has only a reply, if that is a number, nil or a crowd, and otherwise args.
func answering(reply string, args []string) []string {
	if reply == crowd {
		return []string{"EVAL", "local all = {} for i = 1, 10000 do all[i] = tostring(i) end return all", "0"}
	}
	if _, err := strconv.Atoi(reply); err != nil && reply != "nil" {
		return args
	}
	return []string{"EVAL", "return " + reply, "0"}
}
