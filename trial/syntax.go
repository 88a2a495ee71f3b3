package trial

import (
	"errors"
	"fmt"
	"strings"
)

// explainSyntax replaces an error of the YAML parser with its remedy, if the line at which it
// stopped shows a common mistake.
func explainSyntax(text string, err error) error {
	wrong, ok := errors.AsType[*TextError](err)
	lines := strings.Split(text, "\n")
	if !ok || wrong.Line < 1 || wrong.Line > len(lines) {
		return err
	}
	line := lines[wrong.Line-1]
	switch content := strings.TrimSpace(line); {
	case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
		wrong.Err = errors.New("the line is indented with a tab: indent with spaces")
	case faultStart.MatchString(content):
		wrong.Err = fmt.Errorf(`%.200q is outside the schedule: want "schedule: |", with one fault per line indented below it`, content)
	}
	return wrong
}
