package process

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyARealReleaseEndsAnUnmarkedHold(t *testing.T) {
	t.Parallel()
	const work = "|PING|PING|PING|PING|PING|PING|SET n 1|"
	for script, overlaps := range map[string]bool{
		"PEXPIRE doc 0" + work + "DEL doc":                   true,
		"EXPIRE doc -1" + work + "GET doc":                   true,
		"DEL doc" + work + "SET doc mine PX 9000|DEL doc":    true,
		"PEXPIRE doc 0" + work + "PING":                      false,
		"PEXPIRE doc 0" + work + "PEXPIRE doc 0":             false,
		"DEL doc" + work + "DEL doc":                         false,
		"DEL doc" + work + "PEXPIRE doc 9000":                false,
		"DEL doc" + work + "SET doc mine NX PX 9000|DEL doc": false,
	} {
		run := evidenceOf(t, scripted(strings.Split("SET doc mine NX PX 9000|"+script, "|")...), 2, true)
		require.Equal(t, overlaps, len(run.Overlaps()) > 0, script)
	}
}
