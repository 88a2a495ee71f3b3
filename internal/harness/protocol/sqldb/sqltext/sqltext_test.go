package sqltext

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSplitHidesValuesAndComments(t *testing.T) {
	tokens := Split(`SELECT "Größe", 'it''s FOR UPDATE', E'\'', 1.5 /* now() */ FROM T1 WHERE id = $12 -- now()`)
	require.Equal(t, "select Größe , ? , ? , ? from t1 where id = ?", tokens.String())
}

func TestAssigns(t *testing.T) {
	type answer struct{ assigned, computed bool }
	for set, want := range map[string]answer{
		"n = $1 WHERE n > 0":        {true, false},
		"m = f(1, n), n = 2":        {true, false},
		"n = excluded.n":            {true, false},
		"n = COALESCE($1, n)":       {true, false},
		"n = (SELECT n + 1 FROM t)": {true, false},
		"(m, n) = (1, 2)":           {true, false},
		"n = t.n + excluded.n":      {true, true},
		`"n" = COALESCE(n, 0) + 1`:  {true, true},
		"n = now()":                 {true, true},
		"m = n RETURNING m, n":      {false, false},
	} {
		assigned, computed := Split("UPDATE t SET " + set).Assigns("n")
		require.Equal(t, want, answer{assigned, computed}, set)
	}
}

func TestReturns(t *testing.T) {
	for sql, want := range map[string]bool{
		"SELECT t.* FROM t":                 true,
		"SELECT to_json(t) FROM t":          true,
		"SELECT load(1)":                    true,
		"UPDATE t SET m = 1 RETURNING n":    true,
		"SELECT count(*), 2 * t.m FROM t":   false,
		"SELECT m FROM t WHERE n = 1":       false,
		"UPDATE t SET n = 1 RETURNING t.id": false,
	} {
		require.Equal(t, want, Split(sql).Returns("t", "n"), sql)
	}
}

func TestComparisons(t *testing.T) {
	for condition, want := range map[string][2]bool{
		"a IS NULL OR (t.a + 5) <= now()": {true, false},
		"now() > a":                       {true, false},
		"a = $1 AND b < 3":                {false, false},
		"b < 3 OR a <> 'x'":               {false, true},
		"a != 1":                          {false, true},
		"a IS DISTINCT FROM 1":            {false, true},
		"a IS NOT DISTINCT FROM 1":        {false, false},
	} {
		tokens := Split("UPDATE t SET a = b > 1 WHERE " + condition)
		require.Equal(t, want, [2]bool{tokens.Orders("a"), tokens.Excludes("a")}, condition)
	}
}
