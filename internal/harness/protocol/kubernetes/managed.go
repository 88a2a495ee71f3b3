package kubernetes

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// This file keeps the managedFields of a Lease in JSON, as the field manager of k8s.io/apimachinery does for an update.

// managedEntry says which fields a manager was the last to change.
type managedEntry struct {
	Manager    string    `json:"manager,omitempty"`
	Operation  string    `json:"operation"`
	APIVersion string    `json:"apiVersion"`
	Time       timestamp `json:"time,omitempty"`
	FieldsType string    `json:"fieldsType"`
	Fields     fieldSet  `json:"fieldsV1"`
}

// fieldSet is a set of paths. In JSON it is a tree, in which "." marks a member that has children.
type fieldSet map[string]bool

// separator precedes each element of a path.
const separator = "\n"

func (s fieldSet) MarshalJSON() ([]byte, error) {
	children := map[string]fieldSet{}
	for path := range s {
		if path == "" {
			continue
		}
		name, _, _ := strings.Cut(path[1:], separator)
		if children[name] == nil {
			children[name] = fieldSet{}
		}
		children[name][path[1+len(name):]] = true
	}
	if s[""] && len(children) > 0 {
		children["."] = fieldSet{}
	}
	return json.Marshal(children)
}

func (s *fieldSet) UnmarshalJSON(text []byte) error {
	var children map[string]fieldSet
	err := json.Unmarshal(text, &children)
	*s = fieldSet{}
	for name, child := range children {
		if name == "." {
			(*s)[""] = true
		} else if len(child) == 0 {
			(*s)[separator+name] = true
		}
		for path := range child {
			(*s)[separator+name+path] = true
		}
	}
	return err
}

// values returns the value of each field that can have a manager, by its path.
func (o *jsonLease) values() map[string]string {
	values := map[string]string{}
	set := func(value string, path ...string) { values[separator+strings.Join(path, separator)] = value }
	setItem := func(value, collection, item string) {
		set("", "f:metadata", collection)
		set(value, "f:metadata", collection, item)
	}
	for name, value := range gjson.Parse(toJSON(o.Spec)).Map() {
		set(value.Raw, "f:spec", "f:"+name)
	}
	if o.Metadata.GenerateName != "" {
		set(o.Metadata.GenerateName, "f:metadata", "f:generateName")
	}
	for name, value := range o.Metadata.Labels {
		setItem(value, "f:labels", "f:"+name)
	}
	for name, value := range o.Metadata.Annotations {
		setItem(value, "f:annotations", "f:"+name)
	}
	for _, name := range o.Metadata.Finalizers {
		setItem("", "f:finalizers", "v:"+toJSON(name))
	}
	for _, owner := range o.Metadata.OwnerReferences {
		setItem(toJSON(owner), "f:ownerReferences", `k:{"uid":`+toJSON(owner.UID)+"}")
	}
	return values
}

// managedBefore returns the entries that a write starts from: its own if they are valid, and otherwise the stored ones.
// An empty list or a single empty entry clears them.
func (o *jsonLease) managedBefore(stored []managedEntry) []managedEntry {
	sent := o.Metadata.ManagedFields
	isInvalid := func(e managedEntry) bool {
		return e.Operation != "Update" && e.Operation != "Apply" || e.APIVersion == "" || e.FieldsType != "FieldsV1"
	}
	switch {
	case len(sent) == 1 && toJSON(sent[0]) == toJSON(managedEntry{}):
		return nil
	case sent == nil || slices.ContainsFunc(sent, isInvalid):
		return stored
	}
	return sent
}

// managedAfter returns the entries that a write leaves. Current is nil if it creates the Lease.
func managedAfter(op operation, current *lease) (entries []managedEntry) {
	object := op.lease.object
	if object == nil {
		return nil
	}
	earlier := object.managedBefore(orZero(current).managed)
	if current != nil && len(earlier) == 0 { // A Lease that has no entry never gets one.
		return nil
	}
	before, after := cmp.Or(orZero(current).object, &jsonLease{}).values(), object.values()
	own := managedEntry{op.manager, "Update", apiVersion, timestampOf(op.received), "FieldsV1", fieldSet{}}
	for path, value := range after {
		if old, existed := before[path]; !existed || old != value {
			own.Fields[path] = true
		}
	}
	changed := maps.Clone(own.Fields)
	for _, e := range earlier {
		e.Fields = maps.Clone(e.Fields)
		maps.DeleteFunc(e.Fields, func(path string, _ bool) bool {
			_, existed := before[path]
			_, exists := after[path]
			return changed[path] || existed && !exists
		})
		if len(changed) > 0 && e.Manager == own.Manager && e.Operation == own.Operation {
			maps.Copy(own.Fields, e.Fields)
		} else {
			entries = append(entries, e)
		}
	}
	entries = slices.DeleteFunc(append(entries, own), func(e managedEntry) bool { return len(e.Fields) == 0 })
	slices.SortStableFunc(entries, func(a, b managedEntry) int {
		return cmp.Or(cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Time, b.Time), cmp.Compare(a.Manager, b.Manager))
	})
	return entries
}

// haveSameOwners ignores the times, for which alone the server stores no new version.
func haveSameOwners(a, b []managedEntry) bool {
	return slices.EqualFunc(a, b, func(a, b managedEntry) bool { return a.Manager == b.Manager && maps.Equal(a.Fields, b.Fields) })
}

// timestamp is a time in UTC, in whole seconds.
type timestamp string

func timestampOf(t time.Time) timestamp { return timestamp(t.UTC().Format(time.RFC3339)) }

func (t *timestamp) UnmarshalJSON(text []byte) error {
	return decodeTime(text, time.RFC3339, (*string)(t))
}
