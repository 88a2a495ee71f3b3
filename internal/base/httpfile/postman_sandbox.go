package httpfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/tdewolff/parse/v2/js"

	"locksim/internal/base/secret"
)

const statusCode = "pm.response.code"

var (
	scopeNames = map[string]scope{
		"globals": globalScope, "collectionVariables": collectionScope, "environment": environmentScope, "variables": localScope,
	}
	// modernNames translates the older API.
	modernNames = map[string]string{
		"postman.setEnvironmentVariable": "pm.environment.set", "postman.setGlobalVariable": "pm.globals.set",
		"postman.getEnvironmentVariable": "pm.environment.get", "postman.getGlobalVariable": "pm.globals.get",
		"postman.clearEnvironmentVariable": "pm.environment.unset", "postman.clearGlobalVariable": "pm.globals.unset",
		"postman.clearEnvironmentVariables": "pm.environment.clear", "postman.clearGlobalVariables": "pm.globals.clear",
		"postman.getResponseHeader": "pm.response.headers.get", "responseCode.code": statusCode,
	}
	scopeMethod = regexp.MustCompile(`^pm\.(globals|collectionVariables|environment|variables)\.(.+)$`)
	// grantsWrites matches the parts of the sandbox with which code can set any variable.
	grantsWrites = regexp.MustCompile(`^(eval|Function|postman|pm(\.require|\.(globals|collectionVariables|environment|variables)(\.set)?)?)$`)
	// mutator matches the methods that change an array or a request.
	mutator = regexp.MustCompile(`^(sort|reverse|shift|unshift|pop|push|splice|clear|insert|append|prepend|(add|remove|upsert|update|set).*)$`)
	// setCall matches a call that sets a variable, with the name if that is a constant.
	setCall = regexp.MustCompile(`\.set(?:\w+Variable)?\s*\((?:\s*["']([^"']+)["']\s*,)?`)

	nowInMilliseconds, nowInSeconds = newPlaceholder("time", "x"), newPlaceholder("time", "X")
	errScriptedRequest              = errors.New("a script changes the request in a way that cannot be followed: want the values in the request")
)

func (e *evaluator) global(name string) symbol {
	switch {
	case name == "undefined":
		return undefined
	case name == "tests":
		return symbol{kind: objectKind, fields: e.tests}
	case name == "responseBody":
		return e.ofResponse("body")
	case modernNames[name] != "":
		return builtin(modernNames[name])
	}
	return builtin(name)
}

func (e *evaluator) call(n *js.CallExpr) symbol {
	var callee, receiver symbol
	method := ""
	if dot, ok := n.X.(*js.DotExpr); ok {
		receiver, method = e.eval(dot.X), dot.Y.String()
		callee = e.member(receiver, stringSymbol(method))
	} else {
		callee = e.eval(n.X)
	}
	var args []symbol
	for _, arg := range n.Args.List {
		args = append(args, e.eval(arg.Value))
	}
	padded := append(slices.Clip(args), undefined, undefined)
	switch {
	case callee.kind == functionKind:
		return e.invoke(callee, args)
	case callee.kind == builtinKind:
		if result, known := e.callBuiltin(callee.text, padded[0], padded[1]); known {
			return result
		}
	case method == "set" && receiver.kind == unknownKind && padded[0].isConstant(): // It may be any scope.
		e.set(localScope, padded[0], symbol{})
	case method == "toString" && len(args) == 0:
		return e.concatenated(receiver)
	case method == "hasOwnProperty" && receiver.kind == jsonKind, method == "includes" && padded[0].is(statusCode):
		return presence
	}
	if mutator.MatchString(method) {
		e.mutate(receiver)
	}
	for _, value := range append(args, callee) {
		e.escape(value)
	}
	if receiver.kind == functionKind {
		e.escape(receiver)
	}
	return symbol{}
}

func (e *evaluator) mutate(object symbol) {
	clear(object.fields)
	e.mutated = e.mutated || object.kind == jsonKind
	if object.kind == builtinKind && strings.HasPrefix(object.text, "pm.request") {
		e.fail(errScriptedRequest)
	}
	for name, value := range e.locals {
		if object.is("Date()") && value.is("Date()") {
			e.locals[name] = symbol{}
		}
	}
}

func (e *evaluator) callBuiltin(name string, x, y symbol) (result symbol, known bool) {
	if parts := scopeMethod.FindStringSubmatch(name); parts != nil {
		return e.callScope(scopeNames[parts[1]], parts[2], x, y), true
	}
	document := symbol{kind: jsonKind, paths: []string{""}}
	switch name {
	case "console.log", "pm.expect":
		return symbol{}, true
	case "pm.test":
		if y.kind == functionKind {
			return e.invoke(y, nil), true
		}
	case "pm.response.json":
		return document, e.hasResponse
	case "JSON.parse":
		return document, e.hasResponse && x.text == e.ofResponse("body").text
	case "pm.response.text":
		return e.ofResponse("body"), true
	case "pm.response.headers.get":
		return e.ofResponse("header", x.text), x.isConstant()
	case "pm.cookies.get", "pm.response.cookies.get":
		return e.ofResponse(decodedInHeader, "Set-Cookie", "^"+regexp.QuoteMeta(x.text)+"=([^;]*)"), x.isConstant()
	case "pm.response.headers.has", "pm.cookies.has", "Array.isArray", "pm.response.to.have.status":
		return presence, e.hasResponse
	case "pm.request.headers.add", "pm.request.headers.upsert", "pm.request.addHeader", "pm.request.upsertHeader":
		key, value := x.fields["key"], x.fields["value"]
		e.scriptedHeaders = append(e.scriptedHeaders, header{key.text, value.text})
		return undefined, key.isConstant() && value.hasText() && e.certainty() == certain
	case "pm.sendRequest":
		e.note("what scripts send with pm.sendRequest is not sent")
	case "Object.assign", "_.assign", "_.merge", "_.set":
		e.mutate(x)
	case "String":
		return e.concatenated(x), true
	case "Date.now", "Date().getTime", "Date().valueOf":
		return scalarSymbol(nowInMilliseconds), true
	case "Date().toISOString":
		return stringSymbol(newPlaceholder("time", isoLayout)), true
	case "Math.random":
		return builtin("Math.random()"), true
	case "Math.floor", "Math.round":
		if x.kind == randomKind {
			return e.drawn(scalarKind, "$randomInt 0 "+x.text), true
		}
		return scalarSymbol(nowInSeconds), x.is("Date.now()/1000")
	case "require":
		return builtin("uuid"), x.text == "uuid"
	case "uuid", "uuid.v4", "crypto.randomUUID":
		return e.drawn(stringKind, "$guid"), true
	}
	return symbol{}, false
}

