package resource

import (
	"encoding/json"
	"mime"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// graphQLDocument matches the beginning of a GraphQL document.
var graphQLDocument = regexp.MustCompile(`^\s*(#.*\s*)*(\{|(query|mutation|subscription|fragment)\b)`)

// opaqueAPI names the kind of API of a request whose operation and object are in its body, or is "". Nothing here can tell
// whether such a request reads, writes or is refused.
func opaqueAPI(r *http.Request, body []byte) string {
	if r.Method != http.MethodPost {
		return ""
	}
	if target := r.Header.Get("X-Amz-Target"); target != "" {
		service, _, _ := strings.Cut(strings.ReplaceAll(target, "_", "."), ".")
		return service
	}
	mediaType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // Without a type, the body may still tell.
	var batch []json.RawMessage
	if json.Unmarshal(body, &batch) == nil && len(batch) > 0 {
		body = batch[0]
	}
	var envelope struct{ Query, JSONRPC, OperationName string }
	isJSON := json.Unmarshal(body, &envelope) == nil
	form, err := url.ParseQuery(string(body))
	switch {
	case mediaType == "application/graphql", isJSON && (graphQLDocument.MatchString(envelope.Query) || envelope.OperationName != ""):
		return "GraphQL"
	case isJSON && envelope.JSONRPC != "":
		return "JSON-RPC"
	case mediaType == "application/soap+xml", len(r.Header.Values("SOAPAction")) > 0:
		return "SOAP"
	case err == nil && form.Has("Action") && form.Has("Version"):
		return "AWS"
	}
	return ""
}
