package recipe

import (
	"fmt"
	"strconv"
	"time"

	"locksim/internal/testing/guesttest"
)

// Daily is a job that runs once a day, and leaves its key to expire on purpose.
func Daily(p proc) {
	p.Log("lock: acquire job")
	if p.Redis("SET", fmt.Sprint("job:", int(p.Wall().Hours()/24)), 1, "NX", "EX", 86400) != "OK" {
		p.Log("lock: acquired job done already")
		return
	}
	p.Log("lock: acquired job")
	Write(p)
}

// Stamped returns a job whose lock has its expiry in its value. A contender that
// finds the time passed calls removeStale with that value.
func Stamped(removeStale func(p proc, value string)) guesttest.Program {
	return func(p proc) {
		mine := ""
		Job{
			Acquire: func(p proc) bool {
				old := p.Redis("GET", Key)
				if expiry, err := strconv.Atoi(old); err == nil && time.Duration(expiry) < p.Wall() {
					removeStale(p, old)
				}
				mine = fmt.Sprint(int(p.Wall() + 10*time.Second))
				return p.Redis("SETNX", Key, mine) == "1"
			},
			Release: func(p proc) { DeleteIf(p, mine) },
		}.Run(p)
	}
}

// DeleteIf deletes the lock's key if it has a value, in one atomic step.
func DeleteIf(p proc, value string) { p.Redis("EVAL", DeleteIfOwner, 1, Key, value) }

// Redlock returns a job that needs so many votes of the servers r1 to r3.
func Redlock(quorum int) Job {
	servers := []string{"r1", "r2", "r3"}
	release := func(p proc) {
		for _, server := range servers {
			p.RedisAt(server, "EVAL", DeleteIfOwner, 1, Key, p.Name())
		}
	}
	return Job{Release: release, Acquire: func(p proc) bool {
		votes := 0
		for _, server := range servers {
			if p.RedisAt(server, "SET", Key, p.Name(), "NX", "PX", 10000) == "OK" {
				votes++
			}
		}
		if votes < quorum {
			release(p)
		}
		return votes >= quorum
	}}
}
