package redis_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	model "locksim/models/redis"
	"locksim/trial"
)

func TestTimeAsAMemberIsListed(t *testing.T) {
	const want = "as a member"
	for _, c := range []struct{ want, first, second string }{
		{want, "other", "1767225607250"},
		{want, "other", "1767225607"},
		{want, "other", "2026-01-01T00:00:07.250Z"},
		{want, "u7:1767225607100", "u7:1767225607250"},
		{"", "1767225607100-9f3a", "1767225607250-07c1"},
		{"", "1767225607100000", "1767225607250000"},
		{"", "1767225607.1", "1767225607.25"},
		{"", "other", "1767229207250"}, // It names a slot in the future.
	} {
		for _, command := range [][]any{{"SADD", "k"}, {"ZADD", "k", 1767225607250}, {"EVAL", "redis.call('zadd','k',1,ARGV[1])", 0}} {
			wiretest.RequireListed(t, c.want, wiretest.Simulate(t, trial.Spec{System: model.SetNX{}}, "", func(p *guesttest.Process) {
				p.Sleep(7250 * time.Millisecond)
				p.Redis(append(command, c.first)...)
				p.Redis(append(command, c.second)...)
				p.Redis("ZINCRBY", "counts", 1, c.second)
				p.Redis("ZADD", "sums", "INCR", 1, c.second)
			}))
		}
	}
}

func TestAnotherThreadJoinsAKeyOnlyWithAMemberOfItsOwn(t *testing.T) {
	for _, c := range []struct {
		member             string
		otherThread, joins bool
	}{{"b", true, true}, {"a", true, false}, {"b", false, false}} {
		log := wiretest.Simulate(t, trial.Spec{System: model.SetNX{}}, "", func(p *guesttest.Process) {
			p.Redis("HINCRBY", "k", "a", 1)
			p.Background = c.otherThread
			p.Redis("HINCRBY", "k", c.member, 1)
		})
		require.Equal(t, c.joins, log.Requests[1].Effects[0].Claim.Joined, "%+v", c)
	}
}
