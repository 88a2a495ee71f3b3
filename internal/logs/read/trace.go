package read

import (
	"io"

	"locksim/history"
	"locksim/internal/base/escape"
	"locksim/internal/base/textfile"
)

// Trace reads the history that --trace wrote, and escapes its text so that it is safe to print.
func Trace(r io.Reader) (*history.History, error) {
	in, err := textfile.NewReader(r)
	if err != nil {
		return nil, err
	}
	h, err := history.Decode(in)
	if err != nil {
		return nil, err
	}
	for i := range h.Events {
		e := &h.Events[i]
		for _, field := range []*string{&e.Who, &e.Peer, &e.Lock, &e.Value, &e.Why, &e.Votes} {
			*field = escape.Line(*field)
		}
		h.End = max(h.End, e.At)
	}
	return h, nil
}
