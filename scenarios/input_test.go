package scenarios_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
	"locksim/scenarios"
)

const bareSpec = "system: {redis: {ttl: 10s}}\nclients:\n  c1: acquire; release\n  c2: acquire; release\nschedule: |\n  at 1s  kill c1\n"

// canonicalSpec reads a scenario file and returns its spec as a saved file.
func canonicalSpec(text string) (string, error) {
	own, err := scenarios.Read("mine.txt", text, nil)
	if err != nil {
		return "", err
	}
	spec, err := own[0].Spec(0)
	if err != nil {
		return "", err
	}
	return scenarios.Write(spec)
}

func TestEveryFormGivesTheSameSpec(t *testing.T) {
	want, err := canonicalSpec("-- spec --\n" + bareSpec)
	require.NoError(t, err)
	for name, text := range map[string]string{
		"saved":           want,
		"bare":            bareSpec,
		"document start":  "# It costs $5.\n---\n" + bareSpec,
		"padded marker":   "--  spec -- \n" + bareSpec,
		"CR":              strings.ReplaceAll(bareSpec, "\n", "\r"),
		"no-break spaces": strings.ReplaceAll(bareSpec, " ", "\u00a0"),
		"UTF-16":          "\xff\xfe" + strings.Join(strings.Split(bareSpec, ""), "\x00") + "\x00",
		"former name":     strings.ReplaceAll(bareSpec, "redis", "set-nx"),
		"alias":           strings.NewReplacer("c1: ", "c1: &job ", "c2: acquire; release", "c2: *job").Replace(bareSpec),
	} {
		got, err := canonicalSpec(text)
		assert.NoError(t, err, name)
		assert.Equal(t, want, got, name)
	}
}

func TestSpecLimits(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{bareSpec + "seed: " + strings.Repeat("[", 1000), "limit of 32 levels"},
		{bareSpec + "seed:\n" + strings.Repeat("- ", 1000), "limit of 32 levels"},
		{bareSpec + strings.Repeat("#", 1<<20), "limit of 1 MiB"},
		{bareSpec + "---\nseed: 1", "second YAML document"},
		{bareSpec + "latency: {default: [" + strings.Repeat("0s..1s, ", 11) + "]}", "limit of 10s"},
		{bareSpec + "seed: &a [" + strings.Repeat("x", 10_000) + "]\nbound: [" + strings.Repeat("*a, ", 200) + "]", "aliases expand"},
		{strings.ReplaceAll(bareSpec, "10s", "2000000h"), "at most 10000h"},
		{"clients: {a1..a999: try, b1..b999: try, c1..c999: try, d1..d999: try, e1..e999: try, f1..f999: try}", "limit of 5000 clients"},
		{"# locksim scenario, format version 2\n" + bareSpec, "needs an upgrade"},
	} {
		_, err := canonicalSpec(c.text)
		assert.ErrorContains(t, err, c.want)
	}
}

func TestLatencyRangesAtTheLimit(t *testing.T) {
	thorough.Only(t)
	own, err := scenarios.Read("mine.txt", bareSpec+"latency: {default: ["+strings.Repeat("0s..1s, ", 10)+"]}", nil)
	require.NoError(t, err)
	_, err = own[0].Spec(0)
	require.NoError(t, err)
}

func TestValuesCannotChangeTheSpec(t *testing.T) {
	for _, value := range []string{"14s\nhorizon: 3s", "10s, deadline: true", "10s}} #", "1s; release", "1s jitter 1s", "&a 1s"} {
		assert.ErrorContains(t, scenarios.Find("gc-pause-redis").Set("ttl", value), "want a single value", value)
	}
}
