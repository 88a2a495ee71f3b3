package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"locksim/internal/base/escape"
	"locksim/internal/base/testfile"
)

// outputFlags do not change what a test finds.
var outputFlags = []string{
	"html", "svg", "porcupine", "junit", "sarif", "verbose", "format", "show", "save", "shard", "out", "allow", "require",
}

// extentFlags are no part of a replay. On a slower machine, the same time may not reach a finding, so a replay names its case.
var extentFlags = []string{"for", "cases"}

// givenFlags returns the flags that have been set, in that order.
func (t *programTest) givenFlags() (given []testfile.Flag) {
	t.command.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, repeated := f.Value.(pflag.SliceValue); repeated {
			values = slices.Clone(list.GetSlice())
		}
		given = append(given, testfile.Flag{Name: f.Name, Values: values})
	})
	return given
}

// flagWords returns the given flags that decide what the test finds, without some.
func (t *programTest) flagWords(without ...string) (words []string) {
	for _, f := range t.givenFlags() {
		implied := t.command.Flags().Lookup(f.Name).NoOptDefVal
		for _, value := range f.Values {
			switch {
			case slices.Contains(without, f.Name), slices.Contains(outputFlags, f.Name) && !(f.Name == "allow" && t.search.FailFast):
			case implied == "":
				words = append(words, "--"+f.Name, value)
			case implied == value:
				words = append(words, "--"+f.Name)
			default:
				words = append(words, "--"+f.Name+"="+value)
			}
		}
	}
	return words
}

// arguments returns the words after "simrun test" that repeat the test without locksim.yaml, with extra flags.
func (t *programTest) arguments(extra ...string) []string {
	var words []string
	afterDash := t.command.Flags().Args()
	if !t.isCommand() {
		words, afterDash = []string{escape.Operand(t.path())}, afterDash[1:]
	}
	words = slices.Concat(words, t.flagWords(slices.Concat(extentFlags, projectFlagNames)...), extra)
	if len(afterDash) > 0 {
		words = append(append(words, "--"), afterDash...)
	}
	return words
}

// missingValue returns a sentence about a flag that has taken the next flag for its value, or "".
func missingValue(flags *pflag.FlagSet) (hint string) {
	flags.Visit(func(f *pflag.Flag) {
		if name, isFlag := strings.CutPrefix(strings.Trim(f.Value.String(), "[]"), "--"); isFlag && flags.Lookup(name) != nil {
			hint = fmt.Sprintf(" (--%s needs a value, and has taken --%s for it)", f.Name, name)
		}
	})
	return hint
}
