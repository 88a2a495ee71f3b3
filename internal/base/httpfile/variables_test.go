package httpfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestEachCallerGetsItsOwnVariable(t *testing.T) {
	s := &source{Reader: &Reader{Env: []string{"TOK1=a.b", "TOK2=c:d e"}}}
	text, err := s.expand("Bearer {{$dotenv TOK{{$caller}}}}")
	require.NoError(t, err)
	filled, err := (&Session{Caller: 2}).fill(text, time.Time{}, unchanged)
	require.NoError(t, err)
	require.Equal(t, "Bearer c:d e", filled)
	_, err = (&Session{Caller: 3}).fill(text, time.Time{}, unchanged)
	require.ErrorContains(t, err, "caller 3 needs TOK3")

	_, err = s.expand("{{$dotenv KEY{{$caller}}}}")
	require.ErrorContains(t, err, "KEY1")
	_, err = s.expand("{{$dotenv TOK{{$guid}}}}")
	require.ErrorContains(t, err, "a variable inside a variable")
}
