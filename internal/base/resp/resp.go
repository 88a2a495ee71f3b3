// Package resp parses the commands and formats the replies of the Redis protocol.
package resp

import (
	"bytes"
	"strconv"
	"strings"
)

// Next returns the first command in data and what follows it, if that command
// is complete. Any line that does not start an array is an inline command.
func Next(data []byte) (command []string, rest []byte, ok bool) {
	line, rest, ok := bytes.Cut(bytes.TrimLeft(data, " \t\r\n"), []byte("\n"))
	if !ok {
		return nil, data, false
	}
	count, isArray := length(line, '*')
	if !isArray || count == 0 {
		return strings.FieldsFunc(string(line), func(r rune) bool { return r == ' ' || r == '\r' }), rest, true
	}
	for range count {
		if line, rest, ok = bytes.Cut(rest, []byte("\n")); !ok {
			return nil, data, false
		}
		size, isBulk := length(line, '$')
		if !isBulk {
			return []string{"(malformed)"}, nil, true
		}
		if len(rest)-2 < size {
			return nil, data, false
		}
		command, rest = append(command, string(rest[:size])), rest[size+2:]
	}
	return command, rest, true
}

func length(line []byte, prefix byte) (int, bool) {
	if len(line) == 0 || line[0] != prefix {
		return 0, false
	}
	n, err := strconv.Atoi(string(bytes.TrimSpace(line[1:])))
	return n, err == nil && n >= 0
}

// Bulk formats a string.
func Bulk(text string) string { return "$" + strconv.Itoa(len(text)) + "\r\n" + text + "\r\n" }

// Int formats an integer.
func Int(n int) string { return ":" + strconv.Itoa(n) + "\r\n" }

// Array formats a list of formatted values.
func Array(values ...string) string {
	return "*" + strconv.Itoa(len(values)) + "\r\n" + strings.Join(values, "")
}

// Strings formats a list of strings.
func Strings(texts ...string) string {
	values := make([]string, len(texts))
	for i, text := range texts {
		values[i] = Bulk(text)
	}
	return Array(values...)
}

// Map formats alternating formatted keys and values. Before RESP 3 a map is an array.
func Map(resp3 bool, pairs ...string) string {
	if !resp3 {
		return Array(pairs...)
	}
	return "%" + strconv.Itoa(len(pairs)/2) + "\r\n" + strings.Join(pairs, "")
}

// Push turns a formatted array into a message that the client did not ask for.
func Push(resp3 bool, array string) string {
	if !resp3 {
		return array
	}
	return ">" + array[1:]
}
