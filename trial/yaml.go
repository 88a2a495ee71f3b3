package trial

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"locksim/internal/base/limits"
)

// The limits of a spec. The YAML parser needs quadratic memory for deep nesting and long keys, and
// quadratic time for many keys, so those are checked before it runs.
const (
	maxNesting   = 32
	maxKeyLength = 256
	maxClients   = 5000
	maxKeys      = 2 * maxClients
	maxSteps     = 1_000_000
	maxLatencies = 10_000_000
	// maxAliased bounds the bytes of text that aliases stand for.
	maxAliased = 1 << 20
)

// parseYAML returns the one document in text with its aliases resolved, or nil if there is none.
func parseYAML(text string) (ast.Node, error) {
	tokens := lexer.Tokenize(text)
	if err := checkLimits(tokens); err != nil {
		return nil, err
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil {
		return nil, explainSyntax(text, located(err))
	}
	var body ast.Node
	for _, doc := range file.Docs {
		switch {
		case doc.Body == nil || doc.Body.Type() == ast.DirectiveType:
		case body != nil:
			return nil, at(doc.Body, errors.New("a second YAML document starts here: want one spec per file"))
		default:
			body = doc.Body
		}
	}
	aliases := aliasResolver{anchors: map[string]ast.Node{}}
	body = aliases.resolve(body)
	return body, aliases.err
}

func checkLimits(tokens token.Tokens) error {
	// blockColumns holds the column of each open block collection.
	var blockColumns []int
	flowDepth, keys := 0, 0
	for _, t := range tokens {
		isKey := t.NextType() == token.MappingValueType
		switch {
		case t.Type == token.CommentType:
			continue
		case t.Type == token.SequenceStartType || t.Type == token.MappingStartType:
			flowDepth++
		case t.Type == token.SequenceEndType || t.Type == token.MappingEndType:
			flowDepth = max(0, flowDepth-1)
		case t.Type == token.MappingValueType:
			keys++
		case isKey && flowDepth == 0, t.Type == token.SequenceEntryType, t.Type == token.MappingKeyType:
			for len(blockColumns) > 0 && blockColumns[len(blockColumns)-1] >= t.Position.Column {
				blockColumns = blockColumns[:len(blockColumns)-1]
			}
			blockColumns = append(blockColumns, t.Position.Column)
		}
		err := checkDuration(t)
		switch {
		case flowDepth+len(blockColumns) > maxNesting:
			err = fmt.Errorf("the spec is nested deeper than the limit of %d levels", maxNesting)
		case keys > maxKeys:
			err = fmt.Errorf("the spec has more than the limit of %d keys", maxKeys)
		case isKey && len(t.Value) > maxKeyLength:
			err = fmt.Errorf("the key is longer than the limit of %d bytes", maxKeyLength)
		}
		if err != nil {
			return &TextError{t.Position.Line, t.Position.Column, err}
		}
	}
	return nil
}

// checkDuration applies the limit on durations to an option or a latency. The horizon, scripts and
// schedules may use any duration to mean "for ever", because timers saturate.
func checkDuration(t *token.Token) error {
	isHorizon := t.PreviousType() == token.MappingValueType && t.Prev.Prev != nil && t.Prev.Prev.Value == "horizon"
	if isHorizon || len(t.Value) < len("10001h") || !strings.ContainsAny(t.Value[:1], "+-0123456789") {
		return nil
	}
	for word := range strings.SplitSeq(t.Value, "..") {
		if d, err := time.ParseDuration(word); err == nil && d.Abs() > limits.MaxDuration {
			return fmt.Errorf("%s: %w", word, limits.CheckDuration(d))
		}
	}
	return nil
}

// aliasResolver replaces aliases with the nodes that they name. The parts of a spec are decoded one
// by one, so the library would not find an anchor in another part.
type aliasResolver struct {
	anchors map[string]ast.Node
	aliased int
	err     error
}

func (r *aliasResolver) resolve(node ast.Node) ast.Node {
	if r.err != nil {
		return node
	}
	switch n := node.(type) {
	case *ast.AnchorNode:
		node = r.resolve(n.Value)
		r.anchors[n.Name.GetToken().Value] = node
	case *ast.AliasNode:
		name := n.Value.GetToken().Value
		if node = r.anchors[name]; node == nil {
			r.err = at(n, fmt.Errorf("no anchor %.100q comes before this alias", name))
		} else if r.aliased += len(node.String()); r.aliased > maxAliased {
			r.err = at(n, fmt.Errorf("the aliases expand to more than the limit of %d MiB", maxAliased>>20))
		}
	case *ast.MappingNode:
		for _, pair := range n.Values {
			pair.Value = r.resolve(pair.Value)
		}
	case *ast.SequenceNode:
		for i := range n.Values {
			n.Values[i] = r.resolve(n.Values[i])
		}
	}
	return node
}
