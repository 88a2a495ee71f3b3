package main

import (
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"locksim/internal/base/limits"
	"locksim/internal/base/outfile"
)

// inputFlags are the flags that name a file to read.
var inputFlags = []string{"scenario", "schedule", "env-file", "request", "race", "setup", "rival", "postgres", "mysql"}

// folderCommands write files without a flag that names them.
var folderCommands = []string{"page", "report"}

// outputKinds holds the format of each flag that names a file to write.
var outputKinds = map[string]outfile.Kind{
	"html": outfile.HTML, "porcupine": outfile.HTML, "svg": outfile.SVG, "junit": outfile.JUnit,
	"sarif": outfile.SARIF, "save": outfile.Scenario, "trace": outfile.Trace,
}

// preflight runs before every command. It refuses a duration beyond the limit, and an output that
// cannot be written or would destroy an input, another output or an unrelated file.
func (a *app) preflight(c *cobra.Command, args []string) error {
	var given []*pflag.Flag
	c.Flags().Visit(func(f *pflag.Flag) { given = append(given, f) })
	inputs := inputFiles(c, args, given)
	writtenBy := map[string]string{}
	for _, f := range given {
		value := f.Value.String()
		if d, err := time.ParseDuration(value); err == nil && limits.CheckDuration(d) != nil {
			return usage("--%s %s: %v", f.Name, value, limits.CheckDuration(d))
		}
		kind, isOutput := outputKinds[f.Name]
		if _, isParameter := f.Value.(*assignment); !isOutput || isParameter || value == "" || value == os.DevNull {
			continue
		}
		if err := kind.Guard(value, inputs...); err != nil {
			return usage("--%s: %v", f.Name, err)
		}
		// A shard writes none of these files, and their folder may be the one that it creates.
		if err := outfile.Check(value); err != nil && !c.Flags().Changed("out") {
			return usage("--%s: %v", f.Name, err)
		}
		target := outfile.Target(value)
		if other, taken := writtenBy[target]; taken {
			return usage("--%s and --%s name the same file, %s", other, f.Name, value)
		}
		writtenBy[target] = f.Name
	}
	if len(writtenBy) > 0 || c.Flags().Changed("out") || slices.Contains(folderCommands, c.Name()) {
		a.outliveOutput()
	}
	return nil
}

// inputFiles returns the existing files that a command may read, including its standard input.
func inputFiles(c *cobra.Command, args []string, given []*pflag.Flag) []fs.FileInfo {
	names := slices.Clone(args)
	for _, f := range given {
		if !slices.Contains(inputFlags, f.Name) {
			continue
		}
		if list, repeated := f.Value.(pflag.SliceValue); repeated {
			names = append(names, list.GetSlice()...)
		} else {
			names = append(names, f.Value.String())
		}
	}
	var files []fs.FileInfo
	for _, name := range names {
		if info, err := os.Stat(name); err == nil {
			files = append(files, info)
		}
	}
	if stdin, ok := c.InOrStdin().(*os.File); ok {
		if info, err := stdin.Stat(); err == nil {
			files = append(files, info)
		}
	}
	return files
}
