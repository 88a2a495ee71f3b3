package postgres

import (
	"slices"
	"strings"
	"testing"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol/postgres/wire"
)

// tryInStages waits for the server to parse a statement before it executes that, as asyncpg does.
func (s *session) tryInStages(sql string) string {
	from := guest.Caller{Thread: 1}
	if s.conn.Write(slices.Concat(wire.New(wire.Parse, "", sql, "\x00").Bytes(), wire.Message{Type: wire.Flush}.Bytes()), from) != nil {
		return "error"
	}
	s.Wait(s.conn.Readable, -1)
	bind, execute := wire.Message{Type: wire.Bind, Body: make([]byte, 8)}, wire.Message{Type: wire.Execute, Body: make([]byte, 5)}
	if s.conn.Write(slices.Concat(bind.Bytes(), execute.Bytes()), from) != nil {
		return "error"
	}
	return s.exchange(wire.Message{Type: wire.Sync})
}

// Only a switch between the read and the write shows this, and no fault does.
func TestDeadlineThatIsReadInStagesMustNotLoseAnExtension(t *testing.T) {
	t.Parallel()
	for condition, want := range map[string][]string{"true": {"lost-update"}, "(at IS NULL OR at = 'OLD')": nil} {
		target := neutralTarget(t, func(s *session) {
			if old := s.tryInStages("SELECT coalesce(at, now()) FROM t WHERE k = 1"); !strings.HasPrefix(old, "error") {
				s.try("%s", strings.ReplaceAll("UPDATE t SET at = 'OLD'::timestamptz + '30d', n = n + 1 WHERE k = 1 AND "+condition, "OLD", old))
			}
		})
		test(t, target, "everyday").requireErrors(t, want...)
	}
}
