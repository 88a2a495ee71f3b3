package explore

import (
	"time"

	"locksim/faults"
	"locksim/internal/harness/judge"
)

// subject is a target, with the options that the discovery has chosen for its program, and what that has learned.
// Only a [discovery] changes one. Everything else gets a copy of its result.
type subject struct {
	Target
	profile
}

// profile is what the discovery has learned from watching the program run alone.
type profile struct {
	baseline judge.Baseline
	// headway is that of every [Case].
	headway time.Duration
	// solo is a run of c1 alone, late enough for others to arrive before it.
	solo *run
	// contenders holds the same for c2 and c3, started at time 0. Their timing
	// differs if the program draws random delays.
	contenders [2]*run
	// contended is the solo run with rivals that find the lock taken.
	contended *run
	// series is a run in which c2 works after c1 has finished, or nil.
	series *run
	// lease is the baseline's lease, or defaultLease.
	lease time.Duration
	// tail is how long a run goes on after its fault and its last arrival.
	tail time.Duration
	// tick is when the timer of a program that follows the wall clock, such as a
	// cron job, fires in the solo run. It is 0 for any other program.
	tick time.Duration
	// headStart is how much sooner than alone a rival reaches the lock if c1 has run before it.
	headStart time.Duration
	// rivals is the number of clients that contend with a holder.
	rivals int
	// lockServers are the machines that have granted the lock.
	lockServers []string
	// consensus means that lockServers is a whole consensus group, its first leader first.
	consensus bool
	// backgrounds holds the signatures of the writes that do not wait for the lock.
	backgrounds map[string]bool
	// sessionLock means that each of the program's locks ends with its connection.
	sessionLock bool
	// abilities says for each machine which faults it can have.
	abilities map[string]faults.Can
}
