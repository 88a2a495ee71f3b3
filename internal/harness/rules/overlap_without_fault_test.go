package rules_test

import (
	"time"

	"locksim/internal/testing/recipe"
)

var overlapWithoutFaultCases = cases{
	bugs: map[string]example{
		"short TTL": program{job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 900) == "OK" // BUG short TTL
		}}},
		"GET then SET": program{job: recipe.Job{Acquire: func(p proc) bool {
			return p.Redis("GET", recipe.Key) == "nil" &&
				p.Redis("SET", recipe.Key, p.Name(), "PX", 10000) == "OK" // BUG GET then SET
		}}},
		"seconds for milliseconds": program{job: recipe.Job{Work: postAtOnce, Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 30) == "OK" // BUG seconds for milliseconds
		}}},
		"late grant": program{job: recipe.Job{Work: postSoon, Acquire: func(p proc) bool {
			for p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 30) != "OK" { // BUG late grant
				p.Sleep(time.Millisecond)
			}
			return true
		}}},
		"one permit too many": blaming{`"EVAL", script`, program{
			job: recipe.Job{Acquire: recipe.Enter(3), Release: recipe.Leave, Fields: "permits=2"},
		}},
		"undeclared semaphore":         blaming{`"EVAL", script`, program{job: semaphore("")}},
		"inner release frees the lock": blaming{`DeleteIfOwner`, program{job: reentrant(recipe.Unlock)}},
	},
	twins: map[string]example{
		"two permits": program{job: semaphore("permits=2")},
		"room for jitter": program{job: recipe.Job{Work: postAtOnce, Acquire: func(p proc) bool {
			return p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 300) == "OK"
		}}},
		"readers":                      program{job: semaphore("mode=read")},
		"inner release keeps the lock": program{job: reentrant(recipe.Nothing)},
	},
}

func postAtOnce(p proc) { p.Post("doc") }

// postSoon lets a rival that learns of its grant late wake up between the acquire and the write.
func postSoon(p proc) {
	p.Sleep(15 * time.Millisecond)
	p.Post("doc")
}

func idle(p proc) { p.Sleep(time.Second) }

// semaphore returns a job whose lock admits two holders.
func semaphore(fields string) recipe.Job {
	return recipe.Job{Acquire: recipe.Enter(2), Work: idle, Release: recipe.Leave, Fields: fields}
}

// reentrant returns a job that acquires its lock a second time.
func reentrant(innerRelease func(proc)) recipe.Job {
	return recipe.Job{Work: func(p proc) {
		recipe.Job{Acquire: recipe.Renew, Release: innerRelease}.Run(p)
		idle(p)
	}}
}
