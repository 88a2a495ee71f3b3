package jsonstream

import (
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

type document struct {
	Decoy  string           `json:"decoy"`
	Nested map[string][]any `json:"nested"`
	Outer  []any            `json:"outer"`
}

func documentOf(items []any) document {
	return document{` "inner": []`, map[string][]any{"inner": items}, items}
}

func unchanged(_ int, item any) any { return item }

func TestWriteMatchesEncodingJSON(t *testing.T) {
	all := []any{map[string]any{"outer": []int{}, "a": []int{1, 2}}, "<\n>", 3}
	for n := range len(all) + 1 {
		want, err := json.MarshalIndent(documentOf(all[:n]), "", "  ")
		require.NoError(t, err)
		var got strings.Builder
		require.NoError(t, Write(&got, documentOf([]any{}), ListOf("inner", all[:n], unchanged), ListOf("outer", all[:n], unchanged)))
		require.Equal(t, string(want)+"\n", got.String())
	}
}

func TestWriteReportsErrors(t *testing.T) {
	skeleton := documentOf([]any{})
	require.ErrorContains(t, Write(io.Discard, skeleton, ListOf("missing", []any{1}, unchanged)), `no empty list "missing"`)
	require.ErrorContains(t, Write(io.Discard, skeleton, ListOf("outer", []any{1i}, unchanged)), "unsupported type")

	reader, writer := io.Pipe()
	require.NoError(t, reader.Close())
	require.ErrorIs(t, Write(writer, skeleton), io.ErrClosedPipe)
}
