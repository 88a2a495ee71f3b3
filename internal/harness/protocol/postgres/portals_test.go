package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/protocol/sqldb"
)

func TestRowIsShownByTheTypesOfItsOwnStatement(t *testing.T) {
	const int4 = "\x00\x00\x00\x17"
	begin, query := &prepared{}, &prepared{}
	c := &sqldb.Call{Request: &evidence.Request{}, Detail: &callDetail{
		described: []*prepared{begin, query},
		executed:  []portal{{prepared: begin}, {prepared: query, out: wire.Formats{true}}},
	}}
	for _, m := range []wire.Message{
		{Type: wire.NoData},
		wire.New(wire.CommandComplete, "BEGIN"),
		{Type: wire.ParameterDescription, Body: []byte("\x00\x01" + int4)},
		{Type: wire.RowDescription, Body: []byte("\x00\x01n\x00......" + int4 + "........")},
		{Type: wire.DataRow, Body: []byte("\x00\x01\x00\x00\x00\x04\xff\xff\xff\xfe")},
	} {
		followTypes(c, m)
	}
	require.Equal(t, []int{23}, query.parameters)
	require.Equal(t, "-2", c.Items)
	c.Fail("division by zero")
	_, reply := c.Shown()
	require.Equal(t, "ERROR division by zero", reply)
}
