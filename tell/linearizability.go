package tell

import (
	"locksim/check"
	"locksim/internal/simulator/linearizability"
)

// linearizability writes porcupine's answer, given the promise verdict on the same history.
func (p *Page) linearizability(porcupine, promise check.Status) {
	const label = "porcupine"
	switch result := linearizability.ResultOf(porcupine); {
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
}
