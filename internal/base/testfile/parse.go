package testfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/mattn/go-shellwords"

	"locksim/internal/base/spelling"
)

// The keys of a test that are not flags.
const dirKey, programKey, argsKey, commandKey = "dir", "program", "args", "command"

// takesPairs holds the flags whose values have the form NAME=VALUE, and so can be written as a mapping.
var takesPairs = []string{"env", "marker"}

// Parse returns the tests of a file, which may use the given flags. Values are taken as they are written: 1.10 is not 1.1.
func Parse(text string, flags []string) ([]Test, error) {
	file, err := parser.ParseBytes([]byte(text), 0)
	if located, ok := errors.AsType[yaml.Error](err); ok && located.GetToken() != nil {
		return nil, fmt.Errorf("line %d: %s", located.GetToken().Position.Line, located.GetMessage())
	} else if err != nil {
		return nil, err
	}
	documents := slices.DeleteFunc(file.Docs, func(d *ast.DocumentNode) bool { return d.Body == nil || d.Body.Type() == ast.CommentType })
	if len(documents) == 0 {
		return nil, nil
	} else if len(documents) > 1 {
		return nil, errorAt(documents[1].Body, "a second document: want all tests under one key tests")
	}
	r := reader{keys: append([]string{dirKey, programKey, argsKey, commandKey}, flags...), anchors: map[string]ast.Node{}}
	for _, node := range ast.Filter(ast.AnchorType, documents[0].Body) {
		anchor := node.(*ast.AnchorNode)
		if _, taken := r.anchors[anchor.Name.GetToken().Value]; taken {
			return nil, errorAt(anchor, "the anchor &%s is there already: want another name", anchor.Name.GetToken().Value)
		}
		r.anchors[anchor.Name.GetToken().Value] = anchor.Value
	}
	return r.tests(documents[0].Body)
}

func errorAt(node ast.Node, format string, args ...any) error {
	return fmt.Errorf("line %d: %s", lineOf(node), fmt.Sprintf(format, args...))
}

func lineOf(node ast.Node) int { return node.GetToken().Position.Line }

type reader struct {
	// keys holds those that a test may have.
	keys    []string
	anchors map[string]ast.Node
	// merges counts the mappings that have been merged into others.
	merges int
}

// maxMerges ends a mapping that contains itself, and aliases that multiply.
const maxMerges = 10_000

type entry struct {
	name       string
	key, value ast.Node
}

func (r *reader) tests(root ast.Node) (tests []Test, err error) {
	sections, err := r.entries(root, "the key tests, with a test under each name")
	if err != nil {
		return nil, err
	}
	for _, section := range sections {
		if strings.HasPrefix(section.name, "x-") { // As in a Compose file, these hold what tests share through anchors.
			continue
		} else if section.name != "tests" {
			return nil, errorAt(section.key, "unknown key %q: want tests, with a test under each name", section.name)
		}
		named, err := r.entries(section.value, "a name for each test, with its keys indented below")
		if err != nil {
			return nil, err
		}
		for _, e := range named {
			test, err := r.test(e)
			if err != nil {
				return nil, err
			}
			tests = append(tests, test)
		}
	}
	return tests, nil
}

func (r *reader) test(named entry) (Test, error) {
	test := Test{Name: named.name, Line: lineOf(named.key)}
	if err := CheckName(test.Name); err != nil {
		return test, errorAt(named.key, "%v", err)
	}
	entries, err := r.entries(named.value, "the keys of the test "+test.Name+", such as program: server.js")
	if err != nil {
		return test, err
	}
	var command []string
	for _, e := range entries {
		switch {
		case !slices.Contains(r.keys, e.name):
			err = errorAt(e.key, "unknown key %q: the nearest is %s", e.name, spelling.Nearest(e.name, r.keys))
		case e.name == dirKey:
			test.Dir, err = r.scalar(e)
		case e.name == programKey:
			test.Program, err = r.scalar(e)
		case e.name == argsKey:
			test.Args, err = r.words(e)
		case e.name == commandKey:
			command, err = r.words(e)
		default:
			flag := Flag{Name: e.name, Line: lineOf(e.key)}
			flag.Values, err = r.values(e)
			test.Flags = append(test.Flags, flag)
		}
		if err != nil {
			return test, err
		}
	}
	if (test.Program == "") == (len(command) == 0) {
		return test, errorAt(named.key, "the test %s: want either program, such as server.js, or command, such as java -jar app.jar", test.Name)
	}
	test.Args = append(command, test.Args...)
	return test, nil
}

