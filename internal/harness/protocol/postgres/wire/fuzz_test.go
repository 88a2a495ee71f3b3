package wire

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/fuzzseed"
)

// Messages are passed on unchanged but for the type 0, and nothing is read from beyond one.
func FuzzMessages(f *testing.F) {
	row := Message{DataRow, []byte("\x00\x02\x00\x00\x00\x0242\xff\xff\xff\xff")}
	fuzzseed.Add(f, string(row.Bytes())+string(New(CommandComplete, "SELECT 1").Bytes()),
		string(New(ErrorResponse, "C40001", "Mcould not serialize", "").Bytes()), string(Startup(Version3, "user", "app").Bytes()),
		string(New(Parse, "s1", "SELECT $1", "\x00").Bytes())+string(Message{Type: Sync}.Bytes()), "\x00\x00\x00\x00\x04")
	f.Fuzz(func(t *testing.T, data string) {
		if m, rest, ok := NextUntyped([]byte(data)); ok {
			require.Equal(t, data, string(m.Bytes())+string(rest))
		}
		unread := data
		for m, rest, ok := Next([]byte(data)); ok; m, rest, ok = Next(rest) {
			require.Equal(t, cmp.Or(unread[0], invalidType), m.Bytes()[0])
			require.Equal(t, unread[1:], string(m.Bytes()[1:])+string(rest))
			unread = string(rest)
			require.Contains(t, string(m.Body), m.Field(FieldCode))
			body, size := Reader(m.Body), 0
			for _, value := range body.Values() {
				size += len(value)
			}
			require.LessOrEqual(t, size, len(m.Body))
		}
	})
}
