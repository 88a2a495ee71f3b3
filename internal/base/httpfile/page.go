package httpfile

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"

	"github.com/antchfx/htmlquery"
	"github.com/antchfx/xpath"
)

// A page has its CSRF token in a form, a meta tag or a script. An empty value counts as missing, since
// that is how XPath's string functions fail. The errors of the searches complete "the response".

// looksLikeXPath matches the start of an absolute path, a group or a call.
var looksLikeXPath = regexp.MustCompile(`^(/|[a-z-]*\()`)

func xpathPlaceholder(position int, expression string) (string, error) {
	if _, err := xpath.Compile(expression); err != nil {
		return "", fmt.Errorf("want an XPath such as //input[@name='csrf']/@value: %w", err)
	}
	return newPlaceholder("response", strconv.Itoa(position), "xpath", expression), nil
}

// searchXPath returns the value of an expression in an HTML page. That of several nodes is the text of the first.
func searchXPath(body []byte, expression string) (value string, err error) {
	defer func() {
		if r := recover(); r != nil { // That is how the library reports an argument of the wrong type.
			err = fmt.Errorf("cannot be searched for %s: %v", expression, r)
		}
	}()
	page, err := htmlquery.Parse(bytes.NewReader(body))
	if err != nil {
		return "", fmt.Errorf("is not HTML: %w", err)
	}
	compiled, err := xpath.Compile(expression)
	if err != nil {
		return "", fmt.Errorf("cannot be searched for %s: %w", expression, err)
	}
	switch result := compiled.Evaluate(htmlquery.CreateXPathNavigator(page)).(type) {
	case *xpath.NodeIterator:
		if result.MoveNext() {
			value = result.Current().Value()
		}
	case float64:
		value = strconv.FormatFloat(result, 'f', -1, 64)
	case string, bool:
		value = fmt.Sprint(result)
	}
	if value == "" {
		return "", fmt.Errorf("has no HTML value %s", expression)
	}
	return value, nil
}

// matchCall is JavaScript's match(/pattern/flags)[group], which a script has as one token. The flag g would change what [1] means.
const matchCall = `match\(\s*/((?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\[\\\n])+)/([ims]*)\s*\)(?:\?\.)?\[(\d)\]`

var matchToken = regexp.MustCompile("^" + matchCall + "$")

// matchPlaceholder takes a [matchToken]. It refuses a pattern that Go does not know, such as one with a lookbehind.
func matchPlaceholder(position int, token string) (text string, ok bool) {
	parts := matchToken.FindStringSubmatch(token)
	pattern, flags, group := parts[1], parts[2], parts[3]
	if flags != "" {
		pattern = "(?" + flags + ")" + pattern
	}
	_, err := regexp.Compile(pattern)
	return newPlaceholder("response", strconv.Itoa(position), "match", pattern, group), err == nil
}

// searchPattern returns a group of the first match.
func searchPattern(body []byte, pattern, group string) (string, error) {
	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return "", fmt.Errorf("cannot be searched for /%s/: %w", pattern, err)
	}
	value := compiled.Expand(nil, []byte("$"+group), body, compiled.FindSubmatchIndex(body))
	if len(value) == 0 {
		return "", fmt.Errorf("has no match for group %s of /%s/", group, pattern)
	}
	return string(value), nil
}
