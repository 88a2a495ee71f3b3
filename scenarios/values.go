package scenarios

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/lexer"
	yamltoken "github.com/goccy/go-yaml/token"

	"locksim/internal/base/escape"
)

var (
	// quantity matches a default that is a number, a duration or a random draw.
	quantity = regexp.MustCompile(`^(random .*|[+-]?[\d.][\pL\d.%]*)$`)
	// plainValue matches a word, a list of quantities, or a random draw.
	plainValue = regexp.MustCompile(`^("[\pL\d.%+-]+"|random (mean )?[\pL\d.%+|-]+|[\pL\d.%+_-]+(, ?\d[\pL\d.]*)*)$`)
)

// specSyntax is what could end a value and start another field, step or comment of a spec.
var specSyntax = []string{"{", "}", "[", "]", ": ", `":`, "':", ";", " #"}

// checkValue makes sure that a value cannot change the structure of the spec into which it is put.
// It may use only the syntax that the file's author used in the default.
func (p *Param) checkValue(value string) error {
	usual := p.Words[0]
	valid := escape.Line(value) == value && (plainValue.MatchString(value) || !quantity.MatchString(usual))
	for _, syntax := range specSyntax {
		valid = valid && (strings.Contains(usual, syntax) || !strings.Contains(" "+value+" ", syntax))
	}
	if !valid {
		return fmt.Errorf("%s cannot be %.200q: want a single value such as %s", p.Name, value, usual)
	}
	return nil
}

// erases reports whether a setting puts a YAML null into the spec, which would silently select an
// option's default. A null that the file itself declares is meant, and so is the word in a script.
func (f *File) erases(settings Settings, key, value string) bool {
	p := f.param(key)
	if p == nil || len(p.Words) > 1 || !slices.Contains([]string{"null", "Null", "NULL", "~"}, value) || f.uses(key, value) {
		return false
	}
	changed := maps.Clone(settings)
	changed[key] = value
	_, before, errBefore := f.text(settings, 0)
	_, after, errAfter := f.text(changed, 0)
	// The caller gets either error from Spec.
	return errBefore == nil && errAfter == nil && countNulls(after) > countNulls(before)
}

func countNulls(yaml string) (n int) {
	for _, t := range lexer.Tokenize(yaml) {
		if t.Type == yamltoken.NullType {
			n++
		}
	}
	return n
}
