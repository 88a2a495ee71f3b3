// Package envfile reads dotenv files as Docker Compose does, and says where other readers would differ.
package envfile

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/sirupsen/logrus"

	"locksim/internal/base/limits"
)

// Environment collects the variables of several files.
type Environment struct {
	// given holds the variables that take the place of Compose's shell environment.
	given  map[string]string
	values map[string]string
}

// New returns an environment in which some NAME=value pairs take precedence over every file.
func New(given []string) *Environment {
	logrus.SetOutput(io.Discard) // Compose's parser logs each unset variable, without its line. The notes cover that.
	e := &Environment{given: map[string]string{}, values: map[string]string{}}
	for _, pair := range given {
		name, value, _ := strings.Cut(pair, "=")
		e.given[name] = value
	}
	return e
}

// Lookup returns the value of a variable.
func (e *Environment) Lookup(name string) (value string, found bool) {
	value, found = e.given[name]
	if !found {
		value, found = e.values[name]
	}
	return value, found
}

// Pairs returns the variables of the files as NAME=value, sorted by name.
func (e *Environment) Pairs() (pairs []string) {
	for _, name := range slices.Sorted(maps.Keys(e.values)) {
		pairs = append(pairs, name+"="+e.values[name])
	}
	return pairs
}

// Add reads a text with LF line ends. The notes name the values that other readers take differently, but never quote them.
func (e *Environment) Add(text string) (notes []string, err error) {
	statements, err := split(text)
	if err != nil {
		return nil, err
	}
	r := reading{Environment: e}
	for _, s := range statements {
		if err := r.assign(s); err != nil {
			return nil, fmt.Errorf("line %d: %.80s: %w", s.line, s.name, err)
		}
	}
	return notesOn(statements), nil
}

// reading is the state of one file. Compose's parser gets one statement at a time, since most of its errors have no line.
type reading struct {
	*Environment
	// added counts the bytes that references have added, and rescanned those that the parser has read again.
	added, rescanned int
}

// withOperator matches a reference such as ${A:-b}. After each, Compose's parser scans the rest of the value again.
var withOperator = regexp.MustCompile(`\$\{\w+:?[-+?]`)

func (r *reading) assign(s *statement) error {
	r.rescanned += len(withOperator.FindAllStringIndex(s.value, -1)) * len(s.value)
	if r.rescanned > limits.MaxExpansion {
		return errors.New("there are too many references with a default in too long a value: want fewer, or shorter values")
	}
	values, err := dotenv.UnmarshalWithLookup(s.source(), func(name string) (string, bool) {
		value, found := r.Lookup(name)
		r.added += len(value)
		if r.added > limits.MaxExpansion {
			return "", true // The parser cannot be stopped.
		}
		s.usesUnset = s.usesUnset || !found && !strings.Contains(s.value, "${"+name+":") && !strings.Contains(s.value, "${"+name+"-")
		return value, found
	})
	if r.added > limits.MaxExpansion {
		return fmt.Errorf("variables add more than the limit of %d MiB", limits.MaxExpansion>>20)
	}
	if _, invalid := errors.AsType[*template.InvalidTemplateError](err); invalid {
		return errors.New("a reference is malformed: want ${NAME} or ${NAME:-default}, or single quotes around a literal value")
	}
	if err != nil {
		return err
	}
	if strings.Contains(values[s.name], "\x00") {
		return errors.New("the value has a zero byte, which no environment can hold")
	}
	maps.Copy(r.values, values)
	return nil
}
