package httpfile

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/tdewolff/parse/v2/js"
)

// symbol is what is known of a JavaScript value. The zero value is unknown.
type symbol struct {
	kind symbolKind
	text string
	// paths holds those of a jsonKind, each step after a stepSeparator. The first that the response has counts.
	paths []string
	// optional means that the script takes another value exactly if the response lacks this one.
	optional bool
	fields   map[string]symbol
	params   js.Params
	body     *js.BlockStmt
}

type symbolKind int

const (
	unknownKind symbolKind = iota
	undefinedKind
	// The text of a stringKind, and that of a scalarKind, which is or may be a number or a boolean, may have placeholders.
	stringKind
	scalarKind
	// jsonKind is a part of the parsed response, and presenceKind says something about whether one is there.
	jsonKind
	presenceKind
	// builtinKind is a part of the sandbox, whose text is a name such as pm.environment.
	builtinKind
	// randomKind is Math.random() times the number in its text.
	randomKind
	objectKind
	functionKind
)

var undefined, presence = symbol{kind: undefinedKind}, symbol{kind: presenceKind}

func stringSymbol(text string) symbol { return symbol{kind: stringKind, text: text} }
func scalarSymbol(text string) symbol { return symbol{kind: scalarKind, text: text} }
func numberSymbol(n int) symbol       { return scalarSymbol(strconv.Itoa(n)) }
func boolSymbol(b bool) symbol        { return scalarSymbol(strconv.FormatBool(b)) }
func builtin(name string) symbol      { return symbol{kind: builtinKind, text: name} }

func (v symbol) is(name string) bool { return v.kind == builtinKind && v.text == name }
func (v symbol) hasText() bool       { return v.kind == stringKind || v.kind == scalarKind }
func (v symbol) isConstant() bool    { return v.hasText() && !placeholder.MatchString(v.text) }
func (v symbol) isBlank() bool       { return v.kind == undefinedKind || v.hasText() && v.text == "" }
func (v symbol) isFromResponse() bool {
	return v.kind == jsonKind || len(responsesIn(v.text)) > 0
}

func (v symbol) integer() (n int, ok bool) {
	n, err := strconv.Atoi(v.text)
	return n, err == nil && v.kind == scalarKind
}

func (v symbol) truth() (holds bool, how certainty) {
	switch {
	case v.kind == jsonKind || v.kind == presenceKind:
		return false, ifPresent
	case v.isBlank() || v.kind == scalarKind && (v.text == "0" || v.text == "false"):
		return false, certain
	case v.hasText() || v.is("pm.response"):
		return true, certain
	}
	return false, uncertain
}

// merged returns the value of a variable after an assignment that may not run.
func merged(old, assigned symbol, guard certainty) symbol {
	const maxPaths = 16
	switch {
	case guard == certain:
		return assigned
	case guard == uncertain:
		return symbol{}
	case old.kind == jsonKind && slices.Equal(old.paths, assigned.paths):
		return old
	case old.optional && assigned.kind == jsonKind && len(old.paths)+len(assigned.paths) <= maxPaths:
		return symbol{kind: jsonKind, paths: slices.Concat(old.paths, assigned.paths), optional: assigned.optional}
	case old.isFromResponse() && assigned.isFallback() && (old.optional || assigned.text == ""):
		return old
	case assigned.isFromResponse() && old.isFallback():
		return assigned
	}
	return symbol{}
}

// isFallback reports whether a value is one that a script takes if the response has none.
func (v symbol) isFallback() bool {
	return v.isBlank() || v.isConstant() || v.kind == objectKind && len(v.fields) == 0
}

// render returns a value as the text of a request.
func (e *evaluator) render(v symbol) (text string, ok bool) {
	if v.kind != jsonKind {
		return v.text, v.hasText()
	}
	if len(v.paths) == 1 {
		return bodyPlaceholder(e.position, strings.Split(v.paths[0], stepSeparator)[1:]), !e.mutated
	}
	args := []string{firstOf}
	for _, path := range v.paths {
		args = append(args, strings.TrimPrefix(path, stepSeparator))
	}
	return e.ofResponse(args...).text, !e.mutated
}

func (e *evaluator) ofResponse(args ...string) symbol {
	if !e.hasResponse {
		return symbol{}
	}
	return stringSymbol(newPlaceholder("response", append([]string{strconv.Itoa(e.position)}, args...)...))
}

