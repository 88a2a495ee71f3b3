// Package envfile reads dotenv files.
package envfile

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/joho/godotenv"

	"locksim/internal/base/limits"
)

var (
	// statement matches a comment, or a name and its value, where godotenv does.
	statement = regexp.MustCompile(`[\s\v\x{85}\pZ]*(?:#.*|([^=:]*)[=:][ \t\v\f\x{85}\x{a0}]*("(?:\\"|[^"])*"|'(?:\\'|[^'])*'|.*))`)
	reference = regexp.MustCompile(`\$\(?\{?([A-Z0-9_]+)`)
	unescape  = strings.NewReplacer(`\\`, " ", `\`, "")
)

// Parse returns the variables of a text with LF line ends as NAME=value, sorted by name.
func Parse(text string) ([]string, error) {
	if err := checkExpansion(text); err != nil {
		return nil, err
	}
	values, err := godotenv.Unmarshal(text + "\n")
	if err != nil {
		return nil, fmt.Errorf("%.80s: want lines such as NAME=VALUE", err)
	}
	var env []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		env = append(env, name+"="+values[name])
	}
	return env, nil
}

// checkExpansion computes an upper bound of what references add, because godotenv cannot be stopped while it expands them.
func checkExpansion(text string) error {
	sizes, added := map[string]int{}, 0
	for _, parts := range statement.FindAllStringSubmatch(text, -1) {
		words, value := strings.Fields(parts[1]), parts[2]
		if len(words) == 0 {
			words = []string{""}
		}
		name, size := words[len(words)-1], len(value) // "export" may precede the name.
		switch {
		case strings.HasPrefix(value, "'"):
			value = ""
		case strings.HasPrefix(value, `"`): // Escapes are resolved first.
			value = unescape.Replace(value)
		}
		for _, used := range reference.FindAllStringSubmatch(value, -1) {
			size, added = size+sizes[used[1]], added+sizes[used[1]]
			if added > limits.MaxExpansion {
				return fmt.Errorf("%.80s: variables add more than the limit of %d MiB", name, limits.MaxExpansion>>20)
			}
		}
		sizes[name] = max(sizes[name], size)
	}
	return nil
}
