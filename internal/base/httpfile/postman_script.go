package httpfile

import (
	"strings"

	"github.com/tdewolff/parse/v2"
	"github.com/tdewolff/parse/v2/js"
)

// Postman's scripts are evaluated once, when the file is read, with symbols in place of the response. What cannot be
// evaluated is unknown, and so is every variable that gets such a value or is set under such a condition.

// certainty says whether a statement runs, or a condition holds, given that the request succeeds.
type certainty int

const (
	certain certainty = iota
	// ifPresent depends only on whether the response has some value. A request that lacks one is not sent anyway.
	ifPresent
	uncertain
)

// evaluator follows one script.
type evaluator struct {
	*postman
	// hasResponse is false before the request. isInherited means that the script is a folder's or the collection's.
	hasResponse, isInherited bool
	locals                   map[*js.Var]symbol
	// written holds what it has put into Postman's variables.
	written map[string]symbol
	// tests holds the fields of the global of that name, in which older scripts keep their checks.
	tests map[string]symbol
	// tested holds the paths in the response that the current branch has found to be there.
	tested []string
	// guard is that of the current branch.
	guard certainty
	frame frame
	// mutated means that it has changed an object, which may be the parsed response.
	mutated bool
	// instant stands for the time of the script in seconds, once that is needed.
	instant      string
	steps, depth int
}

// frame is the state of a call.
type frame struct {
	// rest is the guard of the statements after a conditional return.
	rest     certainty
	returned bool
	result   symbol
}

// The bounds end recursion. Real scripts take some hundred steps.
const maxEvaluationSteps, maxCallDepth = 20_000, 16

func (p *postman) runScripts(phase string) {
	for i, event := range p.item.events {
		if event.Get("listen").Str != phase {
			continue
		}
		code := event.Get("script").Str + joined(event.Get("script.exec"), "\n")
		e := &evaluator{postman: p, hasResponse: phase == "test", isInherited: i < p.item.inherited,
			locals: map[*js.Var]symbol{}, written: map[string]symbol{}, tests: map[string]symbol{}}
		if p.parsed[code] == nil {
			tree, err := js.Parse(parse.NewInputString(code), js.Options{Inline: true})
			if err != nil {
				e.giveUp(code)
				continue
			}
			p.parsed[code] = tree
		}
		e.run(&p.parsed[code].BlockStmt)
		if e.steps > maxEvaluationSteps {
			e.giveUp(code)
		}
	}
}

func (e *evaluator) certainty() certainty { return max(e.guard, e.frame.rest) }

func (e *evaluator) under(guard certainty, do func()) {
	outer := e.guard
	e.guard = max(outer, guard)
	do()
	e.guard = outer
}

func (e *evaluator) run(statement js.IStmt) {
	if statement == nil || e.frame.returned {
		return
	}
	switch n := statement.(type) {
	case *js.BlockStmt:
		for _, inner := range n.List {
			if f, ok := inner.(*js.FuncDecl); ok && f.Name != nil {
				e.locals[declared(f.Name)] = e.eval(f)
			}
		}
		for _, inner := range n.List {
			e.run(inner)
		}
	case *js.FuncDecl:
	case *js.ExprStmt:
		e.eval(n.Value)
	case *js.VarDecl:
		for _, element := range n.List {
			e.bind(element.Binding, e.eval(element.Default))
		}
	case *js.IfStmt:
		e.branch(e.eval(n.Cond), func() { e.run(n.Body) }, func() { e.run(n.Else) })
		endAlternatives(e.locals)
		endAlternatives(e.written)
	case *js.TryStmt: // Nothing is thrown if the request succeeds.
		e.run(n.Body)
		if n.Finally != nil {
			e.run(n.Finally)
		}
	case *js.ReturnStmt:
		e.frame.result = merged(e.frame.result, e.eval(n.Value), e.certainty())
		e.frame.returned = e.guard == certain
		e.frame.rest = e.certainty()
	default:
		e.skim(n)
	}
}

func (e *evaluator) branch(condition symbol, then, otherwise func()) {
	switch holds, how := condition.truth(); {
	case how != certain || e.certainty() == uncertain: // In a loop, the next round may differ.
		outer := e.tested
		e.tested = condition.paths
		e.under(how, then)
		e.tested = outer
		e.under(how, otherwise)
	case holds:
		then()
	default:
		otherwise()
	}
}

