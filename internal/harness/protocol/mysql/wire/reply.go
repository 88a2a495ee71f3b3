package wire

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// The first bytes of the packets that are no rows.
const (
	headerOK    = 0x00
	headerEOF   = 0xfe
	headerError = 0xff
)

// Error is an error of the server.
type Error struct {
	Code           int
	State, Message string
}

func (e *Error) Error() string { return fmt.Sprintf("%s (error %d)", e.Message, e.Code) }

// Reply follows the answer to one command, packet by packet.
type Reply struct {
	// Command is what it answers, or 0 for a login.
	Command byte
	// Rows holds the first row of all results, or all rows if KeepRows is set.
	Rows     [][]string
	KeepRows bool
	// RowCount counts them all.
	RowCount int
	// HasLongValues means that one has a column whose type [Type.IsLong].
	HasLongValues bool
	// HasResult means that there was a result, with or without rows.
	HasResult bool
	// Status is the session's latest, if HasStatus.
	Status    uint16
	HasStatus bool
	// Affected, InsertID and Warnings are those of the last statement.
	Affected, InsertID, Warnings uint64
	// ID and Parameters describe a statement that was prepared.
	ID, Parameters uint64
	Err            *Error
	Done           bool

	// definitions counts the EOF packets that are still to end a list of columns or parameters.
	definitions int
	inRows      bool
	columns     []Type
}

// Take reads the next packet, and reports whether that is the OK of a statement.
func (r *Reply) Take(p Packet) (isOK bool) {
	body := Reader(p.Body)
	header := body.Int(1)
	switch isEOF := header == headerEOF && len(p.Body) < 9; {
	case header == headerError:
		r.Err, r.Done = &Error{Code: int(body.Int(2))}, true
		if len(body) > 0 && body[0] == '#' {
			r.Err.State = string(body.Take(6)[1:])
		}
		r.Err.Message = string(body)
	case isEOF:
		r.Warnings, r.Status, r.HasStatus = body.Int(2), uint16(body.Int(2)), true
		r.endList()
	case r.definitions > 0:
		r.columns = append(r.columns, columnType(p.Body))
	case r.Command == Fetch, r.Command == 0 && header != headerOK:
	case r.inRows:
		r.takeRow(p.Body)
	case header == headerOK && r.Command == Prepare:
		id, columns := body.Int(4), body.Int(2)
		r.ID, r.Parameters = id, body.Int(2)
		r.definitions = int(min(columns, 1) + min(r.Parameters, 1))
		r.Done = r.definitions == 0
	case header == headerOK:
		r.Affected, r.InsertID = body.Number(), body.Number()
		isWhole := len(body) >= 4 // Only such a packet can be rewritten.
		r.Status, r.HasStatus, r.Warnings = uint16(body.Int(2)), true, body.Int(2)
		r.Done = r.Status&MoreResults == 0
		return isWhole
	default:
		r.HasResult, r.definitions, r.columns = true, 1, nil
	}
	return false
}

func (r *Reply) endList() {
	if r.definitions == 0 {
		r.inRows, r.Done = false, r.Status&MoreResults == 0
		return
	}
	r.definitions--
	r.inRows = r.Command != Prepare
	r.Done = r.definitions == 0 && (r.Command == Prepare || r.Status&CursorExists != 0)
}

func columnType(definition Reader) Type {
	const names, unsigned = 6, 1 << 5
	for range names {
		definition.Text()
	}
	definition.Take(7)
	return Type{byte(definition.Int(1)), definition.Int(2)&unsigned != 0}
}

func (r *Reply) takeRow(row Reader) {
	r.RowCount++
	r.HasLongValues = r.HasLongValues || slices.ContainsFunc(r.columns, Type.IsLong)
	if len(r.Rows) > 0 && !r.KeepRows {
		return
	}
	values, nulls := make([]string, len(r.columns)), []byte(nil)
	if r.Command == Execute {
		row.Take(1)
		nulls = row.Take(uint64(len(values)+9) / 8)
	}
	for i, t := range r.columns {
		switch {
		case r.Command != Execute:
			values[i] = row.Text()
		case isSet(nulls, i+2):
			values[i] = "NULL"
		default:
			values[i] = row.Value(t)
		}
	}
	r.Rows = append(r.Rows, values)
}

// WithAffected returns an OK packet with another count of affected rows.
func WithAffected(ok Packet, count uint64) Packet {
	rest := Reader(ok.Body[1:])
	rest.Number()
	return Packet{ok.Sequence, append(binary.LittleEndian.AppendUint64([]byte{ok.Body[0], 0xfe}, count), rest...)}
}

// WithInsertID returns an OK packet with an insert ID. One that it has is replaced only after an update, since an insert
// rightly reports the key that it has generated.
func WithInsertID(ok Packet, id uint64, updated bool) Packet {
	rest := Reader(ok.Body[1:])
	rest.Number()
	head := ok.Body[: len(ok.Body)-len(rest) : len(ok.Body)-len(rest)]
	if rest.Number() != 0 && !updated {
		return ok
	}
	return Packet{ok.Sequence, append(binary.LittleEndian.AppendUint64(append(head, 0xfe), id), rest...)}
}

// Packet encodes the error.
func (e *Error) Packet(sequence byte) Packet {
	return Packet{sequence, append(binary.LittleEndian.AppendUint16([]byte{headerError}, uint16(e.Code)), "#"+e.State+e.Message...)}
}
