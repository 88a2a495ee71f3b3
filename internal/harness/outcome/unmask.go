package outcome

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/walltime"
)

// A value that depends on time or chance may depend on the data too: a deadline that is extended, a list of IDs, a secret that is
// created once. No serial run has the same one, so another experiment tells. An interleaving is repeated with its read held back
// instead of the reply. The reader has the same times and random numbers then, and whatever it does differently is due to that read.

// Loss is what a race has done to a volatile value.
type Loss uint8

const (
	// Ignored means that the reader would have computed another value from its rival's.
	Ignored Loss = iota + 1
	// Reverted means that it has put the old value back.
	Reverted
	// Replaced means that both have created one, and the rival has passed on its own, which is gone.
	Replaced
	// Unstored means that the reader has passed on its own, which the server has refused.
	Unstored
	// Forked means that both have added a record that builds on the same state, as two entries with one predecessor do.
	Forked
)

// Unmasked is the proof of a loss.
type Unmasked struct {
	Loss Loss
	// Stale is what the reader has stored or passed on, and Fresh what takes its place if the read comes late.
	Stale, Fresh string
}

// minTokenLength is that of the shortest one-time codes. A shorter word may recur by chance.
const minTokenLength = 6

// Unmask returns the updates of volatile values that a run has lost while the reply to a read was held back. Repeat gives the run
// in which that read is late instead, or nil.
func (t *Trace) Unmask(read *evidence.Request, serial Serial, repeat func() *evidence.Log) (lost []LostUpdate) {
	missed := t.missedBy(read)
	if len(missed) == 0 {
		return nil
	}
	races, forks := t.hiddenRaces(read, missed), t.forks(read, missed)
	if len(races)+len(forks) == 0 {
		return nil
	}
	informed := t.informedReader(read, repeat())
	if informed == nil {
		return nil
	}
	for _, r := range races {
		if field, proof := r.loss(informed); proof != nil && t.rulesOutReaderFirst(r, field, proof.Loss, serial) {
			lost = append(lost, t.updateOf(r, read, field, proof))
		}
	}
	for _, r := range forks {
		if field, proof := r.forked(informed); proof != nil && len(lost) == 0 {
			lost = append(lost, t.updateOf(r, read, field, proof))
		}
	}
	return lost
}

// missedBy returns the changes that a read would have seen by the time of its reply.
func (t *Trace) missedBy(read *evidence.Request) []*change {
	reader := t.owners[read]
	if reader == nil || reader.sharesProcess || read.Has(evidence.Write) || !t.spec.finite {
		return nil
	}
	looks := keep(t.accesses(), func(a Access) bool { return a.Request == read })
	return keep(t.ownChanges(), func(c *change) bool {
		sees := func(a Access) bool { return a.sees(Access{Request: c.request, Key: c.Key}) }
		return c.operation != reader && read.Executed.Before(c.request.Visible()) && c.request.Visible().Before(read.Received) &&
			!t.spec.caches[c.place] && slices.ContainsFunc(looks, sees)
	})
}

// hiddenRace is a change that a reader has missed, and its own write of a volatile value.
type hiddenRace struct {
	masks  *masks
	reader *Operation
	// missed is the sum of the rival's changes.
	missed *change
	// own is nil if the write has no effect.
	own   *change
	write *evidence.Request
}

// hiddenRaces returns those in which both write the same record.
func (t *Trace) hiddenRaces(read *evidence.Request, missed []*change) (races []hiddenRace) {
	reader, final := t.owners[read], lastChanges(t.changes)
	for _, sum := range fold(keep(missed, func(c *change) bool { return c.Kind != evidence.Item })) {
		r := hiddenRace{masks: &t.spec.masks, reader: reader, missed: &change{sum.Change, sum.last.request, sum.last.operation, sum.place}}
		if last := final[cell{sum.Key, sum.Member}]; last.operation == reader && last.Old != nil {
			r.own, r.write = last, last.request
		} else if last == sum.last {
			r.write = cmp.Or(keep(reader.Requests, func(q *evidence.Request) bool {
				return read.Received.Before(q.Sent) && q.Signature() == last.request.Signature() && !q.Has(evidence.Write)
			})...)
		}
		if r.write != nil && len(r.masks.hiddenWork(r.missed)) > 0 {
			races = append(races, r)
		}
	}
	return races
}