// guarded marks a value that the current branch takes because it is there.
func (e *evaluator) guarded(value symbol) symbol {
	value.optional = len(e.tested) == 1 && len(value.paths) == 1 && strings.HasPrefix(value.paths[0]+stepSeparator, e.tested[0]+stepSeparator)
	return value
}

// endAlternatives notes that a later assignment replaces a value, and no longer stands in for it.
func endAlternatives[K comparable](values map[K]symbol) {
	for key, value := range values {
		value.optional = false
		values[key] = value
	}
}

// skim finds the effects of a construct that is not followed, such as a loop.
func (e *evaluator) skim(n js.INode) { e.under(uncertain, func() { js.Walk(skimmer{e}, n) }) }

type skimmer struct{ *evaluator }

func (skimmer) Exit(js.INode) {}

func (s skimmer) Enter(n js.INode) js.IVisitor {
	switch n := n.(type) {
	case *js.CallExpr, *js.BinaryExpr, *js.UnaryExpr, *js.DotExpr, *js.Var, *js.ArrowFunc, *js.FuncDecl:
		s.escape(s.eval(n.(js.IExpr)))
		return nil
	case *js.ForOfStmt:
		s.iterate(n.Init)
	case *js.ForInStmt:
		s.iterate(n.Init)
	case *js.ReturnStmt:
		s.frame.rest, s.frame.result = uncertain, symbol{}
	case *js.VarDecl:
		for _, element := range n.List {
			s.bind(element.Binding, symbol{})
		}
	}
	return s
}

func (s skimmer) iterate(variable js.IExpr) {
	if _, isNew := variable.(*js.VarDecl); !isNew {
		s.assign(variable, symbol{})
	}
}

// escape accounts for a value that goes to code that is not followed.
func (e *evaluator) escape(value symbol) {
	switch {
	case value.kind == functionKind:
		e.under(uncertain, func() { e.invoke(value, make([]symbol, len(value.params.List))) })
	case value.kind == objectKind:
		clear(value.fields)
	case value.kind == builtinKind && grantsWrites.MatchString(value.text):
		e.spoilAll()
	}
}

func declared(v *js.Var) *js.Var {
	for v.Link != nil {
		v = v.Link
	}
	return v
}

func (e *evaluator) bind(target js.IBinding, value symbol) {
	switch n := target.(type) {
	case *js.Var:
		if old, exists := e.locals[declared(n)]; exists && declared(n).Decl == js.VariableDecl {
			value = merged(old, value, e.certainty())
		}
		e.locals[declared(n)] = value
	case *js.BindingObject:
		for _, property := range n.List {
			if property.Key != nil {
				e.bind(property.Value.Binding, e.member(value, e.nameOf(property.Key)))
			}
		}
	case *js.BindingArray:
		for i, element := range n.List {
			e.bind(element.Binding, e.member(value, numberSymbol(i)))
		}
	}
}

func (e *evaluator) invoke(function symbol, args []symbol) symbol {
	if e.depth >= maxCallDepth {
		return symbol{}
	}
	for i, parameter := range function.params.List {
		if i < len(args) {
			e.bind(parameter.Binding, args[i])
		} else {
			e.bind(parameter.Binding, e.eval(parameter.Default))
		}
	}
	outer := e.frame
	e.frame = frame{rest: outer.rest, result: undefined}
	e.depth++
	e.run(function.body)
	e.depth--
	result := e.frame.result
	e.frame = outer
	return result
}

func (e *evaluator) assign(target js.IExpr, value symbol) {
	var object, name symbol
	switch n := target.(type) {
	case *js.Var:
		old, exists := e.locals[declared(n)]
		if !exists { // It is a global, which other scripts can use.
			old = undefined
			e.escape(value)
		}
		e.locals[declared(n)] = merged(old, e.guarded(value), e.certainty())
		return
	case *js.DotExpr:
		object, name = e.eval(n.X), stringSymbol(n.Y.String())
	case *js.IndexExpr:
		object, name = e.eval(n.X), e.eval(n.Y)
	default: // A pattern may assign to any of them.
		clear(e.locals)
	}
	e.escape(value)
	switch {
	case object.kind != objectKind || !name.isConstant():
		e.mutate(object)
	case value.kind == presenceKind && e.certainty() == ifPresent:
		object.fields[name.text] = value
	default:
		object.fields[name.text] = merged(object.fields[name.text], value, e.certainty())
	}
}
