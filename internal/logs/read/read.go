// Package read turns log files into operations. It gives a meaning to the records that package logfile
// yields, and keeps account of all that it had to skip or guess, because that could hide a violation.
//
// It works in two stages. First, each record is parsed on its own into an entry, starting at
// parseRecord in records.go. Then the passes in passes.go settle what only the whole log can show, and
// pair the entries into operations.
//
// The first stage sees a record as a view, whose fields have roles (schema.go). The methods of a view
// say what one record means and leave the log alone; those of the reader build the log.
package read

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/base/textfile"
	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/logfile"
	"locksim/internal/logs/logtime"
	"locksim/internal/logs/oplog"
)

// maxListed is the limit on the warnings and field names that are reported.
const maxListed = 30

// Sources reads logs and merges them by time. An error about a line is an [*Error].
func Sources(options Options, sources ...Source) (*Log, error) {
	if options.DropDuplicates {
		options.Order = cmp.Or(options.Order, ByTime)
	}
	r, err := newReader(options, sources)
	if err != nil {
		return nil, err
	}
	if r.fixed, err = newFormatReader(options, sources); err != nil {
		return nil, err
	}
	mayHide := make([]bool, len(sources))
	for r.source = range sources {
		if err := r.readSource(); err != nil {
			return nil, err
		}
		mayHide[r.source] = r.skippedAcquire
	}
	if r, err = r.chooseReader(); err != nil {
		return nil, err
	}
	r.noteEmptySources(mayHide)
	if len(r.entries) == 0 {
		return nil, r.noRecordsError()
	}
	if err := r.resolve(); err != nil {
		return nil, err
	}
	return r.log, nil
}

func newReader(options Options, sources []Source) (*reader, error) {
	schema, err := options.schema()
	if err != nil {
		return nil, err
	}
	r := &reader{
		Options: options, log: &Log{}, schema: schema, sources: sources, labels: sourceLabels(sources),
		names: newNameTable(), unknown: unknownEvents{seen: map[string]bool{}, waitOf: map[oplog.NameID]int{}},
		unsorted:   make([]bool, len(sources)),
		identities: map[string]*identity{}, hostOf: map[string]string{}, withoutID: map[oplog.NameID]oplog.NameID{},
	}
	r.times = logtime.Parser{Layout: options.TimeLayout, Zone: options.Zone, Unit: options.TimeUnit, Describe: r.describe}
	return r, nil
}

// entry is a parsed lock record.
type entry struct {
	oplog.Details
	at           int64
	source, line int32
	kind         logtime.Kind
	provenance   provenance
	// tentative marks an entry that the other records of its process may correct.
	tentative bool
}

// reader holds the state of one call of Sources.
type reader struct {
	Options
	log     *Log
	schema  *schema
	times   logtime.Parser
	names   nameTable
	entries []entry
	// fixed reads the messages of known libraries. It is nil in its own reader, whose log has FromLibrary set.
	fixed *formatReader

	sources []Source
	// labels are the process names of the sources, and source is the index of the current one.
	labels []string
	source int
	// firstSkipped is the first unrelated record, as an example for an error message.
	firstSkipped string
	// isMonitor reports that some skipped line is from the MONITOR command of Redis.
	isMonitor bool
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
	// fileOnlyError is set if the only file had to name a process. It applies if there is a second process.
	fileOnlyError error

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
	withoutID map[oplog.NameID]oplog.NameID
}

func (r *reader) readSource() error {
	source := r.sources[r.source]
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
	return nil
}

// noteEmptySources warns of the sources without entries. mayHide marks those that mention an acquire.
// With fixed messages that is no cause for doubt: a candidate that never wins mentions one.
func (r *reader) noteEmptySources(mayHide []bool) {
	hasEntries := make([]bool, len(r.sources))
	for i := range r.entries {
		hasEntries[r.entries[i].source] = true
	}
	for i, source := range r.sources {
		if !hasEntries[i] {
			r.warn("%s has no lock records that could be recognized.", source.Name)
			r.log.Unreliable = r.log.Unreliable || mayHide[i] && !r.log.FromLibrary
		}
	}
}

var errTooManyRecords = fmt.Errorf("the log has more than the limit of %d lock records: split it by lock or by time", oplog.MaxRecords)

// visit adds a record to the log, and decides what becomes of a damaged one.
func (r *reader) visit(record *logfile.Record) error {
	before := len(r.entries)
	err := r.parseRecord(record)
	collected := r.collected
	r.previousLine, r.collected = record.Text, false
	switch name := r.sources[r.source].Name; {
	case len(r.entries) > oplog.MaxRecords:
		return errTooManyRecords
	case err == nil && len(r.entries) == before && !collected:
		r.log.Skipped++
		r.skippedAcquire = r.skippedAcquire || mayHideAcquire(record.Text)
		r.firstSkipped = cmp.Or(r.firstSkipped, record.Text)
		r.isMonitor = r.isMonitor || isMonitorLine(record.Text)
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

// mayHideAcquire reports whether a skipped line mentions an acquire, or is binary.
func mayHideAcquire(text string) bool {
	return strings.Contains(strings.ToLower(text), "acquire") || strings.Contains(text, "\x00")
}

var monitorLine = regexp.MustCompile(`\d\.\d{6} \[\d+ \S+\] "`)

func isMonitorLine(text string) bool {
	return strings.Contains(text, `] "`) && monitorLine.MatchString(text)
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
	if r.isMonitor {
		return errors.New("this is the output of Redis's MONITOR, which has no replies, so a refused SET NX looks like a grant: " +
			"log in the clients instead")
	}
	if unused := r.schema.describeUnusedEvents(); unused != "" {
		return fmt.Errorf("no lock records. %s %s", unused, anomaly.EventMatching)
	}
	const define = "--event 'Got lock {lock}=acquired' --event 'Freed lock {lock}=released'"
	if len(r.unknown.names) > 0 {
		return fmt.Errorf("none of these events is recognized: %.200s; "+
			"say what they mean, as in --event NAME=acquired --event NAME=released", strings.Join(r.unknown.names, ", "))
	}
	if r.messages.firstGrant != "" {
		return fmt.Errorf("no lock records. %s Define the messages for a grant and a release, as in %s", r.messages.firstGrant, define)
	}
	return fmt.Errorf("no lock records in a log that starts with %.100q: %s; "+
		"map other names with --field, such as --field f=action, or define messages, as in %s", r.firstSkipped, want, define)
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
