package secret_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/base/secret"
)

const request = "POST /orders/7?api_key=k3y-in-query&page=1234567 HTTP/1.1\r\n" +
	"Authorization: Bearer 9f8e7d6c5b4a39281706f5e4\r\nProxy-Authorization: Basic YTpodW50ZXIyMg==\r\n" +
	"Cookie: seen=1; theme=dark; app=s%3AQwErTy0123456789abcd.c2ln\r\n\r\n" +
	`{"user": "alice", "password": "test", "newPassword": "a<b & \"c\"!", "pin": 1}`

func TestSecretsAreHiddenInEverySpelling(t *testing.T) {
	s := secret.Set{Respell: strings.ToUpper}
	s.Scan(request)
	for text, want := range map[string]string{
		"GET session:9f8e7d6c5b4a39281706f5e4 -> 1":   "GET session:* -> 1",
		"SET a 9f8e7d… NX":                            "SET a *… NX",
		"WHERE t = '9f8e7d6c...":                      "WHERE t = '*...",
		`answers "9f8e7d6c5b4a39"`:                    `answers "*"`,
		"...39281706f5e4":                             "...*",
		"GET sess:QwErTy0123456789abcd":               "GET sess:*",
		"K3Y-IN-QUERY":                                "*",
		"k3y-in-query hunter22":                       "* *",
		"a%3Cb%20%26%20%22c%22! a%3Cb+%26+%22c%22%21": "* *",
		`a&lt;b &amp; &quot;c&quot;! a<b & "c"!`:      "* *",
		`password = 'test', {"password":"test"}`:      `password = '*', {"password":"*"}`,
	} {
		assert.Equal(t, want, regexp.MustCompile(`\[hidden-\d+\]`).ReplaceAllString(s.Text(text), "*"))
	}
	const ordinary = "simrun test: 1 bug in test/dark.js, alice, page=1234567, token: 1, 9f8e70, hunter221"
	require.Equal(t, ordinary, s.Text(ordinary))
}

func TestHideReachesEveryFieldAndLeavesTheOriginal(t *testing.T) {
	type embedded struct{ Text string }
	type node struct {
		embedded
		Next  *node
		Cells map[string][]any
		count int
	}
	build := func(text string) *node {
		return &node{embedded{text}, &node{embedded: embedded{text}}, map[string][]any{text: {text, [1]string{text}, nil}}, 1}
	}
	var s secret.Set
	s.Add("hunter22")
	original := build("hunter22")
	require.Equal(t, build("[hidden-1]"), secret.Hide(&s, original))
	require.Equal(t, build("hunter22"), original)
}
