package audit

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// lockPrefixes are what one service puts before a key and another leaves out of its log.
var lockPrefixes = []string{"lock:", "locks:", "lock/", "locks/", "/locks/"}

// plainName removes the differences that a reader of two lock names would overlook.
func plainName(name string) string {
	if strings.ContainsFunc(name, func(c rune) bool { return c >= utf8.RuneSelf }) {
		name = norm.NFKC.String(name)
	}
	name = strings.TrimFunc(strings.ToLower(name), func(c rune) bool { return c == ' ' || c == '.' || c == ',' || c == '"' || c == '\'' })
	for _, prefix := range lockPrefixes {
		name = strings.TrimPrefix(name, prefix)
	}
	return name
}

// auditLockNames reports a grant during another's hold of a lock with almost the same name.
func (a *auditor) auditLockNames() {
	similar := similarLocks(&a.Log.Log)
	for i := 0; i < len(a.Operations) && len(similar) > 0; i++ {
		o := &a.Operations[i]
		if !a.OpensGrant(int32(i)) {
			continue
		}
		for _, lock := range similar[o.Lock] {
			rival := a.rival(o.Process, lock, oplog.Exclusive, o.To, o.To+1)
			if o.IsMutex() {
				rival = a.rivalInAnyMode(o.Process, lock, o.To, o.To+1)
			}
			if rival != oplog.None {
				a.found.Add(anomaly.SimilarLocks, func() string {
					return fmt.Sprintf("%s acquires %+q at %s, while %s holds %+q.",
						a.Names[o.Process], a.Names[o.Lock], seconds(o.To), a.Names[a.Operations[rival].Process], a.Names[lock])
				})
			}
		}
	}
}

// similarLocks returns, by lock, some others with the same plain name.
func similarLocks(l *oplog.Log) map[oplog.NameID][]oplog.NameID {
	if !slices.ContainsFunc(l.Operations, func(o oplog.Operation) bool {
		return o.Verb == oplog.Acquire && plainName(l.Names[o.Lock]) != l.Names[o.Lock]
	}) {
		return nil
	}
	// Sorted hashes take far less memory than a map of a million names.
	type hashed struct {
		hash uint64
		lock oplog.NameID
	}
	var locks []hashed
	seen, seed := make([]bool, len(l.Names)), maphash.MakeSeed()
	for i := range l.Operations {
		if lock := l.Operations[i].Lock; lock != 0 && !seen[lock] {
			seen[lock], locks = true, append(locks, hashed{maphash.String(seed, plainName(l.Names[lock])), lock})
		}
	}
	slices.SortFunc(locks, func(a, b hashed) int {
		if a.hash != b.hash {
			return cmp.Compare(a.hash, b.hash)
		}
		return cmp.Compare(a.lock, b.lock)
	})
	const most = 4
	similar := map[oplog.NameID][]oplog.NameID{}
	for i, a := range locks {
		for _, b := range locks[i+1 : min(len(locks), i+1+most)] {
			if a.hash == b.hash && plainName(l.Names[a.lock]) == plainName(l.Names[b.lock]) {
				similar[a.lock], similar[b.lock] = append(similar[a.lock], b.lock), append(similar[b.lock], a.lock)
			}
		}
	}
	return similar
}
