package wire

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/testing/fuzzseed"
)

// The messages are put together as the manual's page "MongoDB Wire Protocol" describes.

func word(n int) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }

func message(opcode int, parts ...[]byte) []byte {
	body := slices.Concat(parts...)
	return slices.Concat(word(HeaderSize+len(body)), word(7), word(0), word(opcode), body)
}

func field(t testing.TB, name string, value any) (bson.D, []byte) {
	doc := bson.D{{Key: name, Value: value}}
	raw, err := bson.Marshal(doc)
	require.NoError(t, err)
	return doc, raw
}

func insertion(t testing.TB) (bson.D, []byte) {
	const checksumAndMoreToCome = 3
	command, body := field(t, "insert", "c")
	doc, raw := field(t, "_id", int32(1))
	sequence := slices.Concat([]byte("documents\x00"), raw, raw)
	return append(command, bson.E{Key: "documents", Value: bson.A{doc, doc}}),
		message(2013, word(checksumAndMoreToCome), []byte{1}, word(4+len(sequence)), sequence, []byte{0}, body, word(0))
}

func TestSequenceBeforeTheBody(t *testing.T) {
	want, data := insertion(t)
	m, err := Parse(data)
	require.NoError(t, err)
	require.Equal(t, Message{ID: 7, Body: want, OneWay: true}, m)
}

func TestLegacyHandshake(t *testing.T) {
	hello, raw := field(t, "isMaster", int32(1))
	data := message(2004, word(0), []byte("admin.$cmd\x00"), word(0), word(-1), raw)
	require.True(t, Begins(data))
	m, err := Parse(data)
	require.NoError(t, err)
	require.Equal(t, Message{ID: 7, Body: append(hello, bson.E{Key: "$db", Value: "admin"}), Legacy: true}, m)

	reply, err := Encode(hello, true)
	require.NoError(t, err)
	SetResponseTo(reply, 7)
	require.Equal(t, slices.Concat(word(len(reply)), word(0), word(7), word(1), make([]byte, 16), word(1), raw), reply)
}

func TestOtherProtocolsAreNotRecognized(t *testing.T) {
	for _, first := range []string{"GET / HTTP/1.1\r\nHost: a\r\n\r\n", "*2\r\n$3\r\nGET\r\n$1\r\na\r\n", "AMQP\x00\x00\x09\x01"} {
		require.False(t, Begins([]byte(first)), "%q", first)
	}
}

func FuzzParse(f *testing.F) {
	_, data := insertion(f)
	for end := range data {
		f.Add(string(data[:end]))
	}
	fuzzseed.Add(f, string(data))
	f.Fuzz(func(t *testing.T, data string) {
		if m, err := Parse([]byte(data)); err == nil {
			require.NotEmpty(t, m.Body)
		}
	})
}
