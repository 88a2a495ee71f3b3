package etcd

import (
	"cmp"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/pb"
)

// The field numbers and event types of the Watch service.
const (
	watchCreate, watchCancel                                      = 1, 2
	createKey, createEnd, createStart, createProgress             = 1, 2, 3, 4
	createFilters, createPrevious, createID                       = 5, 6, 7
	cancelID                                                      = 1
	responseID, responseCreated, responseCanceled, responseEvents = 2, 3, 4, 11
	eventType, eventKey, eventPrevious                            = 1, 2, 3
	putEvent, deleteEvent                                         = 0, 1
)

type watch struct {
	stream *stream
	id     int64
	span
	// start is the first revision to report.
	start int64
	// seen counts the store's changes that have been looked at.
	seen int
	// filtered holds the event types to leave out.
	filtered     []int64
	wantPrevious bool
	// unanchored is the request of a waiter that has named no revision to start from, or nil.
	unanchored *evidence.Request
}

func (s *stream) watch(request pb.Message) {
	switch create := request.Child(watchCreate); {
	case request.Has(watchCancel):
		s.checkInput(nil)
		s.cancelWatch(request.Child(watchCancel).Int(cancelID))
	case !request.Has(watchCreate) || create.Bool(createProgress) || create.Int(createID) != 0:
		s.reject(unimplemented("with progress reports or a chosen ID"))
	default:
		s.createWatch(&watch{
			stream: s, span: span{create.Text(createKey), create.Text(createEnd)}, start: create.Int(createStart),
			filtered: create.Ints(createFilters), wantPrevious: create.Bool(createPrevious),
		})
	}
}

func (s *stream) createWatch(w *watch) {
	r := &evidence.Request{Text: "watch " + w.String(), Keys: []string{s.conn.cluster.nameOf(w.key)}, Caller: s.caller}
	isEmpty := w.end != "" && !w.contains(w.key)
	behaviours.CheckIf(isEmpty || w.start < 0, s.useBy(r), invalidWatch)
	s.noteWatch(r, w)
	s.request(r, func() {
		m := s.conn.member(s.conn.Node)
		w.id, w.start = s.nextWatch, cmp.Or(w.start, m.revision+1)
		s.nextWatch++
		m.watches, r.Reply = append(m.watches, w), "OK"
		s.executed(r, nil)
		w.checkReplay(m, r)
		s.send(r, header(m.revision)+pb.Int(responseID, w.id)+pb.Bool(responseCreated, true))
		m.notify()
	})
}

func (s *stream) cancelWatch(id int64) {
	s.conn.Send(s.method, func() {
		m := s.conn.member(s.conn.Node)
		if i := slices.IndexFunc(m.watches, func(w *watch) bool { return w.stream == s && w.id == id }); i >= 0 {
			m.watches = slices.Delete(m.watches, i, i+1)
			s.send(nil, header(m.revision)+pb.Int(responseID, id)+pb.Bool(responseCanceled, true))
		}
	})
}

// notify sends each watch the changes that it has not seen.
func (m *member) notify() {
	m.watches = slices.DeleteFunc(m.watches, func(w *watch) bool { return w.stream.ended })
	for _, w := range m.watches {
		var events pb.Message
		for i, c := range m.changes[w.seen:] {
			events += w.event(change{m.previous(w.seen + i), c.after})
		}
		if w.seen = len(m.changes); events != "" {
			w.checkWakeUp()
			w.stream.send(nil, header(m.revision)+pb.Int(responseID, w.id)+events)
		}
	}
}

// event encodes a change, or returns nothing if the watch does not want it.
func (w *watch) event(c change) pb.Message {
	kind := int64(deleteEvent)
	if c.after.exists() {
		kind = putEvent
	}
	if c.after.mod < w.start || !w.contains(c.after.key) || slices.Contains(w.filtered, kind) {
		return ""
	}
	event := pb.Int(eventType, kind) + pb.Child(eventKey, c.after.encode())
	if w.wantPrevious && c.before.exists() {
		event += pb.Child(eventPrevious, c.before.encode())
	}
	return pb.Child(responseEvents, event)
}
