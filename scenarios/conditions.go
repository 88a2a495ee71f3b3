package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// holds evaluates a condition: "key=value", "key=one|other", or several of those between spaces. A
// condition that no setting can meet is an error, because its line would silently never apply.
func (f *File) holds(condition string, settings Settings) (bool, error) {
	all, required := true, map[string][]string{}
	for part := range strings.FieldsSeq(condition) {
		key, alternatives, _ := strings.Cut(part, "=")
		p := f.param(key)
		if p == nil {
			return false, f.noParameter(key)
		}
		values := strings.Split(alternatives, "|")
		for _, value := range values {
			if err := f.checkAlternative(p, value); err != nil {
				return false, err
			}
		}
		if earlier, repeated := required[key]; repeated {
			if values = slices.DeleteFunc(values, func(value string) bool { return !p.oneOf(value, earlier) }); len(values) == 0 {
				return false, fmt.Errorf("%s cannot have two values at once: want %s=one|other", key, key)
			}
		}
		required[key] = values
		all = all && p.oneOf(settings[key], values)
	}
	return all, nil
}

// checkAlternative returns an error if p can never have a value that a condition names.
func (f *File) checkAlternative(p *Param, value string) error {
	switch {
	case len(p.Words) > 1 && !slices.Contains(p.Words, value):
		return fmt.Errorf("%s cannot be %s: want one of %s", p.Name, value, strings.Join(p.Words, ", "))
	case len(p.Words) > 1, f.uses(p.Name, value):
		return nil
	case value == "", isDuration(p.Words[0]) && quantity.MatchString(value) && !isDuration(value) && value != "0":
		return fmt.Errorf("%s cannot be %.200q: want a value such as %s", p.Name, value, p.Words[0])
	}
	return p.checkValue(value)
}

// uses reports whether the default or one of the file's runs gives a parameter this value.
func (f *File) uses(name, value string) bool {
	return f.param(name).Words[0] == value || slices.ContainsFunc(f.Runs, func(r Run) bool { return r.Settings[name] == value })
}

// oneOf reports whether value equals one of the others. A list of words is compared as text.
func (p *Param) oneOf(value string, others []string) bool {
	if len(p.Words) > 1 {
		return slices.Contains(others, value)
	}
	return slices.ContainsFunc(others, func(other string) bool { return sameValue(value, other) })
}

// sameValue compares two values by meaning: 10s equals 10000ms and "10s", and 0.5 equals .50.
func sameValue(a, b string) bool {
	if a, b = strings.Trim(a, `"`), strings.Trim(b, `"`); a == b {
		return true
	}
	if x, err := time.ParseDuration(a); err == nil {
		y, err := time.ParseDuration(b)
		return err == nil && x == y
	}
	x, errA := strconv.ParseFloat(a, 64)
	y, errB := strconv.ParseFloat(b, 64)
	const exact = 1 << 53 // Larger integers, such as seeds, would be rounded.
	return errA == nil && errB == nil && x == y && -exact < x && x < exact
}

func isDuration(value string) bool {
	_, err := time.ParseDuration(value)
	return err == nil && strings.ContainsAny(value, "smh")
}
