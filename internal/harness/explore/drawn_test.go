package explore_test

import (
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
	// steps is the work. The job gives up at the first that fails.
	steps                      []string
	unmarked, durable, replica bool
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func drawJob(random *rand.Rand) drawnJob {
	j := drawnJob{
		ttl:      time.Second * oneOf[time.Duration](random, 5, 10, 30, 120),
		timeout:  time.Second * oneOf[time.Duration](random, 1, 3, 20, 3600),
		waits:    oneOf(random, 0, 0, 5),
		retries:  oneOf(random, 0, 0, 2),
		unmarked: oneOf(random, false, true, true),
		durable:  oneOf(random, false, true),
		replica:  oneOf(random, false, false, true),
	}
	works := [][]string{{"read", "write"}, {"read", "guarded"}, {"read", "swap"}, {"post"}, {"new?", "post", "mark"}, {"new?", "mark", "post"},
		{"mark", "read", "write"}, {"read", "write", "post"}, {"read", "guarded", "read", "write"}, {"read", "create or write"}}
	for _, step := range oneOf(random, works...) {
		lead := oneOf(random, [][]string{nil, nil, nil, {"work"}, {"work"}, {"held?"}, {"work", "held?"}, {"work", "renew"}, {"renew", "work"}}...)
		j.steps = slices.Concat(j.steps, lead, []string{step})
	}
	return j
}

func (j drawnJob) target() runner.Target {
	target := targetOf(recipe.Job{Retries: j.waits, Unmarked: j.unmarked, Work: j.work, Acquire: func(p proc) bool {
		p.Timeout = j.timeout
		return p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", j.ttl.Milliseconds()) == "OK"
	}}.Run)
	system := redis.SetNX{}
	if j.durable {
		system.Persistence = redis.Always
	}
	if j.replica {
		system.Replicas = 1
	}
	target.System = system
	return target
}

func (j drawnJob) work(p proc) {
	const setIf = `if (redis.call("get", KEYS[1]) or "nil") == ARGV[1] then return redis.call("set", KEYS[2], ARGV[2]) end`
	send := func(command ...any) string {
		reply := p.Redis(command...)
		for try := 0; try < j.retries && reply == guesttest.Failed; try++ {
			p.Sleep(j.ttl / 20)
			reply = p.Redis(command...)
		}
		return reply
	}
	value, ok := "", true
	for i := 0; ok && i < len(j.steps); i++ {
		switch j.steps[i] {
		case "work":
			p.Sleep(j.ttl / 6)
		case "held?":
			ok = send("GET", recipe.Key) == p.Name()
		case "renew":
			ok = send("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), j.ttl.Milliseconds()) == "1"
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
			ok = send("GET", "done") == "nil"
		case "mark":
			ok = send("SET", "done", 1) == "OK"
		case "post":
			ok = p.Post("doc") != guesttest.Failed
		}
	}
}
