package experiment_test

import (
	"iter"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
)

func TestPoolPassesAWorkersPanicToItsCaller(t *testing.T) {
	defer func() { require.Regexp(t, `(?s)^broken\n.*pool_test.go`, recover()) }()
	experiment.Pool{}.Run(t.Context(), 4, func(jobs iter.Seq[int]) {
		for job := range jobs {
			if job == 2 {
				panic("broken")
			}
		}
	})
}
