package httpfile

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFieldsAreThePlainValuesOfARequest(t *testing.T) {
	const head = "POST /seats/7/{{$uuid}}?row=A1 HTTP/1.1\r\nHost: x\r\nX-User: ann\r\nX-Api-Key: k1\r\nContent-Length: 9\r\n\r\n"
	inHead := []Field{{"/", "seats", ""}, {"/seats/", "7", ""}, {"row", "A1", ""}, {"X-User", "ann", ""}}
	for body, want := range map[string][]Field{
		`{"id": 12, "to": ["b"], "note": "a b", "on": true, "key": "{{$uuid}}", "sum": 1.50}`: {
			{"id", "12", ""}, {"to", "b", ""}, {"sum", "1.50", ""},
		},
		"mail=a%40x.org&note=a+b": {{"mail", "a%40x.org", ""}},
		"\xff\x00\"":              nil,
	} {
		require.Equal(t, append(inHead[:4:4], want...), Template{Wire: head + body}.Fields())
	}
	require.True(t, Template{Wire: head}.HasCredentials())
	require.False(t, Template{Wire: "GET /auth HTTP/1.1\r\nHost: x\r\n\r\n"}.HasCredentials())
}

func TestFieldCountsUpForEachCaller(t *testing.T) {
	for value, want := range map[string]string{
		"9": "10", "u01": "u02", "ann": "ann2", "ann@x1.org": "ann2@x1.org", "a%20b%40x": "a%20b2%40x", "9.50": "10.50",
		"2026-01-05": "2026-01-06", "1234567890123456789012": "1234567890123456789013",
	} {
		require.Equal(t, value, Field{Value: value}.For(1))
		require.Equal(t, want, Field{Value: value}.For(2))
	}
}

func TestVaryChangesOneFieldAndTheLength(t *testing.T) {
	r, err := ParseWire(Field{"a", "9", ""}.Vary("POST /9 HTTP/1.1\r\nHost: x\r\nContent-Length: 13\r\n\r\n"+`{"a":9,"b":9}`, 2))
	require.NoError(t, err)
	body, err := io.ReadAll(r.Body)
	require.NoError(t, err)
	require.Equal(t, `/9 {"a":10,"b":9}`, r.RequestURI+" "+string(body))
}
