package testfile

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/textfile"
)

var (
	hasTests = regexp.MustCompile(`(?m)^\x{feff}?["']?tests["']?:`)
	// firstTest matches the indentation of the first name under tests.
	firstTest = regexp.MustCompile(`(?m)^\x{feff}?["']?tests["']?:.*\n(?:\s*(?:#.*)?\n)*( +)\S`)
)

// Add returns the content of a file with one more test at its end. All that was there, comments included, stays as it is.
func Add(content string, test Test, flags []string) (string, error) {
	before, err := parseContent(content, flags)
	if err != nil {
		return "", err
	}
	if i := slices.IndexFunc(before, func(t Test) bool { return t.Name == test.Name }); i >= 0 {
		return "", fmt.Errorf("line %d: there is a test %s already: want another name, or that one removed", before[i].Line, test.Name)
	}
	indent := "  "
	if match := firstTest.FindStringSubmatch(content); match != nil {
		indent = match[1]
	}
	added := test.format(indent)
	if !hasTests.MatchString(content) {
		added = "tests:\n" + added
	}
	if content != "" && !strings.HasSuffix(content, "\n") {
		added = "\n" + added
	}
	if strings.Contains(content, "\r\n") {
		added = strings.ReplaceAll(added, "\n", "\r\n")
	}
	after, err := parseContent(content+added, flags)
	if err != nil || len(after) != len(before)+1 || !reflect.DeepEqual(after[:len(before)], append([]Test{}, before...)) ||
		after[len(before)].format(indent) != test.format(indent) {
		return "", fmt.Errorf("a test cannot be appended, since the file does not end with its tests in UTF-8; add this under tests:\n%s",
			test.format(indent))
	}
	return content + added, nil
}

func parseContent(content string, flags []string) ([]Test, error) {
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, err
	}
	return Parse(text, flags)
}

func (t Test) format(indent string) string {
	text, inner := indent+quote(t.Name)+":\n", indent+indent
	write := func(key string, asList bool, values ...string) {
		if !asList && len(values) == 1 {
			text += inner + key + ": " + quote(values[0]) + "\n"
			return
		}
		text += inner + key + ":\n"
		for _, value := range values {
			text += inner + indent + "- " + quote(value) + "\n"
		}
	}
	if t.Dir != "" {
		write(dirKey, false, t.Dir)
	}
	key := commandKey
	if t.Program != "" {
		key = argsKey
		write(programKey, false, t.Program)
	}
	if len(t.Args) > 0 && !slices.ContainsFunc(t.Args, needsShellQuotes.MatchString) {
		write(key, false, strings.Join(t.Args, " "))
	} else if len(t.Args) > 0 {
		write(key, true, t.Args...)
	}
	for _, flag := range t.Flags {
		write(flag.Name, false, flag.Values...)
	}
	return text
}

var (
	needsShellQuotes = regexp.MustCompile(`^$|[^\w./=:,@%+-]`)
	// plain matches what YAML takes as written, unless special does.
	plain   = regexp.MustCompile(`^(--?)?[\w./]([\w./=:,@%+*?&() -]*[\w./=@%+*)])?$`)
	special = regexp.MustCompile(`: |^(?i:null)$|^\.\.\.`)
)

func quote(value string) string {
	switch {
	case plain.MatchString(value) && !special.MatchString(value):
		return value
	case !strings.ContainsFunc(value, func(r rune) bool { return !strconv.IsPrint(r) }):
		return "'" + strings.ReplaceAll(value, "'", "''") + "'"
	}
	return strconv.Quote(value)
}
