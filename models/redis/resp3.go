package redis

import (
	"slices"
	"strings"

	"locksim/internal/base/resp"
)

// scores says where the reply to a command has the scores of a sorted set, which are doubles in RESP 3.
type scores uint8

const (
	noScores scores = iota
	// onlyScore is the whole reply, and lastScore the last item of a list.
	onlyScore
	lastScore
	// pairedScores follow their members. RESP 3 makes a list of each pair.
	pairedScores
)

func scoresOf(c Command) scores {
	has := func(option string, words []string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.EqualFold(word, option) })
	}
	switch strings.ToUpper(c[0]) {
	case "ZSCORE", "ZINCRBY", "ZADD": // ZADD has a score to return only with INCR.
		return onlyScore
	case "BZPOPMIN", "BZPOPMAX":
		return lastScore
	case "ZPOPMIN", "ZPOPMAX":
		if len(c) > 2 {
			return pairedScores
		}
		return lastScore
	case "ZRANGE", "ZREVRANGE", "ZRANGEBYSCORE", "ZREVRANGEBYSCORE", "ZUNION", "ZINTER", "ZDIFF", "ZRANDMEMBER":
		if has("WITHSCORES", c[min(len(c), 3):]) {
			return pairedScores
		}
	}
	return noScores
}

// encode translates the nils and the scores in the reply to a command to RESP 3, if the client has asked for it.
func (s *session) encode(c Command, reply Reply) Reply {
	if !s.resp3 {
		return reply
	}
	if reply == null || reply == nullArray {
		return null3
	}
	double := func(score string) string { return "," + score + "\r\n" }
	kind := scoresOf(c)
	if kind == onlyScore && reply[0] == '$' {
		return Reply(double(strings.Fields(string(reply))[1]))
	}
	if kind < lastScore || reply[0] != '*' || reply == "*0\r\n" {
		return reply
	}
	texts, _, _ := resp.Next([]byte(reply))
	var items []string
	for i, text := range texts {
		switch {
		case kind == pairedScores && i%2 == 1:
			items[len(items)-1] = resp.Array(items[len(items)-1], double(text))
		case kind == lastScore && i == len(texts)-1:
			items = append(items, double(text))
		default:
			items = append(items, resp.Bulk(text))
		}
	}
	return Reply(resp.Array(items...))
}
