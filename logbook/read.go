package logbook

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"locksim/internal/base/escape"
	"locksim/internal/base/textfile"
	"locksim/internal/logs/logfile"
)

const (
	// maxRecords is the limit on lock records, which are all kept in memory.
	maxRecords = 10_000_000
	// maxListed is the limit on the warnings and field names that are reported.
	maxListed = 30
)

// Source is one log file.
type Source struct {
	// Name appears in warnings, and names the process of records that have none.
	Name   string
	Reader io.Reader
}

// Options settle what a log leaves ambiguous. The zero value detects everything.
type Options struct {
	// Fields maps a standard field, such as "process", to its name in the log. Nested fields are
	// written with dots. An empty name ignores the field.
	Fields map[string]string
	// Events maps an event name in the log to a recognized one, such as "acquired". An empty meaning
	// ignores the event. A name with * or a placeholder such as {lock} is a pattern for messages.
	Events map[string]string
	// Captures are patterns, such as "[{worker}]", that take fields from the text of any line.
	Captures []string
	// MarkerRemarks takes text after the lock name of a marker as a remark, unless it reads like an error.
	MarkerRemarks bool
	// TimeUnit and TermUnit are the units of times and TTLs that are bare numbers.
	TimeUnit, TermUnit time.Duration
	// TimeLayout is the format of times, as for time.Parse.
	TimeLayout string
	// Zone is the time zone of times that have none. The default is UTC.
	Zone *time.Location
	// Order decides between the lines of a process and their times where the two disagree.
	Order Order
	// DropDuplicates keeps only one of several records that are equal in time and content. It implies ByTime.
	DropDuplicates bool
	// SkipDamaged turns an unreadable lock record from an error into a warning.
	SkipDamaged bool
}

