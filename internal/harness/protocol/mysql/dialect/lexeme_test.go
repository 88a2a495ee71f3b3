package dialect

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShortcutFindsWhatTheExpressionFinds(t *testing.T) {
	var check func(sql string, more int)
	check = func(sql string, more int) {
		var got []int
		if match, found := nextLexeme(sql); found {
			got = match[:]
		}
		require.Equal(t, lexeme.FindStringSubmatchIndex(sql), got, sql)
		for _, c := range " x_1'.,$é" {
			if more > 0 {
				check(sql+string(c), more-1)
			}
		}
	}
	check("", 4)
}
