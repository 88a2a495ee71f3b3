// Package declared is how a protocol says what it simulates.
//
// A protocol keeps a [List] for each kind of input, such as commands or settings, and passes every name that a program
// uses through [List.Check]. A name that nobody has thought of thus reaches the result, instead of being ignored in
// silence. docs/reference/simulated.md is generated from the same lists.
package declared

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"locksim/internal/harness/evidence"
)

// Support is what becomes of an input.
type Support uint8

const (
	// Untested input is accepted, but may act differently in production. It makes the test inconclusive if it touches the
	// lock or protected data. It is the zero value, so that a list which says nothing denies.
	Untested Support = iota
	// Simulated input acts as on a real server.
	Simulated
	// Harmless input cannot matter to a lock.
	Harmless
	// Listed input differs in a known way, which leaves the findings true. The result names it.
	Listed
	// Refused input gets an error, as it could in production. It is an [evidence.Miss].
	Refused
	// Fatal input makes its run unlike any in production, so that the run is not judged.
	Fatal
)

// Entry declares some names.
type Entry struct {
	Support Support
	// Names is separated by commas. In a name, "*" matches any text. NAME=VALUE is for [List.WithValue].
	Names string
	// Reason is a clause that justifies the support.
	Reason string
	// Faults holds the IDs of the faults under which Listed input differs. If it touches the lock or protected data, the
	// result calls these harmless only with the Assumption, or not at all if there is none.
	Faults     []string
	Assumption string
	// Unprovoked means that Untested input counts as Listed in a run with faults, which can make a correct program send it.
	Unprovoked bool
}

// Each returns the entry's names.
func (e Entry) Each() (names []string) {
	for name := range strings.SplitSeq(e.Names, ",") {
		names = append(names, strings.Join(strings.Fields(name), " "))
	}
	return names
}

// List declares one kind of input.
type List struct {
	// Title is its heading in the manual.
	Title string
	// Phrase is the format that makes a name the subject of a sentence. It is empty if the names are that already.
	Phrase      string
	IgnoresCase bool
	// Entries may overlap: an exact name wins, and then the first pattern.
	Entries []Entry
	// Others is for every name that no entry has.
	Others Entry

	indexing sync.Once
	exact    map[string]*Entry
	// patterns holds those of each entry.
	patterns []evidence.Patterns
}

// Server is all that a protocol declares.
type Server struct {
	Name  string
	Lists []*List
}

func (l *List) fold(name string) string {
	if l.IgnoresCase {
		return strings.ToLower(name)
	}
	return name
}

func (l *List) index() {
	l.exact, l.patterns = map[string]*Entry{}, make([]evidence.Patterns, len(l.Entries))
	for i, e := range l.Entries {
		for _, name := range e.Each() {
			if strings.Contains(name, "*") {
				l.patterns[i] = append(l.patterns[i], l.fold(name))
			} else {
				l.exact[l.fold(name)] = &l.Entries[i]
			}
		}
	}
}

func (l *List) lookup(name string) *Entry {
	l.indexing.Do(l.index)
	name = l.fold(name)
	if e := l.exact[name]; e != nil {
		return e
	}
	if i := slices.IndexFunc(l.patterns, func(p evidence.Patterns) bool { return p.Match(name) }); i >= 0 {
		return &l.Entries[i]
	}
	return &l.Others
}

// Support returns what becomes of a name, without reporting it.
func (l *List) Support(name string) Support { return l.lookup(name).Support }

// WithValue returns NAME=VALUE if the list has exactly that, and otherwise the name. So no value reaches a report
// unless a declaration spells it out: it might be a secret.
func (l *List) WithValue(name, value string) string {
	l.indexing.Do(l.index)
	if l.exact[l.fold(name+"="+value)] != nil {
		return name + "=" + value
	}
	return name
}

// Describe returns what the result calls a name.
func (l *List) Describe(name string) string {
	const longest = 200 // The program has chosen the name.
	return fmt.Sprintf(cmp.Or(l.Phrase, "%s"), fmt.Sprintf("%.*s", longest, name))
}

// TracingHeaders holds the names with which HTTP and gRPC clients trace a call.
const TracingHeaders = "Baggage, B3, X-B3-*, X-Datadog-*, *Correlation-Id, *Request-Id, *Trace*"
