package read

import (
	"fmt"
	"strings"
)

// capture takes fields from the text of a line, such as the thread in "[pool-1-thread-2]". Unlike the
// pattern of an event, it says nothing about what the line means.
type capture struct {
	messagePattern
	// used reports that some line has matched.
	used bool
}

func parseCaptures(patterns []string) ([]capture, error) {
	captures := make([]capture, len(patterns))
	for i, pattern := range patterns {
		p, err := parsePattern(pattern)
		if err != nil {
			return nil, fmt.Errorf("--capture %q: %w", pattern, err)
		}
		if p.matcher.NumSubexp() == 0 {
			return nil, fmt.Errorf("--capture %q: want a pattern with one of %s", pattern, strings.Join(placeholderNames, ", "))
		}
		captures[i].messagePattern = p
	}
	return captures, nil
}

// withCaptures returns v with the fields that the user's captures find in its text or message.
func (v view) withCaptures() view {
	for i := range v.schema.captures {
		c, text := &v.schema.captures[i], v.Prefix
		if text == "" && v.isLine() {
			text = v.Text
		}
		matched, ok := c.match(v, text)
		if !ok {
			matched, ok = c.match(v, v.get(messageField))
		}
		v, c.used = matched, c.used || ok
	}
	return v
}

// checkCaptures catches a mistyped pattern, which would otherwise change the verdict silently.
func (s *schema) checkCaptures() error {
	for _, c := range s.captures {
		if !c.used {
			return fmt.Errorf("--capture %q: no line matches it", c.name)
		}
	}
	return nil
}