func (e *evaluator) concatenated(parts ...symbol) symbol {
	var all strings.Builder
	for _, part := range parts {
		text, ok := e.render(part)
		if !ok || e.grow(text) != nil { // The collection's reader reports that.
			return symbol{}
		}
		all.WriteString(text)
	}
	return stringSymbol(all.String())
}

var asGoString = strings.NewReplacer(`\\`, `\\`, `\"`, `\"`, `"`, `\"`, `\'`, `'`, "\\`", "`", `\/`, `/`, "\n", `\n`)

// stringLiteral takes the source of a string with its delimiters.
func stringLiteral(source []byte, end string) symbol {
	text, err := strconv.Unquote(`"` + asGoString.Replace(string(source[1:len(source)-len(end)])) + `"`)
	if err != nil {
		return symbol{}
	}
	return stringSymbol(text)
}

var plainScalar = regexp.MustCompile(`^(true|false|(0|[1-9]\d{0,14})(\.\d*[1-9])?)$`)

func literalSymbol(n *js.LiteralExpr) symbol {
	switch {
	case n.TokenType == js.StringToken:
		return stringLiteral(n.Data, `"`)
	case n.TokenType == js.NullToken:
		return undefined
	case plainScalar.Match(n.Data):
		return scalarSymbol(string(n.Data))
	}
	return symbol{}
}

func (e *evaluator) nameOf(property *js.PropertyName) symbol {
	switch {
	case property.Computed != nil:
		return e.eval(property.Computed)
	case property.Literal.TokenType == js.StringToken:
		return literalSymbol(&property.Literal)
	}
	return stringSymbol(string(property.Literal.Data))
}

func (e *evaluator) eval(expression js.IExpr) symbol {
	e.steps++
	if e.steps > maxEvaluationSteps {
		return symbol{}
	}
	switch n := expression.(type) {
	case nil:
		return undefined
	case *js.LiteralExpr:
		return literalSymbol(n)
	case *js.Var:
		if value, exists := e.locals[declared(n)]; exists || declared(n).Decl != js.NoDecl {
			return value
		}
		return e.global(string(declared(n).Data))
	case *js.GroupExpr:
		return e.eval(n.X)
	case *js.DotExpr:
		return e.member(e.eval(n.X), stringSymbol(n.Y.String()))
	case *js.IndexExpr:
		return e.member(e.eval(n.X), e.eval(n.Y))
	case *js.CallExpr:
		return e.call(n)
	case *js.FuncDecl:
		return symbol{kind: functionKind, params: n.Params, body: &n.Body}
	case *js.ArrowFunc:
		return symbol{kind: functionKind, params: n.Params, body: &n.Body}
	case *js.UnaryExpr:
		return e.unary(n)
	case *js.BinaryExpr:
		return e.binary(n)
	case *js.CondExpr:
		return e.choice(n)
	case *js.ObjectExpr:
		return e.object(n)
	case *js.TemplateExpr:
		var parts []symbol
		for _, part := range n.List {
			parts = append(parts, stringLiteral(part.Value, "${"), e.eval(part.Expr))
		}
		if n.Tag == nil {
			return e.concatenated(append(parts, stringLiteral(n.Tail, "`"))...)
		}
	case *js.NewExpr:
		if e.eval(n.X).is("Date") && (n.Args == nil || len(n.Args.List) == 0) {
			return builtin("Date()")
		}
	}
	e.skim(expression)
	return symbol{}
}

func (e *evaluator) choice(n *js.CondExpr) symbol {
	var values []symbol
	condition := e.eval(n.Cond)
	e.branch(condition, func() { values = append(values, e.guarded(e.eval(n.X))) }, func() { values = append(values, e.eval(n.Y)) })
	if len(values) == 1 {
		return values[0]
	}
	_, how := condition.truth()
	return merged(values[0], values[1], max(how, e.certainty()))
}

func (e *evaluator) object(n *js.ObjectExpr) symbol {
	object := symbol{kind: objectKind, fields: map[string]symbol{}}
	for _, property := range n.List {
		value := e.eval(property.Value)
		e.escape(value)
		if property.Name == nil || !e.nameOf(property.Name).isConstant() {
			object.kind = unknownKind
			continue
		}
		object.fields[e.nameOf(property.Name).text] = value
	}
	return object
}

