package read

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/logs/oplog"
)

// identity tracks a name that several processes may share, such as PID 1 in containers.
type identity struct {
	// first is the first qualified form of the name, such as "host/1".
	first string
	// shared reports that a second form was seen, and bare that some record had no qualifier.
	shared, bare bool
}

// processOf returns the process of a record, or "" if nothing identifies it.
func (r *reader) processOf(v view, isMarker bool) string {
	process, mapped := r.inherited(v, processField), r.schema.mapped[processField] != ""
	// Python's logging puts the PID in "process", and that is the same in every container.
	isPID := !mapped && isDigits(process) && (isMarker || v.Get("levelname") != "")
	switch {
	case process != "" && !isPID && r.schema.mapped[workerField] != "" && v.get(workerField) != "":
		return r.namedProcess(v, process) + "/" + v.get(workerField)
	case process != "" && !isPID:
		return r.namedProcess(v, process)
	case process == "" && (mapped || len(v.candidates[processField]) > 0 && !isMarker):
		return "" // The field is missing or empty, so the record is damaged.
	}
	r.log.InferredProcesses = r.log.InferredProcesses || process == ""
	name := r.inferProcess(v, cmp.Or(process, r.inherited(v, pidField)), isMarker)
	if worker := v.get(workerField); worker != "" && worker != name {
		return r.distinguish(name, name+"/"+worker)
	}
	return r.distinguish(name, "")
}

// namedProcess returns the process for the value of a process field. A number is local to its host.
// Any other name may have moved, or the host may be that of the lock server, so the user decides.
func (r *reader) namedProcess(v view, name string) string {
	if strings.TrimPrefix(name, ":") == oplog.Nemesis {
		return name
	}
	host := cmp.Or(v.Origin(), r.inherited(v, hostField))
	isLocal := isDigits(name) || r.schema.mapped[hostField] != ""
	switch {
	case isLocal && host != "":
		return r.distinguish(name, host+"/"+name)
	case isLocal:
		// The files may be those of different containers, or rotated files of one.
		if len(r.sources) > 1 && r.moved(name, r.labels[r.source]) {
			r.warn("Process %.40q appears in several files and is taken as one. "+
				"If each file is a process, pass --field process= with no name.", name)
		}
		return r.distinguish(name, "")
	case host != "" && r.moved(name, host):
		r.warn("Process %.40q appears on %.40q and %.40q and is taken as one. "+
			"If each host runs its own, name the host's field with --field host=NAME.", name, r.hostOf[name], host)
	}
	return name
}

// moved records where a process was seen, and reports whether it is the first to have two places.
func (r *reader) moved(name, place string) bool {
	first, known := r.hostOf[name]
	if !known {
		r.hostOf[strings.Clone(name)] = strings.Clone(place)
	}
	if !known || first == place || r.warnedOfHosts {
		return false
	}
	r.log.InferredProcesses, r.warnedOfHosts = true, true
	return true
}

// inferProcess names the process of a record that has at most a PID.
func (r *reader) inferProcess(v view, pid string, isMarker bool) string {
	host, origin, worker := r.inherited(v, hostField), v.Origin(), v.get(workerField)
	switch {
	case origin != "":
		r.describe("one process per pod or container")
		origin = strings.TrimSuffix(origin, "/"+pid) // journald's origin ends with it.
	case host != "" && pid != "":
		r.describe("one process per host and PID")
		origin = host
	case len(r.sources) > 1 || isMarker && host+pid+worker == "":
		r.describe("one process per file")
		origin = r.labels[r.source]
	case host+pid != "":
		r.describe("one process per host or PID")
		if pid == "" && !isMarker && r.hostOnlyError == nil {
			r.hostOnlyError = &Error{r.source, v.Line, v.noProcessError("all records have the same host and no process")}
		}
		return host + pid
	case worker != "":
		r.describe("one process per worker")
		return worker
	}
	return strings.TrimSuffix(origin+"/"+pid, "/")
}

// fileAsProcess names the process of a library's message in the only file, such as the log of one pod.
func (r *reader) fileAsProcess(v view) string {
	if r.fileOnlyError == nil {
		r.describe("one process per file")
		r.fileOnlyError = &Error{r.source, v.Line, v.noProcessError("the record has no process")}
	}
	return r.labels[r.source]
}

// distinguish returns name for its first qualified form and for none, and otherwise that form.
// A name that only one process uses therefore stays as the log has it.
func (r *reader) distinguish(name, qualified string) string {
	id := r.identities[name]
	if id == nil {
		id = &identity{}
		r.identities[strings.Clone(name)] = id
	}
	switch id.first = cmp.Or(id.first, qualified); qualified {
	case "":
		id.bare = true
	case id.first:
	default:
		id.shared = true
		return qualified
	}
	return name
}

