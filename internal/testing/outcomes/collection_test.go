//go:build outcomes

package outcomes

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

const hotel = "collection/hotel.js --postgres collection/schema.sql --race "

func hotelFile(t testing.TB, name string) string {
	text, err := os.ReadFile("testdata/collection/" + name)
	require.NoError(t, err)
	return string(text)
}

func writeTemporary(t testing.TB, name, text string) string {
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestThreeRacesAreFoundAmongThirtyRoutes(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	r := simruntest.Result(t, hotel+"collection/hotel.http --profile everyday -- bug")
	require.Equal(t, 30, r.Collection.Requests)
	require.Empty(t, r.Collection.Skipped)
	require.NotContains(t, fmt.Sprint(r.NotTested), "two callers on one record", "other scenes share them")
	lines, races := strings.Split(hotelFile(t, "hotel.js"), "\n"), map[string]bool{}
	for _, f := range r.Findings {
		_, race, planted := strings.Cut(lines[f.Line-1], "// race: ")
		require.True(t, planted, simruntest.Describe(r))
		races[race] = races[race] || f.Level == rules.Error
	}
	require.Equal(t, []bool{true, true, true}, slices.Collect(maps.Values(races)), simruntest.Describe(r))
}

func TestThirtyCorrectRoutesPass(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	r := simruntest.Result(t, hotel+"collection/hotel.http")
	require.Equal(t, testreport.Pass, r.Status, simruntest.Describe(r))
}

func TestRaceOfACollectionIsSavedWithItsPreparation(t *testing.T) {
	pinned.Only(t) // The suite of the applications saves a race too.
	t.Parallel()
	needed := regexp.MustCompile(`POST /(register|login|bookings)`)
	requests := slices.DeleteFunc(strings.Split(hotelFile(t, "hotel.http"), "###"), func(text string) bool { return !needed.MatchString(text) })
	collection, saved := writeTemporary(t, "bookings.http", strings.Join(requests, "###")), filepath.Join(t.TempDir(), "run.yaml")
	simruntest.Text(t, simruntest.Fail, hotel+collection+" --profile everyday --fail-fast --show lost-update --save "+saved+" -- bug")
	code, stdout, stderr := simruntest.Simrun(t, "run", saved)
	require.Equal(t, simruntest.Pass, code, stderr)
	require.Regexp(t, `damage +damaged`, stdout)
	require.NotContains(t, stderr, "differs")

	scenario, err := os.ReadFile(saved)
	require.NoError(t, err)
	_, _, stderr = simruntest.Simrun(t, "run", writeTemporary(t, "fixed.yaml", strings.ReplaceAll(string(scenario), "arg=bug", "arg=fixed")))
	require.Contains(t, stderr, "lost-update is fixed")
}

// BenchmarkCollection measures the hotel with one wing, and with twelve that share only their accounts.
func BenchmarkCollection(b *testing.B) {
	const shared = 5
	requests := strings.Split(hotelFile(b, "hotel.http"), "###")
	users, tables, _ := strings.Cut(hotelFile(b, "schema.sql"), "\n")
	for _, wings := range []int{1, 12} {
		file, schema := strings.Join(requests[:shared], "###"), users
		for i := range wings {
			w := fmt.Sprint("w", i+1)
			own := strings.NewReplacer(" /", " /"+w+"/", "@name ", "@name "+w, "/{{", "/{{"+w, "TABLE ", "TABLE "+w+"_", "INTO ", "INTO "+w+"_")
			file, schema = file+"###"+own.Replace(strings.Join(requests[shared:], "###")), schema+own.Replace(tables)
		}
		b.Run(fmt.Sprint(strings.Count(file, "###")+1, "-routes"), func(b *testing.B) {
			simruntest.BenchmarkExit(b, simruntest.Fail, "collection/hotel.js", "--postgres", writeTemporary(b, "schema.sql", schema),
				"--race", writeTemporary(b, "hotel.http", file), "--", "bug")
		})
	}
}
