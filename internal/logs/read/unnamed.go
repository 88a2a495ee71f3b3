package read

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// A record may leave out its lock or resource if the log has only one. Taking the missing name for
// a second lock or resource would hide every conflict with the first.

// nameLocks gives the only lock of a log to the acquires that name none, unless they have a field
// that may describe another. The grants that stay unnamed are anomalies.
func (r *reader) nameLocks() {
	l := r.log
	var locks oplog.NameCensus
	for i := range l.Operations {
		if o := &l.Operations[i]; o.UsesLock() && o.Lock != 0 || o.Verb == oplog.Acquire {
			locks.Add(o.Lock)
		}
	}
	if !locks.Unnamed && locks.First != 0 {
		return
	}
	if locks.First != 0 && r.messages.hasUnnamedGrant {
		l.Guesses = append(l.Guesses, Guess{"the messages without a lock field are about one of these locks",
			"Such a message may come from another library. " +
				"Filter its lines out, or else confirm it, as in --event 'lock acquired=acquired'."})
	}
	hasCapacity := func(o oplog.Operation) bool { return o.Lock == 0 && o.Permits > 1 }
	switch hint := l.LockFieldHint(); {
	case locks.First == 0 && hint != "":
		r.warn("No record has a lock field, so all are taken as one lock.%s", hint)
	case locks.First == 0 && slices.ContainsFunc(l.Unused, func(key string) bool { return !loggerKey.MatchString(key) }):
		r.warn("No record has a lock field, so all are taken as one lock. If an ignored field names the lock, pass --field lock=NAME.")
	case locks.First == 0 && l.hasText:
		r.warn("No record has a lock field, so all are taken as one lock. " +
			"If the text names the lock, capture it, as in --capture '[{lock}]'.")
	case locks.First != 0 && !locks.Several && hint == "" && !slices.ContainsFunc(l.Operations, hasCapacity):
		r.warn("Some acquires name no lock, and are taken as those of %s.", l.Names[locks.First])
		for i := range l.Operations {
			if o := &l.Operations[i]; o.UsesLock() {
				o.Lock = locks.First
			}
		}
	}
}

// LockFieldHint suggests a field that may name the lock. Using it unasked could split one lock into
// many and so hide every overlap.
func (l *Log) LockFieldHint() string {
	const hint = " If %q names the lock, pass --field lock=%[1]s."
	namesOnlyResource := func(o oplog.Operation) bool { return o.Verb == oplog.Acquire && o.Lock == 0 && o.Resource != 0 }
	if slices.ContainsFunc(l.Operations, namesOnlyResource) {
		return fmt.Sprintf(hint, "resource")
	}
	for _, name := range []string{"key", "mutex", "lockid", "lease", "leasename", "name", "path"} {
		if i := slices.IndexFunc(l.Unused, func(key string) bool { return normalizeKey(key) == name }); i >= 0 {
			return fmt.Sprintf(hint, l.Unused[i])
		}
	}
	return ""
}

// nameResources gives the only resource that lock users access to the reads and writes that name none.
func (r *reader) nameResources() {
	l := r.log
	var resources oplog.NameCensus
	usesLock := make([]bool, len(l.Names))
	for i := range l.Operations {
		if o := &l.Operations[i]; o.UsesLock() {
			usesLock[o.Process] = true
		} else if o.Accesses() && usesLock[o.Process] {
			resources.Add(o.Resource)
		}
	}
	switch {
	case !resources.Unnamed || resources.First == 0:
	case resources.Several:
		l.Anomalies.Add(anomaly.UnnamedResource, func() string {
			return "Some reads or writes name no resource, and the log has several."
		})
	default:
		r.warn("Some reads or writes name no resource, and are taken as those of %s.", l.Names[resources.First])
		for i := range l.Operations {
			if o := &l.Operations[i]; o.Accesses() && o.Resource == 0 {
				o.Resource = resources.First
			}
		}
	}
}

// objectAddress matches how Python, Java and Go print an object that has no text of its own.
var objectAddress = regexp.MustCompile(` at 0x|\.[A-Z][\w$]*@[0-9a-f]{4,8}\b|^&?\{.*0xc0[0-9a-f]{8}|^0xc0[0-9a-f]{8}$`)

// checkLockName catches values that would give one lock a different name for each holder.
func (r *reader) checkLockName(v view) error {
	lock := v.get(lockField)
	if (strings.Contains(lock, "0x") || strings.Contains(lock, "@")) && objectAddress.MatchString(lock) {
		return fmt.Errorf("lock %.100q is an object's address, not a name: "+
			"pass --field lock=NAME, or --field lock= if there is only one lock", lock)
	}
	if (strings.HasPrefix(lock, "[") || strings.HasPrefix(lock, `{"`)) && strings.Contains(lock, ",") {
		r.log.Anomalies.Add(anomaly.UnnamedLock, func() string {
			return r.position(r.source, v.Line) + ": the lock is a list or an object, which is taken as one name."
		})
	}
	return nil
}

var tokenLikeKey = regexp.MustCompile(`(?i)(fenc|lock|lease).*token|fenc`)

// noteIgnoredTokens points out a field that may hold fencing tokens, if none were read.
func (r *reader) noteIgnoredTokens() {
	l := r.log
	i := slices.IndexFunc(l.Unused, tokenLikeKey.MatchString)
	hasToken := func(o oplog.Operation) bool { return o.Token != 0 }
	if i >= 0 && r.schema.keys[tokenField] != nil && !slices.ContainsFunc(l.Operations, hasToken) {
		r.warn("Fencing tokens were not checked. If %q holds them, pass --field token=%[1]s.", l.Unused[i])
	}
}
