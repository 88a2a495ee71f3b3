package logfile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// maxEnvelopeFields bounds the fields of a record that its list's elements inherit, because each
// element searches them all.
const maxEnvelopeFields = 64

// IsList reports whether the value of one of r's fields is a JSON array that may hold records.
func (r *Record) IsList(value string) bool {
	if r.Format != JSON || !strings.HasPrefix(value, "[") || !strings.Contains(value, `"`) {
		return false
	}
	length, err := objectLength(value) // A string may be nested deeper than its record.
	return err == nil && length == len(value) && gjson.Valid(value)
}

// UnwrapList visits the elements of list, for which IsList is true. Log services return their results
// in such lists: as objects, as lines, as a time and a line (Loki), or as named values (CloudWatch
// Logs Insights).
func (r *Record) UnwrapList(list string, visit Visitor) error {
	envelope := *r
	envelope.Text, envelope.Fields = r.Prefix, r.Fields[:min(len(r.Fields), maxEnvelopeFields)]
	s := &scanner{visit: visit, wrapper: &envelope, line: r.Line, open: r.open}
	elements := gjson.Parse(list).Array()
	if n := len(elements); n > 1 && elements[0].IsArray() && elements[0].Get("0").Int() > elements[n-1].Get("0").Int() {
		slices.Reverse(elements) // Loki returns the newest first, which would take multi-line objects apart.
	}
	for _, element := range elements {
		var err error
		if element.IsArray() {
			err = visit(s.rowRecord(element))
		} else {
			err = s.parseLine(element.String())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rowRecord returns the record for an element that is itself a list.
func (s *scanner) rowRecord(row gjson.Result) *Record {
	r := s.newRecord(JSON, row.Raw)
	switch first, second := row.Get("0"), row.Get("1"); {
	case first.IsObject():
		r.addPairs("", row)
	case second.Type == gjson.String && strings.Trim(first.String(), "0123456789") == "":
		r.Fields = append(r.Fields, Field{"timestamp", first.String()}, Field{"line", second.Str})
	}
	return r
}

// addPairs adds the fields in a list such as [{"key":"lock","value":"invoices"}].
func (r *Record) addPairs(prefix string, list gjson.Result) {
	for _, pair := range list.ForEach {
		if key := cmp.Or(pair.Get("key").Str, pair.Get("field").Str); key != "" {
			r.addValue(prefix+key, pair.Get("value"))
		}
	}
}

// untyped returns the scalar in an OpenTelemetry value such as {"stringValue":"x"}, and any other
// value as it is.
func untyped(value gjson.Result) gjson.Result {
	for key, scalar := range value.ForEach {
		switch key.Str {
		case "stringValue", "intValue", "doubleValue", "boolValue":
			return scalar
		}
		break
	}
	return value
}
