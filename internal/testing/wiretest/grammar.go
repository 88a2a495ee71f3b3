package wiretest

import (
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// grammar holds the alternatives for each name. In its file, a rule is "NAME: A | B", and goes on in indented lines.
// An alternative may be empty, and is repeated to make it likelier. In it, <NAME> stands for an alternative of that
// rule, <NAME*3> for three lines of them, and <n> for a number with six digits.
type grammar map[string][]string

var placeholder = regexp.MustCompile(`<([a-z]+)(?:\*(\d+))?>`)

func readGrammar(t *testing.T, file string) grammar {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	g, name := grammar{}, ""
	for line := range strings.Lines(string(text)) {
		if line[0] == '#' || line[0] == '\n' {
			continue
		}
		if line[0] != '\t' {
			name, line, _ = strings.Cut(line, ":")
			require.NotContains(t, g, name)
		}
		for alternative := range strings.SplitSeq(line, "|") {
			g[name] = append(g[name], strings.TrimSpace(alternative))
		}
	}
	for _, use := range placeholder.FindAllStringSubmatch(string(text), -1) {
		require.True(t, use[1] == "n" || g[use[1]] != nil, "%s has no rule for %s", file, use[0])
	}
	return g
}

// sequence returns the lines that the rule of that name has for a seed.
func (g grammar) sequence(seed uint64) (requests []string) {
	for line := range strings.Lines(g.expand(rand.New(rand.NewPCG(seed, 0)), "<sequence>")) {
		if words := strings.Fields(line); len(words) > 0 {
			requests = append(requests, strings.Join(words, " "))
		}
	}
	return requests
}

func (g grammar) expand(random *rand.Rand, template string) string {
	return placeholder.ReplaceAllStringFunc(template, func(use string) (text string) {
		name, count, _ := strings.Cut(strings.Trim(use, "<>"), "*")
		if name == "n" {
			return strconv.Itoa(100_000 + random.IntN(800_000))
		}
		draw := func() string { return g.expand(random, g[name][random.IntN(len(g[name]))]) }
		lines, err := strconv.Atoi(count)
		if err != nil { // It has no count.
			return draw()
		}
		for range lines {
			text += "\n" + draw() + "\n"
		}
		return text
	})
}