// lastChanges returns the last of some changes for each key and member.
func lastChanges(changes []*change) map[cell]*change {
	last := map[cell]*change{}
	for _, c := range changes {
		last[cell{c.Key, c.Member}] = c
	}
	return last
}

// informedReader returns the operation of a read in the repeat, or nil unless its reply comes at the same time, after the same changes.
func (t *Trace) informedReader(read *evidence.Request, log *evidence.Log) *Operation {
	if log == nil {
		return nil
	}
	i := slices.IndexFunc(log.Requests, func(q *evidence.Request) bool {
		return q.Client == read.Client && q.Number == read.Number && q.Received.At == read.Received.At
	})
	valuesBy := func(t *Trace, end evidence.Moment) []string {
		early := keep(t.ownChanges(), func(c *change) bool { return c.request.Visible().Before(end) })
		return each(early, (*change).text)
	}
	again := t.spec.Trace(log)
	if i < 0 || !slices.Equal(valuesBy(t, read.Received), valuesBy(again, log.Requests[i].Executed)) {
		return nil
	}
	return again.owners[log.Requests[i]]
}

func (c *change) text() string { return c.Key + " " + c.Member + " " + *cmp.Or(c.New, new("")) }

// loss compares what the reader has done with what it does if it comes second. The proof is nil if that is as good.
func (r hiddenRace) loss(informed *Operation) (field string, proof *Unmasked) {
	if r.own == nil {
		return r.unstored(informed)
	}
	second := lastChanges(informed.changes)[cell{r.missed.Key, r.missed.Member}]
	if second == nil || second.request.Sent.At < r.missed.request.Visible().At {
		second = r.missed
	}
	isStamp := func(text string) bool { return walltime.IsStamp(text, r.write.Executed.At) }
	for _, p := range r.masks.volatileParts(r.own.Change, r.missed.Old, r.missed.New, r.own.New, second.New) {
		switch old, rivals, stale, fresh := p.texts[0], p.texts[1], p.texts[2], p.texts[3]; {
		case rivals == old || fresh == stale || isStamp(rivals) || isStamp(fresh) || r.buildsOnServer(p.field):
		case fresh != rivals:
			if r.isInStep(second) && !r.isDrawnAnyway(fresh) {
				return p.field, p.proof(Ignored)
			}
		case p.isBinary: // Nothing tells whether it is a time stamp.
		case stale == old:
			return p.field, p.proof(Reverted)
		case r.isLasting(rivals) && strings.Contains(r.missed.operation.output(r.missed), rivals):
			return p.field, p.proof(Replaced)
		}
	}
	return "", nil
}

// buildsOnServer reports whether the server has computed the reader's value of a field from the rival's.
func (r hiddenRace) buildsOnServer(field string) bool {
	if r.own.Kind != evidence.Row {
		field = r.own.Member
	}
	return slices.ContainsFunc(r.write.Effects, func(e evidence.Effect) bool {
		column, _, _ := strings.Cut(e.Field, ".")
		return e.Kind == evidence.Write && e.Key == r.own.Key && e.Relative && (e.Field == "" || e.Field == field || column == field)
	})
}

// isInStep reports whether a change of the repeat comes just when the reader's write does. On a longer or shorter path, it reads
// other times.
func (r hiddenRace) isInStep(c *change) bool {
	return c.request.Client == r.write.Client && c.request.Number == r.write.Number && c.request.Sent.At == r.write.Sent.At
}

