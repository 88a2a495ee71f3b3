package discover

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A reservation, such as that of a seat, is a lock that belongs to a caller and not to a process. Callers who are all
// the same user may share it, so they can show neither that it works nor that it does not.

// describeSharedReservation reports a rival that finds its own name in a reservation and goes on, and returns whether it has.
func (d *discovery) describeSharedReservation() bool {
	hold, r := d.Solo.Holds[0], d.Contended
	if !d.Solo.IsReservation(hold) || len(r.Holds) == 0 || len(r.Holds[0].Claims) == 0 {
		return false
	}
	claim, sawOwner := r.Holds[0].Claims[0], false
	showsOwner := func(e evidence.Effect) bool {
		return e.Kind == evidence.Read && e.Key == claim.Key && !e.Blind && !e.Absent
	}
	changes := func(e evidence.Effect) bool { return e.Claim == claim }
	for _, q := range r.Requests {
		if q.Client == claim.Client() || !claim.Request.Executed.Before(q.Executed) || !claim.LiveAt(q.Sent) {
			continue
		}
		sawOwner = sawOwner || slices.ContainsFunc(q.Effects, showsOwner)
		goesOn := slices.ContainsFunc(q.Effects, changes) || q.WritesData() && r.Protects(q)
		if sawOwner && goesOn && namesOwnerOf(d.Contenders[0], claim) {
			d.report.AddGap(runner.Gap{What: "two owners of " + claim.Key, Blocking: true,
				Reason: "it outlasts its request, and a second caller takes the value " + strconv.Quote(claim.Value) +
					" for its own; make the callers different users, with " + httpfile.Caller})
			return true
		}
	}
	return false
}

// namesOwnerOf reports whether a run sets the key of a claim to a value that has a word in common with it. The rest may be an ID.
func namesOwnerOf(r *runner.Run, c *evidence.Claim) bool {
	words := func(value string) []string {
		return strings.FieldsFunc(value, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
	}
	known := func(word string) bool { return slices.Contains(words(c.Value), word) }
	same := func(e evidence.Effect) bool {
		return e.Kind == evidence.Grant && e.Key == c.Key && slices.ContainsFunc(words(e.Claim.Value), known)
	}
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return slices.ContainsFunc(q.Effects, same) })
}

// maxOwnerLength tells the name or ID of a user from a cached document.
const maxOwnerLength = 64

// describeSoleOwner reports a key that may be a lock whose owner comes from the request. If all
// callers send the same, each takes that lock for its own, and nobody is held up.
func (d *discovery) describeSoleOwner(solo *runner.Run) {
	var requests string
	for i := range d.Program.Requests {
		requests += d.Template(i).Constant() + "\n"
	}
	logsIn := slices.ContainsFunc(solo.Exchanges, func(x *evidence.Exchange) bool { return x.Login })
	for _, q := range solo.Requests {
		for _, effect := range q.Effects {
			c := effect.Claim
			leased := effect.Kind == evidence.Grant && c.TTL > 0 && d.Program.Judges(c.Key)
			counts := slices.ContainsFunc(q.Changes, func(x evidence.Change) bool { return x.Key == effect.Key && x.Increments })
			if !leased || counts || solo.LoginDuring(q) != nil || !repeatsClaim(d.Contenders[0], c) {
				continue
			}
			origin, place := " from the request", "that part of --request"
			if !hasField(requests, c.Value) {
				if !logsIn || len(c.Value) > maxOwnerLength {
					continue
				}
				origin, place = ", perhaps the user who has logged in", "the user's name"
			}
			d.report.AddGap(runner.Gap{What: "two owners of " + c.Key, Blocking: true,
				Reason: "it gets a TTL and the value " + strconv.Quote(c.Value) + origin + ", which is the same for all callers. " +
					"If it is a lock, put " + httpfile.Caller + " into " + place + "; if not, exempt it with --ignore-data"})
			return
		}
	}
}

// repeatsClaim reports whether a run sets the key of a claim to the same value.
func repeatsClaim(r *runner.Run, c *evidence.Claim) bool {
	same := func(e evidence.Effect) bool {
		return e.Kind == evidence.Grant && e.Key == c.Key && e.Claim.Value == c.Value
	}
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return slices.ContainsFunc(q.Effects, same) })
}

// hasField reports whether a value stands in a request between the delimiters of a path, a header, a form or JSON.
func hasField(request, value string) bool {
	fields := func(text string) string {
		isDelimiter := func(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune(`/?&=:,;"[]{}`, c) }
		return " " + strings.Join(strings.FieldsFunc(text, isDelimiter), " ") + " "
	}
	wanted := fields(value)
	return strings.TrimSpace(wanted) != "" && strings.Contains(fields(protocolNoise.ReplaceAllString(request, "")), wanted)
}

// protocolNoise matches the numbers in a request that the user has not written.
var protocolNoise = regexp.MustCompile(`HTTP/1\.1|Content-Length: \d+`)
