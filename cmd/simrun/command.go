package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"locksim/internal/base/spelling"
	"locksim/internal/experiment"
)

// brief is what simrun alone says.
const brief = `simrun is a deterministic fault-injection simulator for distributed locks.

  Find what breaks a lock       simrun break redis --ttl 30s --renew 10s
  Test your own program         simrun test ./cmd/worker
  Run a failure scenario        simrun run gc-pause-redis
  Check a recorded history      simrun check night.jsonl
  Review the Redlock debate     simrun argue
  Explore in a browser          simrun serve

  simrun list WORD              find a run: ` + words + `
  --html FILE                   also write the result as an HTML page

Start with:  simrun run redlock-restart
`

// more is what simrun --help says besides.
const more = `
Settings and flags:  simrun run gc-pause --help,  simrun break redis --help
Shell completion:    source <(simrun completion bash)  (or zsh, fish)
Version:             simrun --version

Exit codes: 0 as expected, or no expectation; 1 unexpected result, bug or
violation; 2 bad usage or input; 3 inconclusive; 4 simulator failure;
130 interrupted.
`

// root is the command line for args. Each call makes a fresh one. It runs a scenario as its
// command run does.
func (a *app) root(args []string) *cobra.Command {
	s := a.named(args)
	c, run := a.run(s), a.run(s)
	c.Use = "simrun"
	scenario := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 && c.Flags().NFlag() == 0 {
			_, err := io.WriteString(a.out, brief)
			return wrote(err)
		}
		if s == nil && len(args) > 0 {
			if near := c.SuggestionsFor(args[0]); len(near) > 0 {
				return usage("no command %q: the nearest is simrun %s", args[0], spelling.Nearest(args[0], near))
			}
		}
		return scenario(c, args)
	}
	c.Version, c.PersistentPreRunE = versionText(), a.preflight
	c.SuggestionsMinimumDistance = 2
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetIn(a.in)
	c.SetOut(a.out)
	c.SetErr(a.err)
	c.SetFlagErrorFunc(flagError)
	c.SetHelpFunc(func(of *cobra.Command, _ []string) {
		switch {
		case of != c:
			help(a.out, of)
		case s != nil:
			help(a.out, run)
		default:
			io.WriteString(a.out, brief+more)
		}
	})
	c.CompletionOptions.HiddenDefaultCmd = true
	c.AddCommand(a.breaks(), a.test(), a.merge(), a.check(), run, a.list(), a.argue(), a.serve(), a.page(), a.report(), a.claims())
	return c
}

// format is how the output looks; the value of a flag.
type format string

const (
	text format = "text"
	json format = "json"
)

func (f *format) String() string { return string(*f) }
func (f *format) Type() string   { return "FORMAT" }

// Set accepts text and json.
func (f *format) Set(word string) error {
	if !slices.Contains([]format{text, json}, format(word)) {
		return errors.New("want text or json")
	}
	*f = format(word)
	return nil
}

// flagError says what is wrong with a flag, and what is allowed.
func flagError(c *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var invalid *pflag.InvalidValueError
	var missing *pflag.ValueRequiredError
	switch {
	case errors.As(err, &unknown):
		return usage("no flag %q: want one of %s", dashed(unknown.GetSpecifiedName()), flags(c))
	case errors.As(err, &invalid) && errors.Is(err, errZero):
		return usage("--%s %s: %v", invalid.GetFlag().Name, invalid.GetValue(), errZero)
	case errors.As(err, &invalid):
		return usage("--%s %s: want %s", invalid.GetFlag().Name, invalid.GetValue(), wanted(invalid.GetFlag()))
	case errors.As(err, &missing):
		return usage("--%s: want %s after it", missing.GetSpecifiedName(), wanted(missing.GetFlag()))
	}
	return usage("%v", err)
}

func dashed(flag string) string {
	if len(flag) == 1 {
		return "-" + flag
	}
	return "--" + flag
}

// flags lists the flags of c.
func flags(c *cobra.Command) string {
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, "--"+f.Name)
		}
	})
	return strings.Join(names, ", ")
}

// wanted is what a flag takes.
func wanted(f *pflag.Flag) string {
	switch f.Value.Type() {
	case "uint64":
		return "a whole number, 0 or more"
	case "int":
		return "a whole number, 1 or more"
	case "I/N":
		return experiment.ShardForm()
	case "FORMAT":
		return "text or json"
	case "bool":
		return "true or false"
	case "duration":
		return "a duration such as 10s"
	}
	name, about := pflag.UnquoteUsage(f)
	return fmt.Sprintf("%s (%s)", name, about)
}
