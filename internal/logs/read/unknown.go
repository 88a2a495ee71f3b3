package read

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// unknownEvents collects the skipped records that seem to be about a lock.
type unknownEvents struct {
	// names are the event names, for display.
	names []string
	// strangers holds the first record of each process that may do something with a lock. It matters
	// only if no record of that process is recognized.
	strangers []stranger
	seen      map[string]bool
	// writes counts the messages that sound like writes, and release describes the first that sounds
	// like a release. Each matters only if no such operation is recognized.
	writes  anomaly.Set
	release string
	// waitOf is the index in Log.SkippedWaits of each process that has one.
	waitOf map[oplog.NameID]int
}

type stranger struct {
	process, example string
	// inferred reports that the process is only a worker, a PID, a host or a file.
	inferred bool
}

// noteUnknownEvent examines a record that was skipped.
func (r *reader) noteUnknownEvent(v view, message string) {
	name, hasLock := v.get(verbField), v.get(lockField) != ""
	if name == "" {
		r.noteUnknownMessage(v, message)
		return
	}
	event, _ := r.schema.parseEvent(name)
	lower := strings.ToLower(name)
	isAcquire := event.verb == oplog.Acquire && (v.get(processField) != "" || lockTopics.occurIn(lower))
	isWrite := v.mayBeWrite(lower)
	if !hasLock && !mentionsLock(splitWords(name)) && !isAcquire && !isWrite {
		if message != name {
			r.noteUnknownMessage(v, message) // The operation is about something else.
		}
		return
	}
	addOnce(&r.unknown.names, strings.Clone(name))
	r.noteRelease(v, lower, name)
	r.noteWait(v, lower, name)
	switch s := classify(name); {
	case s == likelyGrant, s == likelyWrite, isWrite,
		reportsGrant(strings.ToLower(v.get(typeField))), keyword(booleans, v.Get("acquired")) == oplog.Succeeded:
		r.log.Anomalies.Add(anomaly.UnknownEvent, func() string { return r.describeSkipped(v, name) })
	case s == unclear:
		r.addStranger(v, name)
	}
}

// noteUnknownMessage examines a skipped record without an event name. Its message usually comments
// on a lock record, but it may be all that its process logs.
func (r *reader) noteUnknownMessage(v view, message string) {
	lock := v.get(lockField)
	if strings.Contains(message, `{"`) || strings.Contains(message, "=") && lock+v.get(processField) == "" {
		return // It wraps another record, which has been examined.
	}
	if slices.ContainsFunc(v.Literals, isMetric) {
		return
	}
	if lock != "" && message != "" {
		addOnce(&r.unknown.names, strings.Clone(message))
	}
	if v.get(messageField) == "" && v.isLine() {
		message = v.Text
	}
	lower := strings.ToLower(message)
	words := lower
	if strings.Contains(lower, "lock") {
		words = splitWords(message)
	}
	isAboutLock := lock != "" || mentionsLock(words)
	isGrant := isAboutLock && reportsGrant(lower) && (lock != "" || mentionsLock(withoutLoggerNames(words)))
	isExplicit := isGrant && (mentionsLock(strings.ReplaceAll(words, "lock=", "")) || successStems.occurIn(lower))
	describe := func() string { return r.describeSkipped(v, message) }
	if isExplicit && r.messages.firstGrant == "" {
		r.messages.firstGrant = describe()
	}
	if !isExplicit && v.mayBeWrite(lower) {
		r.messages.unknown.Add(anomaly.UnknownEvent, describe)
		r.unknown.writes.Add(anomaly.UnknownEvent, describe)
	}
	text, saysGrant := message, isExplicit
	if !saysGrant {
		text, saysGrant = v.textThatSaysGrant(message, lower)
	}
	switch {
	case !saysGrant:
	case lock != "":
		r.addClaims(v, false, lock)
	default:
		r.addClaims(v, false, r.lockNamesIn(text)...)
	}
	if isExplicit {
		r.addClaims(v, true, anyLock)
	}
	r.noteWait(v, lower, message)
	if isGrant || lock != "" && classify(v.message()) != harmless {
		r.addStranger(v, cmp.Or(message, v.Text))
	}
	if isAboutLock || strings.Contains(lower, "unlock") {
		r.noteRelease(v, lower, message)
	}
}

