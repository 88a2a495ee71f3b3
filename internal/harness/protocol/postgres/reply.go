package postgres

import (
	"encoding/binary"
	"slices"
	"strings"

	"locksim/internal/harness/protocol/postgres/wire"
)

// SQLSTATEs. The first three come from observe.sql.
const (
	codeRead         = "LS001"
	codeChange       = "LS002"
	codeRefused      = "LS003"
	codeNotSupported = "0A000"
	// classBadStatement covers syntax errors, unknown names and missing privileges.
	classBadStatement = "42"
	// duplicateCodes are about objects that exist, which programs often tolerate.
	duplicateCodes = "42P07 42701 42710 42723 42P06"
)

var injectedError = wire.New(wire.ErrorResponse, "SERROR", "VERROR", "C53200", "Mout of memory", "")

// filterReply takes the observer's notices and the real process IDs out of a
// backend's output. Ready means that the output ends the current call.
func (s *server) filterReply(x *session, raw []byte) (data []byte, ready bool) {
	x.partial = append(x.partial, raw...)
	for m, rest, ok := wire.Next(x.partial); ok; m, rest, ok = wire.Next(rest) {
		x.partial = rest
		switch m.Type {
		case wire.ReadyForQuery:
			ready, x.inTransaction = true, m.Body[0] != 'I'
		case wire.BackendKeyData:
			clear(m.Body[4:])
			s.replacePID(m.Body)
		case wire.Notification:
			s.replacePID(m.Body)
		case wire.CopyInResponse:
			s.log.AddUnsupported("COPY FROM in PostgreSQL")
		case wire.NoticeResponse:
			if x.current != nil && s.takeNotice(x, m) {
				continue
			}
		case wire.ErrorResponse, wire.CommandComplete, wire.DataRow:
			if x.current == nil {
				break
			}
			if x.current.rejected {
				m = injectedError
			}
			s.summarize(x.current, m)
		}
		data = append(data, m.Bytes()...)
	}
	return data, ready
}

func (s *server) replacePID(body []byte) {
	pid := int(binary.BigEndian.Uint32(body))
	binary.BigEndian.PutUint32(body, uint32(1+slices.IndexFunc(s.sessions, func(x *session) bool { return x.pid == pid })))
}

// takeNotice notes a notice, and reports whether it is the observer's own.
func (s *server) takeNotice(x *session, m wire.Message) bool {
	c, text := x.current, m.Field(wire.FieldMessage)
	switch m.Field(wire.FieldCode) {
	case codeRead:
		c.reads = append(c.reads, s.decodeReport(text))
	case codeChange:
		c.changedRows = true
		x.uncommitted = append(x.uncommitted, s.newChange(x, s.decodeReport(text)))
	default:
		c.notOwner = c.notOwner || strings.HasPrefix(text, "you don't own a lock")
		return false
	}
	return true
}

// summarize keeps the error, or else the first row, or else the command tag.
func (s *server) summarize(c *call, m wire.Message) {
	switch body := wire.Reader(m.Body); {
	case m.Type == wire.ErrorResponse:
		code, text := m.Field(wire.FieldCode), m.Field(wire.FieldMessage)
		c.Reply, c.Failed = "ERROR "+shorten(text, 80), true
		mismatch := strings.HasPrefix(code, classBadStatement) && !strings.Contains(duplicateCodes, code)
		s.machine.Built.Refused = s.machine.Built.Refused || code == codeRefused || mismatch
		// A migration may well try a table to see whether it exists.
		if !s.Building && (code == codeRefused || code == codeNotSupported || mismatch) {
			s.log.AddUnsupported("a statement that PostgreSQL refused: " + text)
		}
	case c.returnedRows:
	case m.Type == wire.DataRow:
		values := body.Values()
		for i, value := range values {
			values[i] = display(value)
		}
		c.Reply, c.returnedRows = shorten(strings.Join(values, ", "), 60), true
	default:
		c.Reply = body.Text()
	}
}
