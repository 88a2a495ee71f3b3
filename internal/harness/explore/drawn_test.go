package explore_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/models/redis"
)

// drawnJob is an ordinary job under a Redis lock, made of interchangeable parts.
type drawnJob struct {
	ttl, timeout time.Duration
	// waits is how often a refused acquire is repeated, and retries the same for a failed request of the work.
	waits, retries int
	// steps is the work.
	steps []string
	// once means that the POST has to happen once, and careless that the job goes on after a failed step.
	once, careless    bool
	unmarked, replica bool
	persistence       redis.Persistence
	// servers is 1, or 3 for Redlock.
	servers int
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func drawJob(random *rand.Rand) drawnJob {
	j := drawnJob{
		ttl:         time.Second * oneOf[time.Duration](random, 5, 10, 30, 120),
		timeout:     time.Second * oneOf[time.Duration](random, 1, 3, 20, 3600),
		waits:       oneOf(random, 0, 0, 5),
		retries:     oneOf(random, 0, 0, 2),
		unmarked:    oneOf(random, false, true, true),
		persistence: oneOf(random, redis.None, redis.EverySec, redis.Always),
		servers:     oneOf(random, 1, 1, 1, 3),
		careless:    oneOf(random, false, false, false, true),
		replica:     oneOf(random, false, false, true),
	}
	works := [][]string{{"read", "write"}, {"read", "guarded"}, {"read", "swap"}, {"post"}, {"new?", "post", "mark"}, {"new?", "mark", "post"},
		{"mark", "read", "write"}, {"read", "write", "post"}, {"read", "guarded", "read", "write"}, {"read", "create or write"},
		{"token", "fenced read", "fenced"}, {"read", "long", "write"}, {"post", "long", "post"}, {"read", "in time?", "write"}}
	leads := [][]string{nil, nil, nil, {"work"}, {"work"}, {"held?"}, {"work", "held?"}, {"work", "renew"}, {"renew", "work"}}
	for _, step := range oneOf(random, works...) {
		j.steps = slices.Concat(j.steps, oneOf(random, leads...), []string{step})
	}
	j.once = slices.Contains(j.steps, "new?") && oneOf(random, false, true)
	return j
}

func (j drawnJob) target() runner.Target {
	release := func(p proc) { j.byMajority(p, "1", "EVAL", recipe.DeleteIfOwner, 1, recipe.Key, p.Name()) }
	target := targetOf(recipe.Job{Retries: j.waits, Unmarked: j.unmarked, Work: j.work, Acquire: func(p proc) bool {
		p.Timeout = j.timeout
		granted := j.byMajority(p, "OK", "SET", recipe.Key, p.Name(), "NX", "PX", j.ttl.Milliseconds())
		if !granted && j.servers > 1 {
			release(p)
		}
		return granted
	}, Release: release}.Run)
	switch {
	case j.servers > 1:
		target.System = redis.Redlock{Nodes: j.servers, Persistence: j.persistence}
	case j.replica:
		target.System = redis.SetNX{Persistence: j.persistence, Replicas: 1}
	default:
		target.System = redis.SetNX{Persistence: j.persistence}
	}
	if j.once {
		target.Once = []string{"http://doc"}
	}
	return target
}

// byMajority reports whether most servers give a reply to a command.
func (j drawnJob) byMajority(p proc, reply string, command ...any) bool {
	votes := 0
	for i := range j.servers {
		if p.RedisAt(fmt.Sprint("r", i+1), command...) == reply {
			votes++
		}
	}
	return 2*votes > j.servers
}

func (j drawnJob) work(p proc) {
	const setIf = `if (redis.call("get", KEYS[1]) or "nil") == ARGV[1] then return redis.call("set", KEYS[2], ARGV[2]) end`
	const fence = `if tonumber(redis.call("get", KEYS[1]) or 0) > tonumber(ARGV[1]) then return redis.error_reply("stale") end
		redis.call("set", KEYS[1], ARGV[1]) `
	renew := func() bool {
		return j.byMajority(p, "1", "EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), j.ttl.Milliseconds())
	}
	send := func(command ...any) string {
		reply := p.Redis(command...)
		for try := 0; try < j.retries && reply == guesttest.Failed; try++ {
			p.Sleep(j.ttl / 20)
			reply = p.Redis(command...)
		}
		return reply
	}
	value, token, began, held, ok := "", "", p.Wall(), true, true
	for i := 0; held && (ok || j.careless) && i < len(j.steps); i++ {
		switch j.steps[i] {
		case "work":
			p.Sleep(j.ttl / 6)
		case "long":
			for round := 0; held && round < 5; round++ {
				p.Sleep(j.ttl / 4)
				held = renew()
			}
		case "held?":
			held = j.byMajority(p, p.Name(), "GET", recipe.Key)
		case "renew":
			held = renew()
		case "in time?":
			held = p.Wall()-began < j.ttl*3/4
		case "token":
			token = send("INCR", "token")
			ok = token != guesttest.Failed
		case "fenced read":
			value = send("EVAL", fence+`return redis.call("get", KEYS[2])`, 2, "fence", "total", token)
			ok = value != guesttest.Failed
		case "fenced":
			ok = send("EVAL", fence+`return redis.call("set", KEYS[2], ARGV[2])`, 2, "fence", "total", token, value+"1") == "OK"
		case "read":
			value = send("GET", "total")
			ok = value != guesttest.Failed
		case "write":
			ok = send("SET", "total", value+"1") == "OK"
		case "guarded":
			ok = send("EVAL", setIf, 2, recipe.Key, "total", p.Name(), value+"1") == "OK"
		case "swap":
			ok = send("EVAL", setIf, 2, "total", "total", value, value+"1") == "OK"
		case "create or write":
			if value == "nil" {
				ok = send("EVAL", setIf, 2, "total", "total", value, 1) == "OK"
			} else {
				ok = send("SET", "total", value+"1") == "OK"
			}
		case "new?":
			if send("GET", "done") != "nil" {
				return
			}
		case "mark":
			ok = send("SET", "done", 1) == "OK"
		case "post":
			ok = p.Post("doc") != guesttest.Failed
		}
	}
}
