package wire

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/fuzzseed"
)

// Packets are passed on unchanged, and the same bytes are read as the reply to each kind of command.
func FuzzReply(f *testing.F) {
	stream := func(bodies ...string) (data string) {
		for i, body := range bodies {
			data += string(Packet{byte(i + 1), []byte(body)}.Bytes())
		}
		return data
	}
	const column, eof = "\x03def\x00\x00\x00\x01n\x00\x0c\x3f\x00\x0b\x00\x00\x00\x03\x00\x00\x00\x00\x00", "\xfe\x00\x00\x02\x00"
	fuzzseed.Add(f, stream("\x00\x01\xfc\x00\x01\x02\x00\x00\x00"), stream("\xff\xbd\x04#40001Deadlock"), stream(""), stream("\x00"),
		stream("\x02", column, column, eof, "\x0242\xfb", eof), stream("\x01", column, eof, "\x00\x00\x2a\x00\x00\x00", eof),
		stream("\x00\x01\x00\x00\x00\x01\x00\x01\x00\x00\x00\x00", column, eof, column, eof))
	f.Fuzz(func(t *testing.T, data string) {
		for _, command := range []byte{0, Query, Prepare, Execute, Fetch} {
			reply, passed := Reply{Command: command}, ""
			for p, rest, ok := Next([]byte(data)); ok && !reply.Done; p, rest, ok = Next(rest) {
				if reply.Take(p) {
					requireOnlyInsertIDChanges(t, p)
				}
				passed += string(p.Bytes())
				require.Equal(t, data, passed+string(rest))
			}
			require.LessOrEqual(t, len(reply.Rows), 1)
		}
	})
}

func requireOnlyInsertIDChanges(t *testing.T, ok Packet) {
	var want, got Reply
	want.Take(ok)
	got.Take(WithInsertID(ok, 7, true))
	want.InsertID = 7
	require.Equal(t, want, got)
}

// The server gets the client's database and collation, and no capability that this package cannot follow.
func FuzzLogin(f *testing.F) {
	fuzzseed.Add(f, string(Login{Collation: 45, Database: "shop"}.As("ann").Body), string(Login{Capabilities: LongAuth}.As("").Body))
	f.Fuzz(func(t *testing.T, body string) {
		sent := ParseLogin(Reader(body))
		got := ParseLogin(sent.As("app").Body)
		require.Zero(t, got.Capabilities&Withheld)
		require.Equal(t, Login{Capabilities: got.Capabilities, Collation: sent.Collation, Database: sent.Database}, got)
	})
}

// An execution has the same arguments if it leaves out the types that the one before has sent.
func FuzzArguments(f *testing.F) {
	const parameters, head = 3, "\x00\x01\x00\x00\x00\x00"
	fuzzseed.Add(f, "\x03\x00\x01\x80\xfd\x00"+"\xfe\xff\xff\xff"+"\xff"+"\x03job",
		"\x0c\x00\x0b\x00\x04\x00"+"\x04\xea\x07\x01\x01"+"\x08\x01\x01\x00\x00\x00\x02\x03\x04"+"\x00\x00\xc0\x3f")
	f.Fuzz(func(t *testing.T, typed string) {
		s := Statement{Parameters: parameters}
		first := s.Arguments(Reader(head + "\x01" + typed))
		require.Len(t, first, parameters)
		require.Equal(t, first, s.Arguments(Reader(head+"\x00"+typed[min(2*parameters, len(typed)):])))
	})
}
