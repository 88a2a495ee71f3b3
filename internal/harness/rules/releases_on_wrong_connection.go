package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var releasesOnWrongConnection = Rule{
	Name:    "releases-on-wrong-connection",
	Level:   Error,
	Summary: "the release uses another connection than the acquire",
	Doc: `A client unlocks a lock that belongs to a connection, such as an advisory lock, while
another of its connections holds it.`,
	Causes: []string{"lock and unlock through a pool"},
	Fix:    "take one connection out of the pool and keep it from acquire to release, or use a lock that ends with the transaction.",
	risks:  judge.Progress,
	lint:   lintReleasesOnWrongConnection,
}

func lintReleasesOnWrongConnection(run *judge.Run) (found []Violation) {
	for _, r := range run.Requests {
		if r.Misdirected == nil {
			continue
		}
		v := Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
			"%s releases %s on a connection that has not acquired it. "+
				"Such a release fails, and a lock lasts until its own connection closes.", r.Client, r.Misdirected.Key)}
		if !r.Misdirected.LiveAt(r.Executed) {
			v.Detail += " Here a fault has closed that, and a pool has replaced it. If the pool never has a second connection, " +
				"pass --allow releases-on-wrong-connection."
		}
		found = append(found, v)
	}
	return found
}
