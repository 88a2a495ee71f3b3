package read_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"locksim/internal/logs/read"
)

// Every line was written at 10:00:00.250 UTC, or at 10:00:00 where no time has a fraction.
func TestALinesOwnTimeWins(t *testing.T) {
	const marker, collector = " lock: acquired inv", `{"time":"2026-03-05T10:00:07.900Z","log":"`
	for want, lines := range map[string][]string{
		"10:00:00.250": {
			"Mar  5 10:00:07 w1 app[3]: 2026-03-05T10:00:00.250Z" + marker,
			"2026-03-05T10:00:07.9Z stdout F 2026-03-05 11:00:00,250 INFO" + marker,
			"2026-03-05T10:00:00.25Z stdout F 2026/03/05 15:30:00" + marker,
			"2026-03-05T10:00:00.25Z job due at 09:58:00" + marker,
			collector + "2026-03-05T10:00:00.250Z" + marker + `"}`,
			collector + "[02:00:00.250]" + marker + `"}`,
			`{"timestamp":1772704807900,"message":"10:00:00.250` + marker + `"}`,
			"2026-03-05 11:00:00.250+01" + marker,
			"2026-03-05 11:00:00.250 CET" + marker,
			"1772704800.25" + marker,
		},
		"10:00:00.000": {
			"Thu Mar 05 2026 11:00:00 GMT+0100 (Central European Standard Time)" + marker,
			"Mar 05, 2026 10:00:00 AM Worker run\nINFO:" + marker,
		},
	} {
		for _, line := range lines {
			if l, err := readText(read.Options{}, line+"\n"); assert.NoError(t, err, line) {
				assert.Equal(t, "Mar 5 "+want, l.Start.Add(time.Duration(l.Operations[0].To)).Format("Jan 2 15:04:05.000"), line)
			}
		}
	}
}