// resolve returns the node that an anchor or alias stands for.
func (r *reader) resolve(node ast.Node) (ast.Node, error) {
	switch n := node.(type) {
	case *ast.AnchorNode:
		return n.Value, nil
	case *ast.AliasNode:
		if target, known := r.anchors[n.Value.GetToken().Value]; known {
			return target, nil
		}
		return nil, errorAt(n, "there is no anchor for %s: want quotes around a value that begins with *", n)
	}
	return node, nil
}

// entries returns those of a mapping, with the ones that << merges into it first.
func (r *reader) entries(node ast.Node, want string) ([]entry, error) {
	node, err := r.resolve(node)
	if err != nil || node.Type() == ast.NullType {
		return nil, err
	}
	mapping, isMapping := node.(*ast.MappingNode)
	if !isMapping {
		return nil, errorAt(node, "want %s", want)
	}
	var merged, own []entry
	for _, pair := range mapping.Values {
		if !pair.Key.IsMergeKey() {
			own = append(own, entry{pair.Key.GetToken().Value, pair.Key, pair.Value})
			continue
		}
		sources := []ast.Node{pair.Value}
		if list, several := pair.Value.(*ast.SequenceNode); several {
			sources = list.Values
		}
		for _, source := range sources {
			if r.merges++; r.merges > maxMerges {
				return nil, errorAt(pair.Key, "this merges more than %d mappings, or one into itself", maxMerges)
			}
			inherited, err := r.entries(source, "a mapping to merge")
			if err != nil {
				return nil, err
			}
			merged = append(merged, without(inherited, merged)...)
		}
	}
	return append(without(merged, own), own...), nil
}

func without(entries, others []entry) []entry {
	return slices.DeleteFunc(entries, func(e entry) bool {
		return slices.ContainsFunc(others, func(o entry) bool { return o.name == e.name })
	})
}

func (r *reader) scalar(e entry) (string, error) {
	node, err := r.resolve(e.value)
	if err != nil {
		return "", err
	}
	switch n := node.(type) {
	case *ast.NullNode:
		return "", errorAt(e.key, `%s has no value: want one, or "" for an empty text`, e.name)
	case *ast.LiteralNode:
		return strings.TrimSuffix(n.Value.Value, "\n"), nil
	case *ast.StringNode:
		return n.Value, nil
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.InfinityNode, *ast.NanNode:
		return n.GetToken().Value, nil
	}
	return "", errorAt(node, "%s: want a plain value here, in quotes if it has a colon or begins with a bracket or !", e.name)
}

// values accepts one value, a list, or for some flags a mapping.
func (r *reader) values(e entry) (values []string, err error) {
	node, err := r.resolve(e.value)
	if err != nil {
		return nil, err
	}
	items, prefixes := []entry{e}, []string{""}
	if list, isList := node.(*ast.SequenceNode); isList {
		items, prefixes = nil, make([]string, len(list.Values))
		for _, item := range list.Values {
			items = append(items, entry{e.name, item, item})
		}
	} else if node.Type() == ast.MappingType && slices.Contains(takesPairs, e.name) {
		if items, err = r.entries(node, ""); err != nil {
			return nil, err
		}
		prefixes = nil
		for _, item := range items {
			prefixes = append(prefixes, item.name+"=")
		}
	}
	for i, item := range items {
		value, err := r.value(e.name, item)
		if err != nil {
			return nil, err
		}
		values = append(values, prefixes[i]+value)
	}
	return values, nil
}

// words accepts a list, or a line that is quoted as in a shell.
func (r *reader) words(e entry) ([]string, error) {
	node, err := r.resolve(e.value)
	if err != nil {
		return nil, err
	} else if node.Type() == ast.SequenceType {
		return r.values(e)
	}
	line, err := r.scalar(e)
	if err != nil {
		return nil, err
	}
	splitter := shellwords.NewParser()
	words, err := splitter.Parse(line)
	if err != nil || splitter.Position >= 0 {
		return nil, errorAt(e.key, "%s: want the words of one command, without pipes or redirections", e.name)
	}
	return words, nil
}
