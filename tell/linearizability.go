package tell

import (
	"locksim/check"
	"locksim/history"
	"locksim/internal/linearizability"
)

// linearizability runs porcupine on h and writes its result. If porcupine
// contradicts the promise verdict, the page fails with that error.
func (p *Page) linearizability(h history.Source, promise check.Status) {
	const label = "porcupine"
	result, err := linearizability.Check(h, promise)
	switch {
	case result == linearizability.None:
	case result == linearizability.Linearizable:
		p.Entry(label, Green, string(result), "")
	case result == linearizability.NotLinearizable:
		p.Entry(label, Red, string(result), ": no order of these operations is a valid lease")
	case promise == check.Unknown:
		p.Entry(label, Yellow, string(result), ": the history is incomplete or ambiguous")
	default:
		p.Entry(label, Yellow, string(result), ": the history exceeds porcupine's step budget; the promise verdict comes from the exact sweep alone")
	}
	if p.Err == nil {
		p.Err = err
	}
}
