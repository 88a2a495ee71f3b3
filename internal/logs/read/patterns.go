package read

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/logs/logfile"
)

// messagePattern recognizes a free-text message, such as "Acquired lock {lock} after *".
type messagePattern struct {
	// name is the pattern as the user wrote it, under which its meaning is defined.
	name string
	// literal is its longest fixed word, which rules out most lines quickly.
	literal string
	matcher *regexp.Regexp
	// spaced also lets a placeholder in square brackets or single quotes have spaces. It is tried second, and may be nil.
	spaced *regexp.Regexp
}

var (
	placeholder      = regexp.MustCompile(`\{\w*\}|\*`)
	placeholderNames = []string{
		"{lock}", "{process}", "{worker}", "{host}", "{pid}", "{owner}", "{token}", "{ttl}", "{mode}", "{resource}",
	}
)

// parsePatterns returns the event names that have placeholders. The one with the most fixed text
// comes first, so that "not acquired {lock}" wins over "acquired {lock}".
func parsePatterns(meanings map[string]string) ([]messagePattern, error) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(meanings)), func(name string) bool { return !placeholder.MatchString(name) })
	fixedLength := func(name string) int { return len(placeholder.ReplaceAllString(name, "")) }
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(fixedLength(b), fixedLength(a)) })
	patterns := make([]messagePattern, len(names))
	for i, name := range names {
		var err error
		if patterns[i], err = parsePattern(name); err != nil {
			return nil, fmt.Errorf("--event %s: %w", name, err)
		}
	}
	return patterns, nil
}

func parsePattern(name string) (messagePattern, error) {
	literals := placeholder.Split(name, -1)
	expression := `(?:^|\W)` + literalExpression(literals[0])
	spaced := expression
	for i, hole := range placeholder.FindAllString(name, -1) {
		word, words := `.*?`, `.*?`
		if hole != "*" {
			if !slices.Contains(placeholderNames, hole) {
				return messagePattern{}, fmt.Errorf("%s is no placeholder: want * or one of %s", hole, strings.Join(placeholderNames, ", "))
			}
			group := ` *(?P<` + strings.Trim(hole, "{}") + `>`
			word, words = group+wordBefore(literals[i+1])+`)`, group+wordsBetween(literals[i], literals[i+1])+`)`
		}
		after := literalExpression(literals[i+1])
		expression, spaced = expression+word+after, spaced+words+after
	}
	words := strings.Split(strings.Join(literals, " "), " ")
	p := messagePattern{name: name, literal: slices.MaxFunc(words, func(a, b string) int { return len(a) - len(b) })}
	var err error
	if p.matcher, err = regexp.Compile(expression); err == nil && spaced != expression {
		p.spaced, err = regexp.Compile(spaced)
	}
	return p, err
}

// literalExpression lets a space match any padding.
func literalExpression(text string) string {
	return strings.ReplaceAll(regexp.QuoteMeta(text), " ", `\s+`)
}

// wordBefore returns the expression for a word that the given fixed text follows.
func wordBefore(text string) string {
	if strings.HasPrefix(text, "]") {
		return `[^\s\]]+`
	}
	return `\S+`
}

// wordsBetween is wordBefore, but allows spaces if the fixed texts enclose the name.
func wordsBetween(before, after string) string {
	switch {
	case strings.HasSuffix(before, "[") && strings.HasPrefix(after, "]"):
		return `[^\[\]]*[^\s\[\]]`
	case strings.HasSuffix(before, "'") && strings.HasPrefix(after, "'"):
		return `.+?`
	}
	return wordBefore(after)
}

// match returns v with the fields that p captures from text, and whether it matches.
func (p *messagePattern) match(v view, text string) (view, bool) {
	if !strings.Contains(text, p.literal) {
		return v, false
	}
	match := p.matcher.FindStringSubmatch(text)
	if match == nil && p.spaced != nil {
		match = p.spaced.FindStringSubmatch(text)
	}
	if match == nil {
		return v, false
	}
	var fields []logfile.Field
	for i, key := range p.matcher.SubexpNames()[1:] {
		fields = append(fields, logfile.Field{Key: key, Value: trimPunctuation(match[i+1])})
	}
	return v.with(fields), true
}

// matchPattern returns v with the fields that the first matching pattern captures, and the name of
// that pattern. The name is "" if none matches.
func (v view) matchPattern() (view, string) {
	for _, p := range v.schema.patterns {
		if matched, ok := p.match(v, cmp.Or(v.get(messageField), v.Prefix, v.Text)); ok {
			return matched, p.name
		}
	}
	return v, ""
}
