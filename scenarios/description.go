package scenarios

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"locksim/internal/base/spelling"
)

// A looseLine stands where free text is allowed, but has the form of an expectation. Taking it for
// a description would leave the run unchecked.
type looseLine struct {
	number int
	// word is the keyword of the expectation, and clean the line as it should be written.
	word, clean string
	// misspelled is set if the line differs from clean by more than case and white space.
	misspelled bool
	text       string
}

// valueForms match the values of each expectation, strictly enough to tell them from prose. The group
// "name" is a client, and a verdict's form is that of the details after its status.
var valueForms = sync.OnceValue(func() map[string]*regexp.Regexp {
	const duration, name = `\d[\pL\d.]*[smh]`, `(?P<name>[^\s,]*[^\s,.])`
	list := func(item string) string { return fmt.Sprintf(`(\d+ x )?%s(, (\d+ x )?%[1]s)*`, item) }
	forms := map[string]*regexp.Regexp{}
	for keywords, form := range map[string]string{
		"promise":                            list(`[a-z]+(-[a-z]+)+`),
		"damage":                             list(`[a-z]+(-[a-z]+)+ by \S*[^\s,.]`),
		"belief,longest wait,idle":           duration,
		"progress":                           ``,
		"rejected,granted,owners,last write": list(name),
		"tokens":                             `none|` + list(`\d+(\.\.\d+)?`),
		"releases":                           `none|` + list(name+` (ok|failed|not held|unknown)`),
		"effects":                            `none|` + list(name+` [^\s,]*[^\s,.]`),
		"beliefs":                            `none|` + list(name+` `+duration),
		"fsyncs,messages,wake-ups":           `\d+`,
		"share":                              `[\d.]+ % of \d+ runs: .+`,
	} {
		for word := range strings.SplitSeq(keywords, ",") {
			forms[word] = regexp.MustCompile(`^(?:` + form + `)$`)
		}
	}
	return forms
})

// punctuated matches a keyword that is written as a YAML key, an assignment or a list item.
var punctuated = regexp.MustCompile(`^(?:[-*] )?([\pL-]+(?: wait| write)?)(?: ?[:=] ?| )`)

// firstWords holds the first word of each keyword.
var firstWords = sync.OnceValue(func() []string {
	first := slices.Clone(words())
	for i := range first {
		first[i], _, _ = strings.Cut(first[i], " ")
	}
	return first
})

// mayBeExpectation rules out most prose cheaply, since every command parses all built-in files.
func mayBeExpectation(line string) bool {
	line, _, _ = strings.Cut(strings.TrimLeft(line, " \t-*"), "#")
	end := strings.IndexAny(line, " \t:=")
	if end < 0 || strings.HasSuffix(strings.TrimSpace(line), ".") {
		return false
	}
	first := strings.ToLower(line[:end])
	return slices.ContainsFunc(firstWords(), func(word string) bool { return resembles(first, word) })
}

// readLoose returns the expectation that a line of free text spells, or nearly spells, or nil.
func (f *File) readLoose(number int, line string) *looseLine {
	if !mayBeExpectation(line) {
		return nil
	}
	text, _, _ := strings.Cut(strings.Join(strings.Fields(line), " "), " #")
	bare := punctuated.ReplaceAllString(text, "$1 ")
	var nearMiss *looseLine
	for _, word := range words() {
		count := 1 + strings.Count(word, " ")
		fields := strings.SplitN(bare, " ", count+1)
		if len(fields) <= count {
			continue
		}
		keyword := strings.ToLower(strings.Join(fields[:count], " "))
		if !resembles(keyword, word) {
			continue
		}
		value, ok := f.looseValue(word, fields[count])
		if !ok {
			continue
		}
		loose := &looseLine{number: number, word: word, clean: word + " " + value, text: text}
		if strings.EqualFold(loose.clean, text) {
			return loose
		}
		loose.misspelled, nearMiss = true, loose
	}
	return nearMiss
}

// looseValue returns text as a value of the expectation word, if it is one or nearly so.
func (f *File) looseValue(word, text string) (string, bool) {
	form := valueForms()[word]
	if slices.Contains(verdicts, word) {
		status, details, detailed := strings.Cut(text, ":")
		if details = strings.TrimSpace(details); detailed && (details == "" || !form.MatchString(details)) {
			return "", false
		}
		for _, known := range statuses[word] {
			if resembles(strings.ToLower(status), string(known)) {
				return strings.TrimSuffix(string(known)+": "+details, ": "), true
			}
		}
		return "", false
	}
	if lower := strings.ToLower(text); lower == "none" || lower == "nobody" {
		return lower, form.MatchString(lower)
	}
	if !form.MatchString(text) {
		return "", false
	}
	if i := form.SubexpIndex("name"); i >= 0 {
		return text, f.isClient(form.FindStringSubmatch(text)[i])
	}
	_, err := time.ParseDuration(text)
	return text, err == nil || word != "idle" && word != "longest wait"
}

// isClient reports whether name can be a client in an expectation, as opposed to an English word.
func (f *File) isClient(name string) bool {
	numbered := strings.ContainsAny(name[1:], "0123456789") && !strings.ContainsAny(name[:1], "0123456789")
	return numbered || name == "nobody" || slices.ContainsFunc(f.spec, func(line string) bool { return strings.Contains(line, " "+name+":") })
}

// resembles reports whether typed is word, or a plausible misspelling of it.
func resembles(typed, word string) bool {
	if typed == word || typed == "" || len(word) < 4 || len(typed) > len(word)+2 || len(typed) < len(word)-2 || strings.ContainsAny(typed, ".,;!?") {
		return typed == word
	}
	if typed[0] != word[0] {
		// Only the first letter may differ, and not in a short word: "Damage done" is prose.
		return len(word) > 5 && (typed == word[1:] || typed[1:] == word || typed[1:] == word[1:])
	}
	return spelling.Distance(typed, word) <= 2
}

// adoptLoose adds a run's loose lines to its expectation. One whose keyword also has a regular line
// is a description, such as the title "Promise broken".
func (f *File) adoptLoose(r *Run) error {
	loose := slices.DeleteFunc(r.loose, func(l *looseLine) bool { return r.Expected != nil && r.Expected.has(l.word) })
	for _, l := range loose {
		if l.misspelled {
			return f.fault(l.number, 1, "%.200q looks like a misspelled expectation: want %.200q; if it is a description, end it with a full stop", l.text, l.clean)
		}
		if err := r.expect(l.clean); err != nil {
			return f.fault(l.number, 1, "%w", err)
		}
	}
	r.loose = nil
	return nil
}
