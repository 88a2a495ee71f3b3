package httpfile_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
)

func FuzzAcceptedRequestCanBeSent(f *testing.F) {
	f.Add(strings.Replace(sample, "< ./body.json", "{{$randomInt 1 5}}", 1))
	f.Add("POST /a\n\n> {% const a = response.body; client.global.set('t', a.b[0]) %}\n###\nGRAPHQL /{{%t}}\n\n{a}\n\n{}")
	f.Add("curl ^\"localhost^\" ^\n -d ^\"^\\^\"^\"")
	f.Add("curl -u a:b -F 'a=b;type=c' $'localhost/\\x41' -H \"A: {{$timestamp 1 d}}\"")
	f.Fuzz(func(t *testing.T, text string) {
		if strings.ContainsAny(text, "<@") && strings.Contains(text, "/dev") {
			t.Skip("it could wait for a device")
		}
		all, _ := read(write(t, text)) // Any text may be refused.
		for _, sent := range all {
			_, err := httpfile.ParseWire(sent)
			require.NoError(t, err)
		}
	})
}
