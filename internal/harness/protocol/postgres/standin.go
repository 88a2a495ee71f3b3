package postgres

import "locksim/internal/harness/protocol/postgres/wire"

// Send implements [sqldb.Driver]. Of a call that is played back, the backend gets only what later calls depend on:
// the statements that it prepares, and the beginning or end of a transaction.
func (d *driver) Send(data []byte) {
	played := d.Current().Played
	if played == nil {
		d.forward(data)
		return
	}
	for m, rest, ok := wire.Next(data); ok; m, rest, ok = wire.Next(rest) {
		switch m.Type {
		case wire.Parse, wire.Close:
			d.forward(m.Bytes())
		case wire.Sync, wire.Query:
			d.forward(wire.Message{Type: wire.Sync}.Bytes())
			if played.InTransaction && !d.InTransaction {
				d.forward(wire.New(wire.Query, "BEGIN").Bytes())
			} else if !played.InTransaction && d.InTransaction {
				d.forward(wire.New(wire.Query, "COMMIT").Bytes())
			}
		}
	}
}
