package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var extraWrites = Rule{
	Name:    "extra-writes",
	Level:   Error,
	Summary: "concurrent copies do work that only one should do",
	Doc: `Without any fault, concurrent copies write a value more often than in any serial run, and
leave a result that no serial run has. A second copy leaves that value alone if it starts after
the first has finished.

Values that expire are not compared, and neither are programs that never finish.`,
	Causes:  []string{"a check before the lock that is not repeated under it", "a job marked as done after the work", "overselling"},
	Fix:     "claim the work in one atomic step before doing it, or check again under the lock." + ifTolerable,
	explain: naming(explainExtraWrite),
}

func explainExtraWrite(_ *judge.Run, x judge.ExtraWrite) *Violation {
	return &Violation{Request: x.Request, Keys: []string{x.Key}, Detail: fmt.Sprintf(
		"%s is written %d times and ends as %.40q. Copies that run one after the other write it at most %s.",
		x.Key, x.Writes, x.Value, times(x.Expected))}
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}
