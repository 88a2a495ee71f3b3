package read

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"locksim/internal/logs/logfile"
)

// role is the meaning of a field.
type role int

const (
	timeField role = iota
	processField
	typeField
	verbField
	lockField
	resourceField
	termField
	tokenField
	ownerField
	modeField
	permitsField
	messageField
	hostField
	pidField
	workerField
	roleCount
)

// defaultKeys lists the keys of each role in order of preference, as normalizeKey writes them. The
// first is the standard name.
var defaultKeys = [roleCount][]string{
	timeField: {
		"time", "timestamp", "ts", "t", "asctime", "datetime", "timemillis", "instant", "created", "date",
		"record.time.timestamp", "timeunixnano", "realtimetimestamp",
	},
	processField:  {"process"},
	typeField:     {"type", "outcome", "result", "status", "phase", "success", "succeeded", "ok"},
	verbField:     {"f", "op", "operation", "action", "event"},
	lockField:     {"lock", "lockname", "lockkey", "lock.name", "lock.key"},
	resourceField: {"resource"},
	termField:     {"term", "ttl", "termms", "ttlms", "ttlmillis", "leasems", "termseconds", "ttlseconds", "ttlsec", "leaseduration"},
	tokenField:    {"token", "fencingtoken", "fencetoken", "fence"},
	ownerField:    {"owner"},
	modeField:     {"mode"},
	permitsField:  {"permits"},
	messageField: {
		"message", "msg", "log", "textpayload", "line", "body", "text", "content", "raw", "event", "m",
		"jsonpayload.message", "jsonpayload.msg", "fields.message", "source.message", "source.log",
	},
	hostField:   {"host", "hostname", "host.name", "host.hostname", "instance", "instanceid", "machinename", "source.host.name"},
	pidField:    {"pid", "process.pid", "processid", "record.process.id"},
	workerField: {"worker", "workerid", "workername"},
}

// jepsenKeys are the other fields of a Jepsen history. They are not reported as ignored.
var jepsenKeys = []string{"index", "value", "error", "exception", "node"}

// normalizeKey makes lock_name, lockName and "Lock Name" equal.
func normalizeKey(key string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || r == '@' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, key)
}

// schema assigns roles to the fields of records.
type schema struct {
	// unusedEvents holds the names in Options.Events that no record has had, by their eventKey.
	unusedEvents map[string]string
	// definesSomeRecord reports that Options.Events has given some record its operation.
	definesSomeRecord bool
	keys              [roleCount][]string
	// mapped holds the names that the user gave, and found whether any record had such a field.
	mapped [roleCount]string
	found  [roleCount]bool
	// events holds the event names that the user defined, as eventKey writes them.
	events map[string]event
	// patterns are the definitions that have placeholders, longest first.
	patterns []messagePattern
	captures []capture
	// lastEvent is the latest result of parseEvent.
	lastEvent parsedEvent
	// layouts caches the assignment for each sequence of keys, of which a log has few.
	layouts   map[string]*layout
	signature []byte
}

const maxCachedLayouts = 1024

// layout is the assignment of roles for one sequence of keys.
type layout struct {
	// candidates holds the indexes of the fields that may fill each role, best first.
	candidates [roleCount][]int
	// explicit marks the fields that have their role by its standard name or by the user's mapping.
	// A bad value in one of them is an error; under a guessed name it may mean something else.
	explicit []bool
	// guessed lists the fields that addNestedDetails found.
	guessed  []int
	reported bool
}

func newSchema(mappings map[string]string) (*schema, error) {
	s := &schema{keys: defaultKeys, layouts: map[string]*layout{}}
	var standard []string
	for _, keys := range defaultKeys {
		standard = append(standard, keys[0])
	}
	for _, name := range slices.Sorted(maps.Keys(mappings)) {
		index := slices.IndexFunc(defaultKeys[:], func(keys []string) bool { return slices.Contains(keys, name) })
		if index < 0 {
			return nil, fmt.Errorf("--field %s: want one of %s before the =", name, strings.Join(standard, ", "))
		}
		s.mapped[index], s.keys[index] = mappings[name], nil
		if mappings[name] != "" {
			s.keys[index] = []string{normalizeKey(mappings[name]), standard[index]}
		}
	}
	return s, nil
}

// checkMappings catches a mistyped field name, which would otherwise change the verdict silently.
func (s *schema) checkMappings() error {
	for role, key := range s.mapped {
		if key != "" && !s.found[role] {
			return fmt.Errorf("--field %s=%s: no record has a field %q", defaultKeys[role][0], key, key)
		}
	}
	return nil
}

func (s *schema) isColumn(name string) bool {
	name = normalizeKey(name)
	return slices.ContainsFunc(s.keys[:], func(keys []string) bool { return slices.Contains(keys, name) })
}

// view is a record whose fields are accessed by role.
type view struct {
	*logfile.Record
	*layout
	schema *schema
}

func (s *schema) view(record *logfile.Record) view {
	s.signature = s.signature[:0]
	for _, f := range record.Fields {
		s.signature = append(append(s.signature, f.Key...), 0xff) // UTF-8 never contains 0xff.
	}
	l := s.layouts[string(s.signature)]
	if l == nil || len(l.explicit) != len(record.Fields) {
		if len(s.layouts) == maxCachedLayouts {
			clear(s.layouts)
		}
		l = s.newLayout(record.Fields)
		s.layouts[string(s.signature)] = l
	}
	return view{record, l, s}
}

// with returns a view of v's record with more fields.
func (v view) with(fields []logfile.Field) view {
	record := *v.Record
	record.Fields = slices.Concat(record.Fields, fields)
	return v.schema.view(&record)
}