// drawn returns a dynamic variable of a .http file, which is unknown if its arguments are bad.
func (e *evaluator) drawn(kind symbolKind, name string) symbol {
	text, err := e.dynamic(name)
	if err != nil {
		return symbol{}
	}
	return symbol{kind: kind, text: text}
}

func (e *evaluator) callScope(in scope, method string, name, value symbol) symbol {
	switch method {
	case "get":
		return e.get(in, name)
	case "has":
		return compared("!==", e.get(in, name), undefined)
	case "replaceIn":
		outer := e.problem
		e.problem = nil
		text := e.resolve(name.text)
		isResolved := e.problem == nil && name.hasText()
		e.problem = outer
		if isResolved {
			return stringSymbol(text)
		}
	case "set":
		e.set(in, name, value)
	case "unset":
		if name.isConstant() || !e.Collecting {
			e.set(in, name, undefined)
		}
	case "clear":
		if !e.Collecting {
			e.spoilAll()
		}
	case "toObject", "toJSON":
	default:
		e.spoilAll()
	}
	return symbol{}
}

func (e *evaluator) get(in scope, name symbol) symbol {
	scopes := e.scopes[in : in+1]
	if in == localScope {
		scopes = e.scopes[:]
	}
	switch v, found := e.current(name.text, scopes); {
	case !name.isConstant() || v.unreadable:
		return symbol{}
	case !found:
		return undefined
	case v.numeric:
		return scalarSymbol(v.text)
	default:
		return stringSymbol(v.text)
	}
}

func (e *evaluator) set(in scope, key, value symbol) {
	if !key.isConstant() || key.text == anyName {
		e.spoilAll()
		return
	}
	name, guard := key.text, e.certainty()
	if e.Collecting && e.hasResponse && value.isBlank() { // Each request is run without the logout or clean-up before it.
		return
	}
	if e.isInherited && value.isFromResponse() && guard != certain && !e.item.isEntrance { // It waits for any response with the value.
		if secret.IsName(name) && len(e.assignments[name]) > 0 && !e.assignments[name][0].unreadable {
			e.note("{{%.60s}}, which a shared script looks for in every response, is taken from logins only", name)
			return
		}
		guard = uncertain
	}
	slot := fmt.Sprint(in, " ", name)
	old, isWritten := e.written[slot]
	if !isWritten {
		old = undefined
	}
	value = merged(old, e.guarded(value), guard)
	e.written[slot] = value
	if value.kind == undefinedKind {
		delete(e.scopes[in], name)
		return
	}
	text, ok := e.render(value)
	v := variable{setter: e.item, position: e.position, unreadable: !ok, numeric: value.kind != stringKind}
	if ok {
		v.text = e.frozen(text)
	}
	e.keepSecret(name, v.text)
	e.scopes[in][name] = v
	e.record(name, v)
}

// record notes an assignment for the requests before it. A login comes first, since a refresh needs the token that it sets.
func (e *evaluator) record(name string, v variable) {
	const enough = 8 // A shared script assigns once for each request, and only the first few can be chosen.
	all := e.assignments[name]
	switch i := slices.IndexFunc(all, func(old variable) bool { return old.position == v.position }); {
	case i >= 0:
		all[i] = v
	case v.text == "" && !v.unreadable:
	case e.item.isEntrance && !v.unreadable && len(all) > 0 && !all[0].setter.isEntrance:
		e.assignments[name] = slices.Insert(all, 0, v)
	case len(all) < enough:
		e.assignments[name] = append(all, v)
	}
}

// frozen replaces the time in a value that several requests use, such as the name in a registration and in its login.
// They are sent at different times, so a random time on the first simulated day stands for that of the script.
func (e *evaluator) frozen(text string) string {
	if e.instant == "" { // It is drawn in every pass, so that they number their draws alike.
		e.instant = e.drawn(scalarKind, "$randomInt 1767225600 1767312000").text
	}
	if !e.shared[e.position] {
		return text
	}
	return strings.NewReplacer(nowInSeconds, e.instant, nowInMilliseconds, e.instant+"000").Replace(text)
}

// spoilAll accounts for code that may have set any variable.
func (e *evaluator) spoilAll() {
	for in := range e.scopes {
		e.scopes[in] = map[string]variable{anyName: {setter: e.item, position: e.position, unreadable: true}}
	}
}

// giveUp accounts for a script that cannot be evaluated at all.
func (e *evaluator) giveUp(code string) {
	e.note("a script of %.60q is malformed or too long, so what it sets is unknown", e.item.name)
	for _, parts := range setCall.FindAllStringSubmatch(code, -1) {
		e.set(localScope, stringSymbol(parts[1]), symbol{})
	}
	if strings.Contains(code, "pm.request") {
		e.fail(errScriptedRequest)
	}
}
