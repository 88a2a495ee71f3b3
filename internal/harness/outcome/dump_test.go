package outcome_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/harness/judge"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/models/redis"
)

// In a command, the first letter of a key is its type, and each question mark stands for a digit.
var commands = []string{
	"SET v? ?", "SETNX v? ?", "INCRBY v? ?", "APPEND v? ?", "GETSET v? ?", "MSET v? ? v? ?", "DEL v? h? l?", "DEL s? z?",
	"RENAME v1 v2", "RENAME h2 h3", "HSET h? ? ?", "HINCRBY h? ? ?", "HDEL h? ?", "RPUSH l? ? ?", "LPOP l?", "LREM l? 0 ?",
	"RPOPLPUSH l? l?", "LTRIM l? 1 -1", "SADD s? ? ?", "SREM s? ?", "SMOVE s? s? ?", "ZADD z? ? ?", "ZINCRBY z? ? ?", "ZPOPMIN z?",
}

const digits = 3

// dump asks the server for each record that the commands can have made.
func dump(p *guesttest.Process) (records []string) {
	add := func(key, member, value string) {
		if value != "nil" {
			records = append(records, key+" "+member+" "+value)
		}
	}
	for i := range digits {
		n := strconv.Itoa(i + 1)
		add("v"+n, "", p.Redis("GET", "v"+n))
		for item := p.Redis("LINDEX", "l"+n, 0); item != "nil"; item = p.Redis("LINDEX", "l"+n, 0) {
			add("l"+n, "", item)
			p.Redis("LMOVE", "l"+n, "dumped", "LEFT", "LEFT")
		}
		for j := range digits {
			member := strconv.Itoa(j + 1)
			add("h"+n, member, p.Redis("HGET", "h"+n, member))
			add("z"+n, member, p.Redis("ZSCORE", "z"+n, member))
			if p.Redis("SISMEMBER", "s"+n, member) == "1" {
				add("s"+n, member, member)
			}
		}
	}
	return records
}

func TestChangesAddUpToWhatRedisHolds(t *testing.T) {
	t.Parallel()
	script := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) (words []any) {
		command := rapid.SampledFrom(commands).Draw(t, "command")
		for strings.Contains(command, "?") {
			command = strings.Replace(command, "?", fmt.Sprint(rapid.IntRange(1, digits).Draw(t, "digit")), 1)
		}
		for word := range strings.FieldsSeq(command) {
			words = append(words, word)
		}
		return words
	}), 40, 40)
	runs := runner.NewRunner(t.Context())
	defer runs.Close()
	for seed := range 30 {
		var dumped, added []string
		sent := script.Example(seed)
		program := guesttest.Program(func(p *guesttest.Process) {
			for _, words := range sent {
				p.Redis(words...)
			}
			dumped = dump(p)
		})
		target := runner.Target{Program: process.Program{Path: "job", Runtime: program}, System: redis.SetNX{}, Baseline: &judge.Baseline{}}
		r := runs.Simulate(&target, runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute}, runner.MaxEvents)
		require.NoError(t, r.Err)
		r.Requests = r.Requests[:len(sent)]
		spec := outcome.Spec{Scope: outcome.Scope{Judges: target.Program.Judges}}
		for _, c := range spec.Trace(r.Log).Net() {
			added = append(added, c.Key+" "+c.Member+" "+*c.New)
		}
		require.NotEmpty(t, dumped)
		require.ElementsMatch(t, dumped, added, "%v", sent)
	}
}