func (s *schema) newLayout(fields []logfile.Field) *layout {
	l := &layout{explicit: make([]bool, len(fields))}
	keys, indexOf := make([]string, len(fields)), map[string]int{}
	for i, f := range fields {
		keys[i] = normalizeKey(f.Key)
		if f.Key == "_type" && f.Value == "_doc" {
			continue // This is Elasticsearch's document type.
		}
		// The last of two equal keys wins, but "_type" does not displace "type".
		if earlier, ok := indexOf[keys[i]]; !ok || len(f.Key) <= len(fields[earlier].Key) {
			indexOf[keys[i]] = i
		}
	}
	groups := s.groups(keys)
	for role, names := range s.keys {
		for rank, name := range names {
			for _, group := range groups {
				i, ok := indexOf[group+name]
				if !ok || group == "" && len(groups) > 1 && isGroup(keys, i) && role != int(timeField) {
					continue
				}
				l.candidates[role] = append(l.candidates[role], i)
				l.explicit[i] = l.explicit[i] || rank == 0 && role != int(messageField)
				s.found[role] = s.found[role] || rank == 0
			}
		}
	}
	s.addNestedDetails(l, groups[0], keys, indexOf)
	// An object that describes a lock or a host has more in it than the name.
	for _, role := range [...]role{lockField, hostField} {
		if named := l.candidates[role]; len(named) > 1 && isGroup(keys, named[0]) {
			l.candidates[role] = named[1:]
		}
	}
	if named := l.candidates[processField]; len(named) == 1 && slices.Contains(keys, keys[named[0]]+".pid") {
		l.candidates[processField] = nil
	}
	return l
}

// detailGroups are the objects in which a record may have the details of its event.
var detailGroups = []string{
	"lock.", "lease.", "data.", "details.", "attributes.", "fields.", "extra.", "context.", "ctx.", "meta.", "metadata.", "properties.",
}

// addNestedDetails finds the fields that are nested deeper than the operation, as in
// {"event":"lock_acquired","lock":{"name":"x","token":7}}.
func (s *schema) addNestedDetails(l *layout, outer string, keys []string, indexOf map[string]int) {
	for _, role := range [...]role{lockField, resourceField, termField, tokenField, permitsField} {
		for _, group := range detailGroups {
			// A job may have a TTL or permits of its own.
			isAboutLock := group == "lock." || group == "lease." ||
				slices.ContainsFunc(l.candidates[lockField], func(i int) bool { return strings.HasPrefix(keys[i], outer+group) })
			if !isAboutLock && (role == termField || role == permitsField) {
				continue
			}
			for _, name := range s.keys[role] {
				if i, ok := indexOf[outer+group+name]; ok && !isGroup(keys, i) && !slices.Contains(l.candidates[role], i) {
					l.candidates[role], l.guessed = append(l.candidates[role], i), append(l.guessed, i)
				}
			}
		}
	}
}

// isGroup reports whether field i is an object, whose own fields follow it.
func isGroup(keys []string, i int) bool {
	return i+1 < len(keys) && strings.HasPrefix(keys[i+1], keys[i]+".")
}

// groups returns the key prefixes under which to look for fields. Loggers and collectors often nest
// the user's fields in an object, such as "extra" or "jsonPayload"; it is the one that contains f,
// or else the lock, or else Splunk's raw line.
func (s *schema) groups(keys []string) []string {
	for _, name := range slices.Concat(s.keys[verbField], s.keys[lockField], []string{"raw"}) {
		if i := slices.Index(keys, name); i >= 0 && !isGroup(keys, i) {
			break
		}
		for _, key := range keys {
			if strings.HasSuffix(key, "."+name) {
				return []string{strings.TrimSuffix(key, name), ""}
			}
		}
	}
	return []string{""}
}

// lookup returns the best field that has a value for a role, and whether its name is explicit.
func (v view) lookup(r role) (field logfile.Field, explicit bool) {
	for _, i := range v.candidates[r] {
		if !isNull(v.Fields[i].Value) {
			return v.Fields[i], v.explicit[i]
		}
	}
	return logfile.Field{}, false
}

func (v view) get(r role) string {
	field, _ := v.lookup(r)
	return field.Value
}

// isGuessed reports whether the best field for a role is one that addNestedDetails found.
func (v view) isGuessed(r role) bool { return slices.Contains(v.guessed, v.candidates[r][0]) }

// isLine reports whether v is a line of text, with or without key=value pairs.
func (v view) isLine() bool { return v.Format == logfile.Text || v.Format == logfile.Logfmt }

func isNull(value string) bool {
	switch value {
	case "", "null", "NULL", "<nil>", "nil", "None", "undefined", `\N`, "-", "N/A", "n/a", "NA", "NaN", "#N/A":
		return true
	}
	return false
}

// reportFields records, once per layout, which fields were renamed and which were ignored.
func (r *reader) reportFields(v view, alsoUsed func(key string) bool, roles ...role) {
	if v.reported {
		return
	}
	v.reported = true
	used := make([]bool, len(v.Fields))
	for _, role := range roles {
		if len(v.candidates[role]) == 0 {
			continue
		}
		i := v.candidates[role][0]
		used[i] = true
		if key, standard := v.Fields[i].Key, defaultKeys[role][0]; normalizeKey(key) != standard && role != messageField {
			r.describe(fmt.Sprintf("%s from %q", standard, key))
		}
	}
	for i, f := range v.Fields {
		top, _, _ := strings.Cut(f.Key, ".")
		if !used[i] && f.Key != "" && !alsoUsed(top) && !strings.HasPrefix(f.Value, `{"`) {
			addOnce(&r.log.Unused, f.Key)
		}
	}
}
