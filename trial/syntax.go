package trial

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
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

// listKeys locates an error from decoding a spec's body, and adds the allowed keys to one about an
// unknown key.
func listKeys(body ast.Node, err error) error {
	unknown, ok := errors.AsType[*yaml.UnknownFieldError](err)
	if !ok {
		return located(err)
	}
	owner := reflect.TypeFor[spans]()
	if top, ok := body.(*ast.MappingNode); !ok || slices.ContainsFunc(top.Values, func(v *ast.MappingValueNode) bool { return v.Key.GetToken() == unknown.Token }) {
		owner = reflect.TypeFor[draft]()
	}
	var keys []string
	for field := range owner.Fields() {
		keys = append(keys, field.Tag.Get("yaml"))
	}
	p := unknown.Token.Position
	return &TextError{p.Line, p.Column, fmt.Errorf("%w: want one of %s", plain(err), strings.Join(keys, ", "))}
}
