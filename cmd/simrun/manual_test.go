package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/mattn/go-shellwords"
	"github.com/stretchr/testify/require"
)

var (
	shellBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```")
	// invocation captures the arguments of simrun at the start of a line or after an operator, up to a comment.
	invocation = regexp.MustCompile(`(?m)(?:^|[|&;] )(?:\$ )?(?:\w+=\S+ )*(?:npx |go run \./cmd/)?simrun (.*?)(?: +# .*)?$`)
)

// TestCommandsInTheGuidesParse checks every command line of the README and the guides, without running it.
func TestCommandsInTheGuidesParse(t *testing.T) {
	pages, err := filepath.Glob("../../docs/guide/*.md")
	require.NoError(t, err)
	checked := 0
	for _, page := range append(pages, "../../README.md") {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		for _, block := range shellBlock.FindAllStringSubmatch(string(text), -1) {
			if language := block[1]; language != "" && language != "sh" {
				continue
			}
			for _, line := range invocation.FindAllStringSubmatch(strings.ReplaceAll(block[2], "\\\n", " "), -1) {
				requireParses(t, page, line[1])
				checked++
			}
		}
	}
	require.Greater(t, checked, len(pages), "the patterns miss most commands")
}

func requireParses(t *testing.T, page, arguments string) {
	t.Helper()
	where := page + ": simrun " + arguments
	args, err := shellwords.Parse(arguments)
	require.NoError(t, err, where)
	a := &app{in: strings.NewReader(""), out: io.Discard, err: io.Discard}
	command, rest, err := a.root(args).Find(args)
	require.NoError(t, err, where)
	command.InitDefaultHelpFlag()
	command.InitDefaultVersionFlag()
	require.NoError(t, command.ParseFlags(rest), where)
	operands := command.Flags().Args()
	require.NoError(t, command.ValidateArgs(operands), where)
	if !command.HasParent() && len(operands) > 0 {
		require.NotNil(t, a.named(args), "%s: neither a command nor a scenario", where)
	}
}
