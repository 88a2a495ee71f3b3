package read

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRotatedFilesAreOneProcess(t *testing.T) {
	for files, want := range map[string]string{
		"a.log a.log.1 a.log.2.gz b.log":                  "a a a b",
		"a.log a-2026-01-31T02-13-01.000.log":             "a a",
		"x/0.log x/0.log.20260131-021301 y/0.log":         "x/0.log x/0.log y/0.log",
		"a-2026-01-30.log a-2026-01-31.log b.1.log b.log": "a a b b",
		"worker.log.1 worker.log.2":                       "worker.log.1 worker.log.2",
		"worker.log worker-1.log worker-202601.log":       "worker worker-1 worker-202601",
	} {
		var sources []Source
		for name := range strings.FieldsSeq(files) {
			sources = append(sources, Source{Name: name})
		}
		assert.Equal(t, strings.Fields(want), sourceLabels(sources), files)
	}
}
