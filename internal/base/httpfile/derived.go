package httpfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// These parts of a response have no syntax in a .http file.
const (
	// inHeader takes the name of a header and a pattern, and stands for the first group. decodedInHeader undoes percent escapes.
	inHeader, decodedInHeader = "inHeader", "decodedInHeader"
	// firstOf takes JSON paths, with stepSeparator between their steps, and stands for the first value that is there.
	firstOf       = "firstOf"
	stepSeparator = "\n"
)

// derived returns one of those parts. There is at least one argument.
func (r Response) derived(part string, args []string) (_ string, missing error) {
	if part == firstOf {
		for _, path := range args {
			value, err := r.value("body", strings.Split(path, stepSeparator))
			if err == nil && value != "" {
				return value, nil
			}
			missing = cmp.Or(missing, err)
		}
		return "", missing
	}
	name, pattern := args[0], args[len(args)-1]
	for _, line := range slices.Backward(r.Header.Values(name)) {
		value, err := searchPattern([]byte(line), pattern, "1")
		if err == nil && part == decodedInHeader {
			return unescapeValid(value), nil
		} else if err == nil {
			return value, nil
		}
	}
	return "", fmt.Errorf("has no header %s that matches /%s/", name, pattern)
}
