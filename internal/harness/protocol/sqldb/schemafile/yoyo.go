package schemafile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var dependsLine = regexp.MustCompile(`^--\s*depends\s*:`)

// dependencies returns the files that the leading comments of a migration name for yoyo.
func dependencies(script string) (files []string) {
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "--") {
			break
		}
		if directive := dependsLine.FindString(line); directive != "" {
			for id := range strings.FieldsSeq(line[len(directive):]) {
				files = append(files, id+".sql")
			}
		}
	}
	return files
}

// byDependencies always takes the first migration by name that waits for no other, and the hooks last.
func byDependencies(f folder, scripts []string) (ordered []string, err error) {
	var pending, hooks []string
	needs := map[string][]string{}
	for _, script := range slices.Sorted(slices.Values(scripts)) {
		if strings.HasPrefix(script, "post-apply") {
			hooks = append(hooks, script)
			continue
		}
		text, err := f.content(script)
		if err != nil {
			return nil, err
		}
		pending, needs[script] = append(pending, script), dependencies(text)
	}
	isMissing := func(script string) bool { return !slices.Contains(ordered, script) }
	for len(pending) > 0 {
		i := slices.IndexFunc(pending, func(script string) bool { return !slices.ContainsFunc(needs[script], isMissing) })
		if i < 0 {
			return nil, fmt.Errorf("for yoyo, %s depends on a migration that is missing, or on itself: %s", f.path(pending[0]), useSetup)
		}
		ordered = append(ordered, pending[i])
		pending = slices.Delete(pending, i, i+1)
	}
	return append(ordered, hooks...), nil
}
