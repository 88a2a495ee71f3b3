package logbook

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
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
	similar := a.similarLocks()
	for i := 0; i < len(a.operations) && len(similar) > 0; i++ {
		o := &a.operations[i]
		if !a.opensGrant(int32(i)) {
			continue
		}
		for _, lock := range similar[o.lock] {
			rival := a.rival(o.process, lock, exclusive, o.to, o.to+1)
			if o.isMutex() {
				rival = a.rivalInAnyMode(o.process, lock, o.to, o.to+1)
			}
			if rival != none {
				a.found.add(similarLocks, func() string {
					return fmt.Sprintf("%s acquires %+q at %s, while %s holds %+q.",
						a.names[o.process], a.names[o.lock], seconds(o.to), a.names[a.operations[rival].process], a.names[lock])
				})
			}
		}
	}
}

// similarLocks returns, by lock, some others with the same plain name.
func (l *Log) similarLocks() map[nameID][]nameID {
	if !slices.ContainsFunc(l.operations, func(o operation) bool { return o.verb == acquire && plainName(l.names[o.lock]) != l.names[o.lock] }) {
		return nil
	}
	// Sorted hashes take far less memory than a map of a million names.
	type hashed struct {
		hash uint64
		lock nameID
	}
	var locks []hashed
	seen, seed := make([]bool, len(l.names)), maphash.MakeSeed()
	for i := range l.operations {
		if lock := l.operations[i].lock; lock != 0 && !seen[lock] {
			seen[lock], locks = true, append(locks, hashed{maphash.String(seed, plainName(l.names[lock])), lock})
		}
	}
	slices.SortFunc(locks, func(a, b hashed) int {
		if a.hash != b.hash {
			return cmp.Compare(a.hash, b.hash)
		}
		return cmp.Compare(a.lock, b.lock)
	})
	const most = 4
	similar := map[nameID][]nameID{}
	for i, a := range locks {
		for _, b := range locks[i+1 : min(len(locks), i+1+most)] {
			if a.hash == b.hash && plainName(l.names[a.lock]) == plainName(l.names[b.lock]) {
				similar[a.lock], similar[b.lock] = append(similar[a.lock], b.lock), append(similar[b.lock], a.lock)
			}
		}
	}
	return similar
}
