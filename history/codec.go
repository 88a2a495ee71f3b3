package history

import (
	"io"
	"strconv"
)

// Encode writes h as JSON Lines: a header, then an object for each event, in
// order. Kinds, verbs and outcomes are words, and what an event does not use is
// left out. Identical histories give identical bytes.
func Encode(w io.Writer, h *History) error {
	const full = 4 << 10
	buf := append(make([]byte, 0, 2*full), `{"format":"locksim history","version":1`...)
	if h.Stopped != 0 {
		buf = appendString(buf, `,"stopped":`, h.Stopped.String())
	}
	buf = strconv.AppendInt(append(buf, `,"end_ns":`...), int64(h.End), 10)
	buf = append(buf, "}\n"...)
	for i := range h.Events {
		buf = append(appendEvent(buf, &h.Events[i]), '\n')
		if len(buf) < full {
			continue
		}
		if _, err := w.Write(buf); err != nil {
			return err
		}
		buf = buf[:0]
	}
	_, err := w.Write(buf)
	return err
}