// textThatSaysGrant looks for a grant in a record of unknown layout: the word "acquired" or "locked",
// or "acquire" and a success. It returns the text in which the name of the lock would be.
func (v view) textThatSaysGrant(message, lowerMessage string) (text string, found bool) {
	var words []string
	switch {
	case strings.Contains(lowerMessage, "acquire") || strings.Contains(lowerMessage, "locked "):
		if denials.occurIn(lowerMessage) || notAGrant.occurIn(lowerMessage) && !strings.Contains(lowerMessage, "acquired") {
			return "", false
		}
		text, words = message, strings.FieldsFunc(lowerMessage, func(c rune) bool { return c < 'a' || c > 'z' })
	case strings.Contains(v.Text, "cquire") || strings.Contains(v.Text, "CQUIRE"):
		for _, f := range v.Fields {
			words = append(words, f.Value)
		}
		text = strings.Join(words, " ")
	default:
		return "", false
	}
	var isAcquire, isSuccess bool
	for _, word := range words {
		e, _ := v.schema.parseEvent(word)
		isAcquire = isAcquire || e.verb == oplog.Acquire && (e.outcome == 0 || e.outcome == oplog.Succeeded)
		isSuccess = isSuccess || e == acquired || slices.Contains(successWords, strings.ToLower(word))
	}
	return text, isAcquire && isSuccess
}

func (v view) mayBeWrite(lowerName string) bool {
	hasToken := isDigits(v.get(tokenField))
	isWrite := writeStems.occurIn(lowerName) && (hasToken || v.get(resourceField) != "")
	isFencedChange := hasToken && (changeStems.occurIn(lowerName) || lowerName == "put" || lowerName == "set")
	return (isWrite || isFencedChange) && classify(lowerName) != harmless
}

func (r *reader) noteRelease(v view, lower, text string) {
	if r.unknown.release == "" && releaseStems.occurIn(lower) {
		r.unknown.release = r.describeSkipped(v, text)
	}
}

func (r *reader) describeSkipped(v view, name string) string {
	return fmt.Sprintf("%s: %.120q was skipped.", r.position(r.source, v.Line), name)
}

func (r *reader) addStranger(v view, name string) {
	s := stranger{process: cmp.Or(v.get(processField), v.Origin())}
	if s.inferred = s.process == ""; s.inferred {
		s.process = cmp.Or(v.get(workerField), v.get(pidField), v.get(hostField))
	}
	if s.process == "" && len(r.sources) > 1 {
		s.process = r.labels[r.source]
	}
	if s.process != "" && !r.unknown.seen[s.process] {
		s.process, s.example = strings.Clone(s.process), r.describeSkipped(v, name)
		r.unknown.seen[s.process], r.unknown.strangers = true, append(r.unknown.strangers, s)
	}
}

// reportUnknownEvents lists the skipped events, and the processes that logged nothing else. It needs
// the names of the processes as the log spells them.
func (r *reader) reportUnknownEvents() {
	u := &r.unknown
	if len(u.names) > 0 {
		r.warn("These events are not recognized and were skipped: %.200s.", strings.Join(u.names, ", "))
	}
	hasVerb := func(v oplog.Verb) bool {
		return slices.ContainsFunc(r.entries, func(e entry) bool { return e.Verb == v })
	}
	if u.release != "" && !hasVerb(oplog.Release) {
		r.log.Guesses = append(r.log.Guesses, Guess{"no lock was ever released", "No release was recognized. " + u.release +
			" Say what it means, as in --event 'Freed lock {lock}=released', or ignore it with nothing after the =."})
	}
	if !r.messages.read && !hasVerb(oplog.Write) {
		r.log.Anomalies.Merge(&u.writes)
	}
	r.forgetKnownProcesses()
	for _, s := range u.strangers {
		// Where records name their process, a host or a worker may belong to any of them.
		if u.seen[s.process] && (!s.inferred || r.log.InferredProcesses) {
			r.log.Anomalies.Add(anomaly.UnknownEvent, func() string { return s.example + " No record of its process was recognized." })
		}
	}
}

// forgetKnownProcesses removes from the strangers every name that is part of that of a process.
func (r *reader) forgetKnownProcesses() {
	seen := r.unknown.seen
	for i := 0; i < len(r.entries) && len(seen) > 0; i++ {
		e := &r.entries[i]
		if e.Outcome == oplog.Invoked {
			continue // Its process may report the result in unknown words.
		}
		name := r.names.Names()[e.Process]
		delete(seen, name)
		delete(seen, r.labels[e.source])
		if id := r.identities[name]; id != nil {
			name = cmp.Or(id.first, name)
		}
		for at, c := range name {
			if c == '/' {
				delete(seen, name[:at])
			}
		}
		for part := range strings.SplitSeq(name, "/") {
			delete(seen, part)
		}
	}
}
