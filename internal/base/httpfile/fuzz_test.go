package httpfile_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/testing/fuzzseed"
)

func FuzzCollectionKeepsItsDependenciesInOrder(f *testing.F) {
	fuzzseed.Add(f, shopCollection, shopRecording, partlyBroken,
		scripted("const {a} = pm.response.json(); function f(x) { return x?.b || a[0] }\nif (a) pm.globals.set('v', `${f(a)}`)"))
	f.Fuzz(func(t *testing.T, text string) {
		r := httpfile.Reader{Collecting: true}
		if r.Read(write(t, text)) != nil { // Any text may be refused.
			return
		}
		require.True(t, len(r.Requests()) > 0 || httpfile.IsEnvironment(text))
		for position, text := range r.Requests() {
			sent, err := (&httpfile.Session{Caller: 1}).Prepare(httpfile.ParseTemplate(text), noon)
			if missing, ok := errors.AsType[*httpfile.MissingError](err); ok {
				require.Less(t, missing.Position, position)
			} else if err == nil {
				_, err = httpfile.ParseWire(sent)
				require.NoError(t, err)
			}
		}
	})
}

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
