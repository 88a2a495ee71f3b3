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
period. But the program releases it, so a copy that starts a little later repeats the same effect.

Or two copies that follow the wall clock make more writes that add up than one copy does, if one clock
is a second behind. Copies that also do so with equal clocks are accepted. With --once it is an error, with any clocks.`,
	Causes:  []string{"a release at the end of a scheduled job"},
	Fix:     "leave the key to expire once the job is done, and release it only if the job fails. --once makes the repeat an error.",
	explain: naming(explainRerun).or(naming(explainOverwork)),
}

func explainRerun(_ *judge.Run, r judge.Rerun) *Violation {
	return &Violation{Request: r.Released.EndedBy, Related: r.Effect, Relation: "the repeat",
		Detail: fmt.Sprintf("%s stands for a period of %s. %s releases it after the job, and %s does the job again.",
			r.Released.Key, Duration(r.Period), r.Released.Client(), r.Effect.Client)}
}

func explainOverwork(run *judge.Run, o judge.Overwork) *Violation {
	v := &Violation{Request: o.Request, Keys: []string{o.Key},
		Detail: fmt.Sprintf("One copy makes this write %s in %s. Two make it %s if one clock is a little behind.",
			times(o.Alone), Duration(run.Tally.To-run.Tally.From), times(o.Skewed)),
		Fix: "keep the lock for longer than clocks can differ, or record the tick under the lock."}
	if !o.Declared {
		v.Fix += " --once makes this an error."
	}
	return v
}
