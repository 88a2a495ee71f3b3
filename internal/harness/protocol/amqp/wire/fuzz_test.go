package wire

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/fuzzseed"
)

// What a stream means does not depend on how TCP has cut it, and survives being passed on in frames of another size.
func FuzzDecode(f *testing.F) {
	table := Table{"x-message-ttl": Long(5000), "x-death": Array(Table{"queue": Text("jobs")}.Value(), True)}
	var samples []string
	for _, m := range methods {
		c := Command{Channel: 1, Name: m.name, Body: "charge order 7", Properties: Fields{"headers": table, "expiration": "60"},
			Fields: Fields{"queue": "jobs", "key": "a.b", "tag": 7, "durable": true, "arguments": table}}
		samples = append(samples, string(c.Encode(16))+Heartbeat)
	}
	fuzzseed.Add(f, samples...)
	f.Fuzz(func(t *testing.T, stream string) {
		requireStable(t, []byte(stream))
		// Most mutations break the frame's size, and would never reach its fields.
		requireStable(t, appendFrame(nil, methodFrame, 1, []byte(stream[min(framePrefix, len(stream)):])))
	})
}

func requireStable(t *testing.T, stream []byte) {
	whole, refusal := new(Decoder).Decode(stream)
	var d Decoder
	var pieces []Command
	for i := range stream {
		commands, err := d.Decode(stream[i : i+1])
		if err != nil {
			require.EqualError(t, refusal, err.Error())
			return
		}
		pieces = append(pieces, commands...)
	}
	require.NoError(t, refusal)
	require.Equal(t, whole, pieces)
	for _, c := range whole {
		if class, _ := ID(c.Name); class != 0 {
			again, err := new(Decoder).Decode(c.Encode(MaxFrame))
			require.NoError(t, err)
			require.Equal(t, []Command{c}, again)
		}
	}
}

// Values inside a table are decoded only when the broker needs them.
func FuzzNestedValues(f *testing.F) {
	death := Table{"queue": Text("jobs"), "count": Long(2), "keys": Array(Text("a"))}.Value()
	fuzzseed.Add(f, death.Raw, Array(death, True, Long(-1)).Raw)
	f.Fuzz(func(t *testing.T, raw string) {
		if items := (Value{'A', raw}).Items(); items != nil {
			require.Equal(t, raw, Array(items...).Raw)
		}
		if table := (Value{'F', raw}).Table(); table != nil {
			require.Equal(t, table, table.Value().Table())
		}
	})
}
