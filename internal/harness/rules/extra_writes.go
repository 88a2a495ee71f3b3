package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var extraWrites = Rule{
	Name:    "extra-writes",
	Level:   Error,
	Summary: "concurrent copies do work that only one should do",
	Doc: `Concurrent copies both change the data, and leave a result that no serial run has. A second copy changes
nothing if it starts after the first has finished.

For a poller that never ends, the inserts, increments and calls for the work that it finds at the start are counted.`,
	Causes:  []string{"a check before the lock that is not repeated under it", "a job marked as done after the work", "overselling"},
	Fix:     "claim the work in one atomic step before doing it, or check again under the lock." + ifTolerable,
	explain: naming(explainExtraWrite).or(naming(explainRedone)),
}

func explainExtraWrite(run *judge.Run, n judge.NotSerializable) *Violation {
	if len(n.Extra) < 2 || n.Conflict == nil || n.Conflict.Act.Operation.Exchange != nil || addsExternally(n) {
		return nil
	}
	return explainRace(run, n, fmt.Sprintf("%s and %s both do the work. One after the other, the second leaves it.",
		names(n.Comparison)(n.Conflict.Change.Operation), names(n.Comparison)(n.Conflict.Act.Operation)))
}

func explainRedone(_ *judge.Run, r judge.Redone) *Violation {
	return &Violation{Request: r.Request, Related: r.Look, Relation: "the look for work",
		Detail: fmt.Sprintf("%s and %s both find the work undone. One after the other they change %s %s, and together %s.",
			r.Rival, r.Request.Client, r.Place, times(r.Alone), times(r.Together))}
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}