// resolveProcesses gives the first user of each shared name its qualified form too. It refuses a log
// whose only identity is a single host, because that does not tell the contenders apart. A library's
// messages need no identity, since one process of theirs never passes, but all or none must have one.
func (r *reader) resolveProcesses() error {
	renamed := map[oplog.NameID]oplog.NameID{}
	for _, name := range r.names.Names() {
		id := r.identities[name]
		if id == nil || !id.shared {
			continue
		}
		r.describe("processes told apart by host or worker")
		renamed[r.names.intern(name)] = r.names.intern(id.first)
		if id.bare {
			r.log.Unreliable = true
			r.warn("Some records of %.40q name no host or worker, and are taken as those of %.80q.", name, id.first)
		}
	}
	for i := range r.entries {
		e := &r.entries[i]
		e.Process = cmp.Or(renamed[e.Process], e.Process)
	}
	if slices.ContainsFunc(r.entries, func(e entry) bool { return e.Process != r.entries[0].Process }) {
		return r.fileOnlyError
	}
	if r.log.FromLibrary {
		return nil
	}
	return r.hostOnlyError
}

// noteSharedNames looks for signs that one name stands for several contenders: an ignored field
// for the thread, or a process that appears in several files, as replicas with one name do.
func (r *reader) noteSharedNames() {
	r.log.InferredProcesses = r.log.InferredProcesses || slices.ContainsFunc(r.log.Unused, threadLikeKey.MatchString)
	if len(r.sources) == 1 {
		return
	}
	sourceOf := slices.Repeat([]int32{oplog.None}, len(r.names.Names()))
	for i := range r.entries {
		if e := &r.entries[i]; e.Verb == oplog.Acquire {
			r.log.InferredProcesses = r.log.InferredProcesses || sourceOf[e.Process] != oplog.None && sourceOf[e.Process] != e.source
			sourceOf[e.Process] = e.source
		}
	}
}

// identifies reports whether key is a field that helps to tell the process of v.
func (r *reader) identifies(v view, key string) bool {
	hasRole := func(role role) bool { return slices.Contains(r.schema.keys[role], normalizeKey(key)) }
	if process := v.get(processField); process != "" {
		return hasRole(hostField) && (isDigits(process) || r.schema.mapped[hostField] != "") ||
			hasRole(workerField) && r.schema.mapped[workerField] != ""
	}
	origin := v.Origin()
	return hasRole(hostField) || hasRole(pidField) || hasRole(workerField) || origin != "" && v.Get(key) == origin
}

func (v view) noProcessError(problem string) error {
	var keys []string
	for i, f := range v.Fields {
		hasRole := slices.ContainsFunc(v.candidates[:], func(indexes []int) bool { return slices.Contains(indexes, i) })
		if !hasRole && f.Key != "" && !isNull(f.Value) && !strings.HasPrefix(f.Value, "{") {
			addOnce(&keys, f.Key)
		}
	}
	return fmt.Errorf("%s: pass %s, or give two or more files, one for each process", problem, processFlag(keys)+captureHint(v.hasText()))
}

var (
	processLikeKey = regexp.MustCompile(`(?i)thread|routine|proc|client|node|task|actor|holder|replica|member|container|who`)
	threadLikeKey  = regexp.MustCompile(`(?i)thread|routine|worker|^pid$`)
	loggerKey      = regexp.MustCompile(`(?i)level|severity|logger|caller|^(msg|message)$`)
)

// ProcessFlag suggests a --field flag that names the process, from the fields that were ignored.
func (l *Log) ProcessFlag() string {
	if i := slices.IndexFunc(l.Unused, threadLikeKey.MatchString); i >= 0 {
		return fmt.Sprintf("--field worker=%.80s", l.Unused[i]) // Thread names repeat across processes.
	}
	return processFlag(l.Unused) + captureHint(l.hasText)
}

func captureHint(hasText bool) string {
	if !hasText {
		return ""
	}
	return ", or capture it from the text, as in --capture '[{process}]' or --capture 'INFO {process} '"
}

// hasText reports whether v starts with text outside its fields, in which a name may stand.
func (v view) hasText() bool {
	if !v.isLine() {
		return v.Prefix != ""
	}
	firstWord, _, _ := strings.Cut(v.Text, " ")
	return !strings.Contains(firstWord, "=")
}

func processFlag(keys []string) string {
	keys = slices.DeleteFunc(slices.Clone(keys), loggerKey.MatchString)
	flag := "--field process=NAME"
	if i := slices.IndexFunc(keys, processLikeKey.MatchString); i >= 0 {
		flag = fmt.Sprintf("--field process=%.80s", keys[i])
		keys = slices.Delete(keys, i, i+1)
	}
	if len(keys) > 0 {
		flag += fmt.Sprintf(" (other fields in this log: %.200s)", strings.Join(keys, ", "))
	}
	return flag
}

func isDigits(text string) bool {
	return text != "" && !strings.ContainsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
}
