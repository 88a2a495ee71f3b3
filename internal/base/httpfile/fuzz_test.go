package httpfile_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/testing/fuzzseed"
)

func FuzzAcceptedRequestCanBeSent(f *testing.F) {
	fuzzseed.Add(f, strings.Replace(sample, "< ./body.json", "{{$randomInt 1 5}}", 1),
		"POST /a\n\n> {% const a = response.body; client.global.set('t', a.b[0]) %}\n###\nGRAPHQL /{{%t}}\n\n{a}\n\n{}",
		"curl ^\"localhost^\" ^\n -d ^\"^\\^\"^\"",
		"curl -u a:b -F 'a=b;type=c' $'localhost/\\x41' -H \"A: {{$timestamp 1 d}}\"")
	f.Fuzz(func(t *testing.T, text string) {
		all, _ := read(write(t, text)) // Any text may be refused.
		for _, sent := range all {
			_, err := httpfile.ParseWire(sent)
			require.NoError(t, err)
		}
	})
}
