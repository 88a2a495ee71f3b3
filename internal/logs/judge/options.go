package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// Options are what the user knows and the log does not say. logbook.CheckOptions documents the fields.
type Options struct {
	Term                             time.Duration
	NeverExpires                     bool
	Clocks                           time.Duration
	FailedRelease, Again, Unreleased string
	Allow                            []string
}

// Validate reports the first invalid option, by the name of its flag.
func (o *Options) Validate() error {
	switch {
	case o.Clocks < 0:
		return fmt.Errorf("--clocks %s: want 0s or more", o.Clocks)
	case o.Term < 0:
		return fmt.Errorf("--term %s: want more than 0s", o.Term)
	case o.Term > 0 && o.NeverExpires:
		return fmt.Errorf("--term %s: a lock that never expires has no TTL", o.Term)
	}
	for _, kind := range o.Allow {
		if kinds := anomaly.Kinds(); !slices.Contains(kinds, kind) {
			return fmt.Errorf("--allow %s: want one of %s", kind, strings.Join(kinds, ", "))
		}
	}
	return cmp.Or(
		checkAnswer("failed-release", o.FailedRelease, "held", "unknown"),
		checkAnswer("again", o.Again, "counts", "once"),
		checkAnswer("unreleased", o.Unreleased, "held", "expired"),
	)
}

func checkAnswer(flag, answer, either, or string) error {
	if answer != "" && answer != either && answer != or {
		return fmt.Errorf("--%s %s: want %s or %s", flag, answer, either, or)
	}
	return nil
}

// answer returns the Value of the case that the user chose, or "" if the question is open.
func (o *Options) answer(q *Question) string {
	return map[string]string{"failed-release": o.FailedRelease, "again": o.Again}[q.Flag]
}

// lacksTTL reports whether neither the log nor the user says when some grant expires.
func (o *Options) lacksTTL(l *oplog.Log) bool { return o.Term == 0 && !o.NeverExpires && l.Termless() }
