package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var rerunsPeriodicJob = Rule{
	Name:    "reruns-periodic-job",
	Level:   Warning,
	Summary: "a later instance repeats a once-per-period job",
	Doc: `The lock's key changes every minute, hour or day, and its TTL covers at least half of that
period. But the program releases it, so a copy that starts a little later repeats the same effect.`,
	Causes:  []string{"a release at the end of a scheduled job"},
	Fix:     "leave the key to expire once the job is done, and release it only if the job fails. --once makes the repeat an error.",
	explain: naming(explainRerun),
}

func explainRerun(_ *judge.Run, r judge.Rerun) *Violation {
	return &Violation{Request: r.Released.EndedBy, Related: r.Effect, Relation: "the repeat",
		Detail: fmt.Sprintf("%s stands for a period of %s. %s releases it after the job, and %s does the job again.",
			r.Released.Key, Duration(r.Period), r.Released.Client(), r.Effect.Client)}
}
