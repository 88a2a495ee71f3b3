package kubernetes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

const (
	group    = "coordination.k8s.io"
	resource = "leases"
)

// status is the body of an error, with its fields in the order of kube-apiserver.
type status struct {
	Kind       string   `json:"kind"`
	APIVersion string   `json:"apiVersion"`
	Metadata   struct{} `json:"metadata"`
	Status     string   `json:"status"`
	Message    string   `json:"message"`
	Reason     string   `json:"reason,omitempty"`
	Details    details  `json:"details,omitzero"`
	Code       int      `json:"code"`
}

type details struct {
	Name       string  `json:"name,omitempty"`
	Group      string  `json:"group,omitempty"`
	Kind       string  `json:"kind,omitempty"`
	Causes     []cause `json:"causes,omitempty"`
	RetryAfter int     `json:"retryAfterSeconds,omitempty"`
}

type cause struct {
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message"`
	Field   string `json:"field,omitempty"`
}

func failure(code int, reason, message string) response {
	return response{code: code, mediaType: jsonType, summary: cmp.Or(reason, "error "+strconv.Itoa(code)),
		status: &status{Kind: "Status", APIVersion: "v1", Status: "Failure", Message: message, Reason: reason, Code: code}}
}

// failureOf returns an error about a Lease. The format has one verb, for the Lease's full name.
func failureOf(name string, code int, reason, format string) response {
	r := failure(code, reason, fmt.Sprintf(format, fmt.Sprintf("%s.%s %q", resource, group, name)))
	r.status.Details = details{Name: name, Group: group, Kind: resource}
	return r
}

func conflict(name, why string) response {
	r := failureOf(name, http.StatusConflict, "Conflict", "Operation cannot be fulfilled on %s: ")
	r.status.Message += why
	return r
}

func alreadyExists(l *lease) response {
	r := failureOf(l.name, http.StatusConflict, "AlreadyExists", "%s already exists")
	if l.namePrefix != "" {
		r.status.Message += ", the server was not able to generate a unique name for the object"
		r.status.Details.RetryAfter = 1
	}
	return r
}

func invalidValue(field string, value any, why string) cause {
	return cause{"FieldValueInvalid", fmt.Sprintf("Invalid value: %#v: %s", value, why), field}
}

func invalid(kind, name string, causes ...cause) response {
	var texts []string
	for _, c := range causes {
		texts = append(texts, c.Field+": "+c.Message)
	}
	all := strings.Join(texts, ", ")
	if len(causes) > 1 {
		all = "[" + all + "]"
	}
	r := failure(http.StatusUnprocessableEntity, "Invalid", fmt.Sprintf("%s.%s %q is invalid: %s", kind, group, name, all))
	r.status.Details = details{Name: name, Group: group, Kind: kind, Causes: causes}
	return r
}

// encode returns the whole body, or without [exactBodies] only its main fields.
func (s *status) encode(exact bool) string {
	if !exact {
		const format = `{"kind":"Status","apiVersion":"v1","status":"Failure","message":%q,"reason":%q,"code":%d}`
		return fmt.Sprintf(format, s.Message, s.Reason, s.Code)
	}
	return toJSON(s)
}

// toJSON is for values that can always be encoded.
func toJSON(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}
