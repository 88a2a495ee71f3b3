package httpfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPeersComeFromTheSameColumn(t *testing.T) {
	for _, c := range []struct {
		value, data string
		want        []string
	}{
		{"ann", "INSERT INTO users (name, city) VALUES ('ann', 'Rome'), ('bob', 'Oslo'), ('ann', 'Bern')", []string{"bob"}},
		{"bob@x.org", "VALUES (1, 'Ann', 'ann@x.org'),\n(2, 'Bob', 'bob@x.org')", []string{"ann@x.org"}},
		{"1a-2b", "COPY users FROM stdin;\n1a-2b\t7c-8d\n3e-4f\t7c-8d\n", []string{"3e-4f"}},
		{"a1", `[{"_id": {"$oid": "a1"}, "team": {"$oid": "t1"}}, {"_id": {"$oid": "f7"}}]`, []string{"f7"}},
		{"eve", "VALUES ('ann'), ('bob')", nil},
		{"eve", "-- for eve\nVALUES ('ann')", nil},
	} {
		require.Equal(t, c.want, Field{Value: c.value}.PeersIn(c.data), c.data)
	}
}
