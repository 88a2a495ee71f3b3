package trial

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// A join is a place where YAML has replaced a line break with a space, as it does in every text but
// a literal block (|). A comment in head then extends over tail.
type join struct {
	// head is the decoded line up to the break, and tail is the source line after it.
	head, tail string
}

// joins returns the line breaks that YAML has removed from the text at node.
func joins(node ast.Node) []join {
	if block, ok := node.(*ast.LiteralNode); ok {
		if block.Start.Type == token.LiteralType {
			return nil
		}
		node = block.Value
	}
	text, ok := node.(*ast.StringNode)
	if !ok {
		return nil
	}
	var found []join
	offset := 0
	for line := range strings.Lines(text.Token.Origin) {
		line = strings.Trim(line, " \t\r\n\"'")
		verbatim := line
		if i := strings.IndexAny(line, "\\'\t"); i >= 0 { // An escape is spelled differently once decoded.
			verbatim = line[:i]
		}
		i := strings.Index(text.Value[offset:], verbatim)
		if i < 0 || verbatim == "" {
			continue
		}
		before := text.Value[:offset+i]
		if head := before[strings.LastIndexByte(before, '\n')+1:]; strings.TrimSpace(head) != "" {
			found = append(found, join{head, line})
		}
		offset += i + len(verbatim)
	}
	return found
}

var (
	// faultStart matches a line that begins with an anchor, even a misspelled one.
	faultStart = regexp.MustCompile(`^(?i:(at|before|after)\s+[\d.]|\pL+\s+\S+#\d)`)
	// faultEnd matches a line that holds only the optional end of a fault.
	faultEnd = regexp.MustCompile(`^(\d[\pL\d.]*(\s+wall)?|wall)\s*(#|$)`)
	// faultComment and sqlComment match a line that ends in a comment.
	faultComment = regexp.MustCompile(`(^|\s)#`)
	sqlComment   = regexp.MustCompile(`^([^']|'[^']*')*--`)
)

// checkFoldedSchedule refuses a schedule in which two faults, or a comment and a fault, have become
// one line. A single fault or comment may be wrapped.
func checkFoldedSchedule(node ast.Node) error {
	for _, j := range joins(node) {
		if faultStart.MatchString(j.tail) || faultEnd.MatchString(j.tail) && faultComment.MatchString(j.head) {
			return at(node, fmt.Errorf(`YAML joins %.200q to the line above it: want "schedule: |", with one fault per line below it`, j.tail))
		}
	}
	return nil
}

// checkFoldedSQL refuses the options of a database if a comment has swallowed a line of SQL.
func checkFoldedSQL(resource ast.Node) error {
	for _, node := range ast.Filter(ast.StringType, resource) {
		for _, j := range joins(node) {
			if sqlComment.MatchString(j.head) && !strings.HasPrefix(j.tail, "--") {
				return at(node, fmt.Errorf("YAML joins %.200q to the SQL comment above it: want | instead of > or quotes", j.tail))
			}
		}
	}
	return nil
}
