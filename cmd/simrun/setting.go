package main

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"locksim/models/option"
)

// offer makes a flag of an option.
func offer(f *pflag.FlagSet, of any, o option.Flag) {
	f.Var(&setting{of, o}, o.Name, o.Help)
	if o.Usual == "false" {
		f.Lookup(o.Name).NoOptDefVal = "true"
	}
}

// errZero is about an option for which 0 stands for its default.
var errZero = errors.New("want more than 0")

// setting is an option as the value of a flag.
type setting struct {
	of any // the options, as a pointer
	option.Flag
}

func (s *setting) String() string {
	if s.Value != "" {
		return s.Value
	}
	return s.Usual
}

// Type is what stands behind the flag in the help.
func (s *setting) Type() string {
	what := kind(s.Words, s.Usual)
	if what != "value" {
		return what
	}
	// An option without a default shows its type by what it accepts.
	for _, example := range [][2]string{{"1s", "duration"}, {"1", "N"}} {
		accepts := func(text string) bool {
			return option.Set(reflect.New(reflect.TypeOf(s.of).Elem()).Interface(), s.Name, text) == nil
		}
		if accepts(example[0]) && !accepts("word") {
			return example[1]
		}
	}
	return what
}

// kind is what can stand behind a flag: one of the words, or something like what it usually is.
func kind(words []string, usual string) string {
	if len(words) > 0 {
		return strings.Join(words, "|")
	}
	if _, err := time.ParseDuration(usual); err == nil && usual != "0" {
		return "duration"
	}
	return "value"
}

// Set changes the option. The error says what is allowed.
func (s *setting) Set(text string) error {
	s.Value = text
	if err := option.Set(s.of, s.Name, text); err != nil {
		return fmt.Errorf("want %s", kind(s.Words, s.Usual))
	}
	if d, err := time.ParseDuration(text); s.Zero && err == nil && d == 0 {
		return errZero
	}
	return nil
}
