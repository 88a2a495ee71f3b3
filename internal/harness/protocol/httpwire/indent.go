package httpwire

import (
	"bytes"
	"encoding/json"
)

// Indent returns a body as a server in Go prints it for people. One that is not JSON stays as it is.
func Indent(body, indent string) string {
	var indented bytes.Buffer
	if json.Indent(&indented, []byte(body), "", indent) != nil {
		return body
	}
	return indented.String()
}
