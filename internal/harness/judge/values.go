package judge

import (
	"maps"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

// A protocol reads a request's text to tell whether the server or the client has computed a value. That explains most
// lost updates, but any spelling that it misreads would excuse one. This file needs no text: it compares each stored value
// with what the same code has stored over the same old value when no two copies met.

// writer is one piece of code in one copy. Copies may be given different work.
type writer struct{ client, origin string }

// transitions is what a writer has done in the samples.
type transitions struct {
	// results holds the masked values that it has stored, by those that they replaced.
	results map[string][]string
	// sample is one of its writes.
	sample Write
}

// image is a stored value as a write, with the masked values before and after.
type image struct {
	Write
	old, stored string
}

func (r *Reference) imagesOf(q *evidence.Request) []image {
	images := make([]image, len(q.Images))
	for i, x := range q.Images {
		before := Write{evidence.Effect{Kind: evidence.Write, Key: x.Key, Field: x.Field, Value: x.Old}, q}
		after := before
		after.Value = x.New
		images[i] = image{after, r.masks.apply(before, valuePart), r.masks.apply(after, valuePart)}
	}
	return images
}

func (r *Reference) learnTransitions(logs []*evidence.Log) {
	r.transitions = map[writer]transitions{}
	for _, log := range logs {
		for _, w := range r.writes(log) {
			for _, x := range r.imagesOf(w.Request) {
				if x.Key != w.Key || x.Field != w.Field {
					continue
				}
				id := writer{w.Request.Client, w.origin()}
				if r.transitions[id].results == nil {
					r.transitions[id] = transitions{map[string][]string{}, w}
				}
				r.transitions[id].results[x.old] = append(r.transitions[id].results[x.old], x.stored)
			}
		}
	}
}

// isOutdated reports whether a value is not what its writer stores over the one that it has found, but
// what it stores over another.
func (t transitions) isOutdated(x image) bool {
	if expected, known := t.results[x.old]; !known || slices.Contains(expected, x.stored) {
		return false
	}
	return slices.Contains(slices.Concat(slices.Collect(maps.Values(t.results))...), x.stored)
}

// outdatedValues returns the lost updates that the values of a run prove.
func (r *Reference) outdatedValues(log *evidence.Log) (lost []LostUpdate) {
	for _, q := range log.Requests {
		if len(q.Images) == 0 || len(r.transitions) == 0 {
			continue
		}
		for _, x := range r.imagesOf(q) {
			t := r.transitions[writer{q.Client, x.origin()}]
			if !t.isOutdated(x) || x.old == x.stored && isRetried(log, q) {
				continue
			}
			read, missed := t.lastRead(log, x), lastOtherWriter(log, x.Write)
			if read != nil && missed != nil {
				x.Basis = t.sample.Basis
				lost = append(lost, LostUpdate{Write: x.Write, Read: read, Missed: missed, Computed: true, Proven: true})
			}
		}
	}
	return lost
}

// isRetried reports whether the sender of a write has sent it again, as it does after a compare-and-set that has changed nothing.
func isRetried(log *evidence.Log, write *evidence.Request) bool {
	return slices.ContainsFunc(log.Requests, func(q *evidence.Request) bool {
		return write.Received.Before(q.Sent) && q.Signature() == write.Signature() && sameActor(log, q, write)
	})
}

// lastRead returns the last request with which the client of an outdated write has seen its key, or nil. If the
// protocol could not tell what a query has read, it counts if its reply is the value that the write fits.
func (t transitions) lastRead(log *evidence.Log, x image) *evidence.Request {
	reads := func(e evidence.Effect) bool { return e.Kind == evidence.Read && !e.Blind && e.Key == x.Key }
	fits := func(value string) bool { return slices.Contains(t.results[value], x.stored) }
	for _, q := range slices.Backward(log.Requests) {
		shown := q.Client == x.Request.Client && q.Service == x.Request.Service && q.Received.Before(x.Request.Sent) && !q.Has(evidence.Write)
		if shown && (slices.ContainsFunc(q.Effects, reads) || len(q.Effects) == 0 && slices.ContainsFunc(strings.Split(q.Reply, ", "), fits)) {
			return q
		}
	}
	return nil
}

// lastOtherWriter returns the request that has stored the value which a write replaces, or nil if the same actor has.
func lastOtherWriter(log *evidence.Log, w Write) *evidence.Request {
	writes := func(e evidence.Effect) bool { return e.Kind == evidence.Write && e.Key == w.Key && e.Field == w.Field }
	var last *evidence.Request
	for _, q := range log.Requests {
		earlier := q.Service == w.Request.Service && q.Executed.Before(w.Request.Executed)
		if earlier && slices.ContainsFunc(q.Effects, writes) && (last == nil || last.Executed.Before(q.Executed)) {
			last = q
		}
	}
	if last == nil || sameActor(log, w.Request, last) {
		return nil
	}
	return last
}
