package httpfile

import (
	"regexp"
	"strconv"
	"strings"
)

// Caller is the variable that stands for the number of a request's sender. It stays in what [Read] returns.
const Caller = "{{$caller}}"

var contentLength = regexp.MustCompile(`(?m)^Content-Length: \d+`)

// From returns a request as a certain caller sends it.
func From(request string, caller int) string {
	if !strings.Contains(request, Caller) {
		return request
	}
	head, body, _ := strings.Cut(numbered(request, caller), "\r\n\r\n")
	return contentLength.ReplaceAllLiteralString(head, "Content-Length: "+strconv.Itoa(len(body))) + "\r\n\r\n" + body
}

func numbered(text string, caller int) string {
	return strings.ReplaceAll(text, Caller, strconv.Itoa(caller))
}