func (e *evaluator) member(of, name symbol) symbol {
	switch {
	case !name.isConstant():
		e.escape(of)
	case of.is("responseHeaders"):
		return e.ofResponse("header", name.text)
	case of.is("environment") || of.is("globals"):
		return e.get(scopeNames[of.text], name)
	case of.kind == builtinKind:
		return e.global(of.text + "." + name.text)
	case of.isFromResponse() && name.text == "length":
		return presence
	case of.kind == jsonKind:
		part := symbol{kind: jsonKind}
		for _, path := range of.paths {
			part.paths = append(part.paths, path+stepSeparator+name.text)
		}
		return part
	case of.kind == objectKind:
		return of.fields[name.text]
	}
	return symbol{}
}

func (e *evaluator) unary(n *js.UnaryExpr) symbol {
	value := e.eval(n.X)
	switch n.Op {
	case js.NotToken:
		holds, how := value.truth()
		return map[certainty]symbol{certain: boolSymbol(!holds), ifPresent: presence}[how]
	case js.TypeofToken:
		if value.isFromResponse() {
			return presence
		}
	case js.AwaitToken:
		return value
	case js.PreIncrToken, js.PreDecrToken, js.PostIncrToken, js.PostDecrToken, js.DeleteToken:
		e.assign(n.X, symbol{})
	}
	return symbol{}
}

var comparison = regexp.MustCompile(`^([=!]==?|[<>]=?)$`)

func (e *evaluator) binary(n *js.BinaryExpr) symbol {
	operator, x := n.Op.String(), e.eval(n.X)
	if operator == "&&" || operator == "||" || operator == "??" {
		return e.logical(operator, x, n.Y)
	}
	y := e.eval(n.Y)
	switch {
	case comparison.MatchString(operator):
		return compared(operator, x, y)
	case operator == "=":
		e.assign(n.X, y)
		return y
	case strings.HasSuffix(operator, "="):
		e.assign(n.X, symbol{})
	case operator == "+" && (x.kind == stringKind || y.kind == stringKind):
		return e.concatenated(x, y)
	case operator == "*" && x.is("Math.random()") && y.kind == scalarKind:
		return symbol{kind: randomKind, text: y.text}
	case operator == "/" && x.text == nowInMilliseconds && y.text == "1000":
		return builtin("Date.now()/1000")
	case operator == "in" && y.kind == jsonKind:
		return presence
	}
	return symbol{}
}

func (e *evaluator) logical(operator string, x symbol, right js.IExpr) (y symbol) {
	holds, how := x.truth()
	if operator == "??" {
		holds = x.kind != undefinedKind
	}
	if how == certain && holds != (operator == "&&") && e.certainty() != uncertain {
		return x
	}
	e.under(how, func() { y = e.eval(right) })
	_, howRight := y.truth()
	switch {
	case how == certain:
		return y
	case how == uncertain:
		return symbol{}
	case operator == "&&" && y.isFromResponse():
		return y
	case operator != "&&" && x.kind == jsonKind && y.kind != presenceKind:
		x.optional = true
		either := merged(x, y, ifPresent)
		either.optional = false
		return either
	case howRight == uncertain:
		return symbol{}
	}
	return presence
}

// successMark matches what the envelope of a response is compared with to see whether the request has succeeded.
var successMark = regexp.MustCompile(`(?i)\n(success|ok|status|status_?code|code|result)=(true|false|success|ok|0|20\d)$`)

func compared(operator string, x, y symbol) symbol {
	isEquality, wantsEqual := operator[0] == '=' || operator[0] == '!', operator[0] == '='
	n, isNumber := y.integer()
	switch {
	case x.is(statusCode) && isNumber && isEquality:
		return boolSymbol((n/100 == 2) == wantsEqual)
	case x.is(statusCode) && isNumber:
		return boolSymbol(map[string]bool{"<": 200 < n, "<=": 200 <= n, ">": 200 > n, ">=": 200 >= n}[operator])
	case x.kind == presenceKind && y.isConstant() && n <= 1,
		x.kind == jsonKind && (y.isBlank() || successMark.MatchString(x.paths[0]+"="+y.text)):
		return presence
	case isEquality && x.isConstant() && y.isConstant() && x.kind == y.kind:
		return boolSymbol((x.text == y.text) == wantsEqual)
	case isEquality && y.isBlank() && (x.hasText() || x.isBlank()):
		return boolSymbol((x.kind == y.kind && x.isBlank()) == wantsEqual)
	}
	return symbol{}
}
