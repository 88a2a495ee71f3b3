package oplog

import "slices"

// Granted reports whether any process ever held a lock. If none did, the log proves nothing.
func (l *Log) Granted() bool {
	return slices.ContainsFunc(l.Operations, func(o Operation) bool { return o.Grants() })
}

// Has reports whether any operation has this verb.
func (l *Log) Has(v Verb) bool {
	return slices.ContainsFunc(l.Operations, func(o Operation) bool { return o.Verb == v })
}

// Termless reports whether some grant has no TTL in the log.
func (l *Log) Termless() bool {
	return slices.ContainsFunc(l.Operations, func(o Operation) bool { return o.Acquired() && o.TTL == 0 })
}

// Contended reports whether any lock is used by more than one process.
func (l *Log) Contended() bool {
	userOf := make([]NameID, len(l.Names))
	for i := range l.Operations {
		if o := &l.Operations[i]; o.Verb == Acquire || o.Grants() {
			if Differ(userOf[o.Lock], o.Process) {
				return true
			}
			userOf[o.Lock] = o.Process
		}
	}
	return false
}

// Processes returns the number of distinct processes.
func (l *Log) Processes() int {
	seen, count := make([]bool, len(l.Names)), 0
	for i := range l.Operations {
		if process := l.Operations[i].Process; !seen[process] {
			seen[process] = true
			count++
		}
	}
	return count
}

// ConcurrentWrites reports whether a write overlaps another access to its resource.
func (l *Log) ConcurrentWrites() bool {
	if !l.Has(Write) {
		return false
	}
	// These hold, by resource, the first instant after all accesses and all writes so far.
	accessed, written := make([]int64, len(l.Names)), make([]int64, len(l.Names))
	for i := range l.Operations {
		o := &l.Operations[i]
		if o.Outcome != Succeeded || !o.Accesses() {
			continue
		}
		if o.From < written[o.Resource] || o.Verb == Write && o.From < accessed[o.Resource] {
			return true
		}
		accessed[o.Resource] = max(accessed[o.Resource], o.To+1)
		if o.Verb == Write {
			written[o.Resource] = o.To + 1
		}
	}
	return false
}
