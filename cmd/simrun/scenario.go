package main

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"locksim/internal/base/spelling"
	"locksim/internal/base/textfile"
	"locksim/scenarios"
)

// options are the flags of a run.
type options struct {
	scenario string
	seed     uint64
	runs     int
	counted  bool // runs was given
	set      []string
	schedule string
	trace    string
	pictures
	format format
}

// run is the command that runs a scenario. Each parameter of s has a flag of its own; s is nil
// where none was named.
func (a *app) run(s *scenarios.Scenario) *cobra.Command {
	o := options{format: text}
	c := &cobra.Command{
		Use:     "run NAME",
		Short:   "Run a built-in scenario or a scenario file",
		Long:    "Run a built-in scenario or a scenario file; - is standard input.",
		Example: "  simrun run gc-pause\n  simrun run gc-pause --help\n  simrun run gc-pause --pause 9.5s\n  simrun run gc-pause --runs 1000 --format json\n  simrun run mine.txt",
		Args:    cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if o.scenario == "" && len(args) > 0 {
				o.scenario, args = args[0], args[1:]
			}
			if len(args) > 0 {
				return usage("%s: want one scenario, and --set before each KEY=VALUE", args[0])
			}
			if o.scenario == "matrix" && s == nil {
				return a.matrix(c)
			}
			o.counted = c.Flags().Changed("runs")
			return a.batch(c.Context(), &o)
		},
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			var names []string
			for _, s := range scenarios.All() {
				names = append(names, cobra.CompletionWithDesc(s.Name, s.Claim))
			}
			return names, cobra.ShellCompDirectiveDefault // a file of one's own will do too
		},
	}
	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.scenario, "scenario", "", "the `NAME` of the scenario")
	f.Lookup("scenario").Hidden = true // simrun --scenario NAME is the older form
	f.Var(&assignment{to: &o.set}, "set", "set a parameter; may be repeated")
	f.Uint64Var(&o.seed, "seed", 0, "begin with seed `N`")
	f.IntVar(&o.runs, "runs", 1, "do `N` runs with consecutive seeds; statistical scenarios set their own default")
	f.StringVar(&o.schedule, "schedule", "", "replace the fault schedule with `FILE` (- for stdin); see simrun list --faults")
	f.StringVar(&o.trace, "trace", "", "write all events of the first run to `FILE` as JSON Lines")
	o.pictures.flags(f)
	f.Var(&o.format, "format", "text or json")
	if s != nil {
		c.Long = s.Name + ": " + s.Claim
		c.Example = "  simrun run " + s.File()
		if len(s.Params) > 0 {
			c.Example += " --" + s.Params[0].Name + " " + s.Value(&s.Params[0])
		}
		parameters(c, s, &o.set)
	}
	return c
}

// parameters gives each parameter of s a flag of its own, unless c has one of that name.
func parameters(c *cobra.Command, s *scenarios.Scenario, to *[]string) {
	var keys []string
	for i := range s.Params {
		p := &s.Params[i]
		keys = append(keys, cobra.CompletionWithDesc(p.Name+"=", p.About))
		if c.Flags().Lookup(p.Name) != nil {
			continue
		}
		c.Flags().Var(&assignment{to, p, s.Value(p)}, p.Name, p.About)
		if len(p.Words) > 1 {
			complete(c, p.Name, p.Words, cobra.ShellCompDirectiveNoFileComp)
		}
	}
	complete(c, "set", keys, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace)
}

// complete tells the shell what can stand behind a flag of c.
func complete(c *cobra.Command, flag string, words []string, d cobra.ShellCompDirective) {
	if err := c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, d)); err != nil {
		panic(err) // the flag has just been made
	}
}

// assignment is the value of a flag that sets a parameter.
type assignment struct {
	to    *[]string        // "key=value", in the order in which they are given
	of    *scenarios.Param // nil: the flag is --set, and names it
	usual string
}

func (s *assignment) String() string { return s.usual }

// Type is what stands behind the flag in the help.
func (s *assignment) Type() string {
	switch {
	case s.of == nil:
		return "KEY=VALUE"
	case len(s.of.Words) > 1:
		return kind(s.of.Words, s.usual)
	}
	return kind(nil, s.usual)
}

// Set leaves it to the scenario to say what is allowed.
func (s *assignment) Set(text string) error {
	if s.of != nil {
		text = s.of.Name + "=" + text
	}
	*s.to = append(*s.to, text)
	return nil
}

// named is the scenario that a command line names; nil for none. It runs before the flags are
// parsed, and must not open their values, which may be pipes.
func (a *app) named(args []string) *scenarios.Scenario {
	if len(args) > 0 && slices.Contains([]string{"argue", "break", "check", "claims", "list", "merge", "page", "report", "serve", "test"}, args[0]) {
		return nil // whose files are others, and may be large
	}
	completing := len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd)
	for i, word := range args {
		if i > 0 && takesValue(args[i-1]) || completing && word == "-" {
			continue
		}
		if s, err := a.find(strings.TrimPrefix(word, "--scenario=")); err == nil {
			return s
		}
	}
	for _, word := range args { // After a misspelled --scenario, the error still lists the parameters.
		if s := scenarios.Find(word); s != nil {
			return s
		}
	}
	return nil
}

// takesValue reports whether word is a flag of run whose value follows it and is not the scenario.
func takesValue(word string) bool {
	return strings.HasPrefix(word, "--") && !strings.Contains(word, "=") && !slices.Contains([]string{"--", "--scenario", "--help", "--version"}, word)
}

// scenarioText is the outcome of reading a scenario file.
type scenarioText struct {
	text string
	err  error
}

// readScenario returns the text of a file, or of the standard input for "-". It reads each only
// once, because it may be a pipe.
func (a *app) readScenario(path string) (string, error) {
	read, ok := a.scenarioTexts[path]
	if !ok {
		if path == "-" {
			read.text, read.err = textfile.ReadAll(a.in)
		} else {
			read.text, read.err = textfile.ReadFile(path)
		}
		if a.scenarioTexts == nil {
			a.scenarioTexts = map[string]scenarioText{}
		}
		a.scenarioTexts[path] = read
	}
	return read.text, read.err
}

// find makes the scenario called name, or the first of the file with that path; else it
// names the nearest one.
func (a *app) find(name string) (*scenarios.Scenario, error) {
	if name == "" {
		return nil, usage("want a name, such as simrun run gc-pause; simrun list shows all")
	}
	if _, err := os.Stat(name); err == nil || name == "-" || strings.ContainsAny(name, `/\.`) {
		text, err := a.readScenario(name)
		if err != nil {
			return nil, usage("%v", err)
		}
		own, err := scenarios.Read(name, text, a.program)
		if err != nil {
			return nil, usage("%v", err)
		}
		return own[0], nil
	}
	if s := scenarios.Find(name); s != nil {
		return s, nil
	}
	var all []string
	for _, s := range scenarios.All() {
		all = append(all, s.Name)
	}
	return nil, usage("no scenario %q: the nearest is %s; simrun list shows all", name, spelling.Nearest(name, all))
}