// isDrawnAnyway reports whether a token of the repeat is one that the reader has used for something else. It needs one less there.
func (r hiddenRace) isDrawnAnyway(fresh string) bool {
	return len(fresh) >= minTokenLength && !walltime.Is(fresh) && strings.Contains(r.reader.output(nil), fresh)
}

// proof is for a part whose last two versions are the stale and the fresh one.
func (p part) proof(loss Loss) *Unmasked {
	if p.isBinary {
		return &Unmasked{Loss: loss}
	}
	return &Unmasked{loss, p.texts[len(p.texts)-2], p.texts[len(p.texts)-1]}
}

// isLasting reports whether a value of the rival's is a token that is meant to stay. One with a TTL may only be cached.
func (r hiddenRace) isLasting(text string) bool {
	expires := func(q *evidence.Request) bool {
		return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Key == r.missed.Key && e.TTL > 0 })
	}
	return len(text) >= minTokenLength && !walltime.Is(text) && !slices.ContainsFunc(r.missed.operation.Requests, expires)
}

// output returns the response of an operation, and what it writes and sends, apart from a record. That may be nil.
func (o *Operation) output(except *change) string {
	others := keep(o.changes, func(c *change) bool { return except == nil || c.Key != except.Key || c.Member != except.Member })
	texts := each(others, (*change).text)
	if o.Exchange != nil {
		texts = append(texts, o.Exchange.Location, string(o.Exchange.Content))
	}
	return strings.Join(texts, " ")
}

// unstored looks for a place in the reader's output that has the rival's token if the read comes late, and otherwise one of its own.
func (r hiddenRace) unstored(informed *Operation) (field string, proof *Unmasked) {
	stale, fresh := r.reader.output(nil), informed.output(nil)
	if r.reader.Exchange != nil && r.reader.Exchange.Status/100 != informed.Exchange.Status/100 {
		return "", nil
	}
	for _, p := range r.masks.hiddenWork(r.missed) {
		old, rivals := p.texts[0], p.texts[1]
		if old != "" || !r.isLasting(rivals) || strings.Contains(stale, rivals) {
			continue
		}
		if own := tokenInPlaceOf(rivals, fresh, stale); own != "" && !strings.Contains(fresh, own) {
			return p.field, &Unmasked{Unstored, own, rivals}
		}
	}
	return "", nil
}

// rulesOutReaderFirst reports whether a loss is no outcome of the other order either. If the rival leaves the value alone when it
// comes second, to lose its own does harm only where that has been passed on.
func (t *Trace) rulesOutReaderFirst(r hiddenRace, field string, loss Loss, serial Serial) bool {
	never := func(*Operation) bool { return false }
	c, rival := &comparison{Trace: t, serial: serial, disturbed: never}, r.missed.operation
	for _, order := range c.orders(never) {
		if slices.Index(order, r.reader) > slices.Index(order, rival) {
			continue
		}
		reference, usable := c.run(order, BackToBack, never)
		writesAgain := usable && slices.ContainsFunc(reference.counterparts[rival].changes, func(x *change) bool {
			return r.masks.classOf(x.Change) == r.masks.classOf(r.missed.Change) &&
				slices.ContainsFunc(r.masks.hiddenWork(x), func(p part) bool { return p.field == field })
		})
		return writesAgain || usable && (loss == Replaced || loss == Unstored)
	}
	return false
}

func (t *Trace) updateOf(r hiddenRace, read *evidence.Request, field string, proof *Unmasked) LostUpdate {
	record := cmp.Or(r.own, r.missed)
	w := Write{evidence.Effect{Kind: evidence.Write, Key: record.Key, Field: cmp.Or(field, record.Member)}, r.write}
	for _, e := range r.write.Effects {
		if e.Kind == evidence.Write && e.Key == w.Key {
			w.Basis = cmp.Or(w.Basis, e.Basis)
		}
	}
	return LostUpdate{Write: w, Read: read, Missed: r.missed.request, Computed: true,
		Protected: t.spec.Protects(record.place), Unmasked: proof}
}