// Error is a problem with a line of a log.
type Error struct {
	// Source is the index of the log, from 0.
	Source int
	// Line counts from 1.
	Line int
	Err  error
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Read is [ReadSources] with default options.
func Read(sources ...io.Reader) (*Log, error) {
	named := make([]Source, len(sources))
	for i, r := range sources {
		named[i] = Source{fmt.Sprintf("log%d", i+1), r}
	}
	return ReadSources(Options{}, named...)
}

// ReadSources reads logs and merges them by time. An error about a line is an [*Error].
func ReadSources(options Options, sources ...Source) (*Log, error) {
	schema, err := newSchema(options.Fields)
	if err != nil {
		return nil, err
	}
	if schema.events, err = parseEventNames(options.Events); err != nil {
		return nil, err
	}
	if schema.patterns, err = parsePatterns(options.Events); err != nil {
		return nil, err
	}
	if schema.captures, err = parseCaptures(options.Captures); err != nil {
		return nil, err
	}
	if options.DropDuplicates {
		options.Order = cmp.Or(options.Order, ByTime)
	}
	r := &reader{
		Options: options, log: &Log{}, schema: schema, sources: sources, labels: sourceLabels(sources),
		names: newNameTable(), unknown: unknownEvents{seen: map[string]bool{}, waitOf: map[nameID]int{}},
		unsorted:   make([]bool, len(sources)),
		identities: map[string]*identity{}, hostOf: map[string]string{}, withoutID: map[nameID]nameID{},
	}
	for r.source = range sources {
		if err := r.readSource(); err != nil {
			return nil, err
		}
	}
	if len(r.entries) == 0 {
		return nil, r.noRecordsError()
	}
	r.dropLineIDs()
	r.reportUnknownEvents()
	if err := cmp.Or(schema.checkMappings(), schema.checkCaptures(), r.resolveProcesses(), r.resolveTimes()); err != nil {
		return nil, err
	}
	r.checkClaims()
	r.placeCutOffLines()
	r.dropBusinessEvents()
	if err := r.resolveMessages(); err != nil {
		return nil, err
	}
	r.noteSharedNames()
	r.sortEntries()
	r.findDuplicates()
	r.resolveTentative()
	r.checkResolution()
	r.pairEntries()
	r.nameLocks()
	r.nameResources()
	r.checkPermits()
	r.noteIgnoredTokens()
	r.log.linkOperations()
	return r.log, nil
}

// entry is a parsed lock record.
type entry struct {
	details
	at           int64
	source, line int32
	kind         timeKind
	provenance   provenance
	// tentative marks an entry that the other records of its process may correct.
	tentative bool
}

// reader holds the state of one ReadSources call.
type reader struct {
	Options
	log     *Log
	schema  *schema
	names   nameTable
	entries []entry

	sources []Source
	// labels are the process names of the sources, and source is the index of the current one.
	labels []string
	source int
	// dateLayout is the index in dateLayouts of the format that matched last.
	dateLayout int
	// firstSkipped is the first unrelated record, as an example for an error message.
	firstSkipped string
	// previousLine is the text of the record before the current one.
	previousLine string
	// collected reports that the current record holds only one line of a longer one.
	collected bool
	// skippedAcquire reports that a skipped record of the current source mentions an acquire, or is binary.
	skippedAcquire bool

	// identities holds the process names that a host or a worker may qualify.
	identities map[string]*identity
	// hostOf is the first host, or else file, of every other process name.
	hostOf        map[string]string
	warnedOfHosts bool
	// hostOnlyError is set if a host alone named a process. It applies if there is no second process.
	hostOnlyError error

	// usesEvents reports that some record had an event name such as "lock_acquired".
	usesEvents bool
	// These collect what can be decided only when all sources have been read.
	unknown  unknownEvents
	messages messageState
	verbKeys verbKeys
	claims   []claim
	// hasTentative reports that some entry is tentative.
	hasTentative bool
	// unsorted marks the sources whose lines are in no order of time.
	unsorted []bool
	// withoutID maps the process of a marker with an id to that without.
	withoutID map[nameID]nameID
}

func (r *reader) readSource() error {
	source, before := r.sources[r.source], len(r.entries)
	r.skippedAcquire, r.previousLine = false, ""
	in, err := textfile.NewReader(source.Reader)
	if err != nil {
		return &Error{r.source, 1, err}
	}
	for _, layer := range in.Layers {
		r.describe(layer)
	}
	switch line, err := logfile.Scan(in, r.schema.isColumn, r.visit); {
	case errors.Is(err, textfile.ErrTruncated) && r.SkipDamaged:
		r.warn("%s: %v, in line %d.", source.Name, err, line)
		r.log.Unreliable = true
	case errors.Is(err, textfile.ErrTruncated):
		return &Error{r.source, line, fmt.Errorf("%w (--skip-damaged reads the intact part)", err)}
	case err != nil:
		return &Error{r.source, line, err}
	}
	if len(r.entries) == before {
		r.warn("%s has no lock records that could be recognized.", source.Name)
		r.log.Unreliable = r.log.Unreliable || r.skippedAcquire
	}
	return nil
}

// visit adds a record to the log, and decides what becomes of a damaged one.
func (r *reader) visit(record *logfile.Record) error {
	before := len(r.entries)
	err := r.parseRecord(record)
	collected := r.collected
	r.previousLine, r.collected = record.Text, false
	switch name := r.sources[r.source].Name; {
	case len(r.entries) > maxRecords:
		return fmt.Errorf("the log has more than the limit of %d lock records: split it by lock or by time", maxRecords)
	case err == nil && len(r.entries) == before && !collected:
		r.log.Skipped++
		r.skippedAcquire = r.skippedAcquire || strings.Contains(strings.ToLower(record.Text), "acquire") || strings.Contains(record.Text, "\x00")
		r.firstSkipped = cmp.Or(r.firstSkipped, record.Text)
	case err == nil:
	case record.Unterminated && before > 0 && !errors.Is(err, errMixedEncodings):
		r.warn("%s: line %d is cut off at the end of the file and was skipped.", name, record.Line)
		r.noteCutOffLine(record)
	case r.SkipDamaged || errors.Is(err, errUnidentified):
		r.warn("%s: line %d was skipped: %v.", name, record.Line, err)
		r.log.Unreliable = true
	default:
		return err
	}
	return nil
}

func (r *reader) noRecordsError() error {
	const want = `want records with time, process, type and f, or "lock: acquired NAME" lines`
	if r.messages.unreadable != nil {
		return r.messages.unreadable
	}
	if r.log.Skipped == 0 && r.log.Unreliable {
		return fmt.Errorf("no readable lock records: %s", r.log.Warnings[0])
	}
	if r.log.Skipped == 0 {
		return errors.New("the log is empty: " + want)
	}
	const define = "--event 'Got lock {lock}=acquired' --event 'Freed lock {lock}=released'"
	if len(r.unknown.names) > 0 {
		return fmt.Errorf("none of these events is recognized: %.200s; say what they mean, as in --event NAME=acquired --event NAME=released", strings.Join(r.unknown.names, ", "))
	}
	if r.messages.firstGrant != "" {
		return fmt.Errorf("no lock records. %s Define the messages for a grant and a release, as in %s", r.messages.firstGrant, define)
	}
	return fmt.Errorf("no lock records in a log that starts with %.100q: %s; map other names with --field, such as --field f=action, or define messages, as in %s", r.firstSkipped, want, define)
}

func (r *reader) errorAt(e *entry, format string, args ...any) error {
	return &Error{int(e.source), int(e.line), fmt.Errorf(format, args...)}
}

func (r *reader) position(source, line int) string {
	return fmt.Sprintf("%s: line %d", escape.Line(r.sources[source].Name), line)
}

func (r *reader) describe(how string) { addOnce(&r.log.ReadAs, how) }

func (r *reader) warn(format string, args ...any) {
	addOnce(&r.log.Warnings, fmt.Sprintf(format, args...))
}

// addOnce adds text to a list for the user, which has no duplicates and a bounded length.
func addOnce(list *[]string, text string) {
	if len(*list) > maxListed || slices.Contains(*list, text) || slices.Contains(*list, escape.Line(text)) {
		return
	}
	if len(*list) == maxListed {
		text = "(more omitted)"
	}
	*list = append(*list, escape.Line(text))
}

// checkPermits warns if the records of a semaphore disagree about its capacity.
func (r *reader) checkPermits() {
	declared := map[nameID]int32{}
	for _, o := range r.log.operations {
		if o.permits == 0 || o.verb != acquire {
			continue
		}
		if other := declared[o.lock]; other != 0 && other != o.permits {
			r.log.Unreliable = true
			r.warn("Records of one semaphore give both %d and %d permits. The largest number is taken as its capacity.", other, o.permits)
			return
		}
		declared[o.lock] = o.permits
	}
}
