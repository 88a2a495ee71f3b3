package logbook

import (
	"slices"
	"strings"
	"time"
)

// A claim is a skipped line, such as "took over stale lock invoices", that reports a grant of one of
// the locks in the log. It is harmless if a record in the same file reports that grant too.

// echoWindow is how far apart a record and a message about the same operation may be.
const echoWindow = int64(time.Second)

// beforeLockName lists the words after which a sentence names a lock.
var beforeLockName = []string{"lock", "acquired", "obtained", "on", "for", "key"}

// addClaims adds a claim for each name in a message that may turn out to be that of a lock.
func (r *reader) addClaims(v view, message string) {
	claim, err := r.newEntry(v, v.Text)
	if err != nil || claim.kind == bareInteger {
		return // Without a time, it cannot be compared with the records.
	}
	names, words := []string{v.get(lockField)}, strings.Fields(message)
	for i := 1; i < len(words) && names[0] == ""; i++ {
		previous := strings.TrimRight(strings.ToLower(words[i-1]), ":]")
		if slices.ContainsFunc(beforeLockName, func(word string) bool { return strings.HasSuffix(previous, word) }) {
			names = append(names, trimPunctuation(words[i]))
		}
	}
	for _, name := range names {
		if claim.lock = r.names.intern(name); name != "" && len(r.claims) < maxRecords {
			r.claims = append(r.claims, claim)
		}
	}
}

func trimPunctuation(word string) string { return strings.Trim(word, `"'()[].,:;!`) }

// checkClaims makes an anomaly of each claim that no record supports.
func (r *reader) checkClaims() {
	if len(r.claims) == 0 {
		return
	}
	type place struct {
		lock   nameID
		source int32
	}
	isLock := make([]bool, len(r.names.Names()))
	for i := range r.entries {
		isLock[r.entries[i].lock] = true
	}
	times := grantTimes(r.entries, func(e *entry) (place, bool) { return place{e.lock, e.source}, true })
	for _, claim := range r.claims {
		if isLock[claim.lock] {
			r.requireEcho(&claim, times[place{claim.lock, claim.source}])
		}
	}
	r.claims = nil
}

// grantTimes returns the sorted times of the successful acquires that keyOf selects, by key.
func grantTimes[K comparable](entries []entry, keyOf func(*entry) (K, bool)) map[K][]int64 {
	byKey := map[K][]int64{}
	for i := range entries {
		if key, selected := keyOf(&entries[i]); selected && entries[i].acquired() {
			byKey[key] = append(byKey[key], entries[i].at)
		}
	}
	for _, times := range byKey {
		slices.Sort(times)
	}
	return byKey
}

// requireEcho adds an anomaly unless a skipped report of a grant is close to one of the sorted times.
func (r *reader) requireEcho(e *entry, times []int64) {
	if n, _ := slices.BinarySearch(times, e.at-echoWindow); n == len(times) || times[n] > e.at+echoWindow {
		r.log.anomalies.add(unknownEvent, func() string {
			return r.position(int(e.source), int(e.line)) + " was skipped: it reports a grant, but no lock record of its process does."
		})
	}
}
