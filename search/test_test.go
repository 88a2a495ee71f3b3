package search_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/clock"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/redis"
	"locksim/search"
	"locksim/sim"
)

// mine is a lock that no catalog knows. It counts its runs.
type mine struct {
	redis.SetNX
	runs *int
}

func (m mine) Open(w *sim.World) (models.Lock, error) {
	*m.runs++
	return m.SetNX.Open(w)
}

// careless releases whatever lock there is, its own or another's.
func careless(runs *int) mine { return mine{redis.SetNX{Release: redis.PlainDel}, runs} }

// inner is a test that may fail.
type inner struct {
	testing.TB
	dir      string
	failed   bool
	said     strings.Builder
	cleanups []func()
}

// test runs f as a test of its own, to its end.
func test(t *testing.T, f func(testing.TB)) *inner {
	i := &inner{TB: t, dir: t.TempDir()}
	done := make(chan struct{})
	go func() {
		defer close(done)
		f(i)
	}()
	<-done
	for _, f := range i.cleanups {
		f()
	}
	return i
}

func (i *inner) Name() string        { return "TestMine/ttl=10s" }
func (i *inner) ArtifactDir() string { return i.dir }
func (i *inner) Failed() bool        { return i.failed }
func (i *inner) Cleanup(f func())    { i.cleanups = append(i.cleanups, f) }
func (i *inner) Log(args ...any)     { fmt.Fprintln(&i.said, args...) }
func (i *inner) Errorf(format string, a ...any) {
	i.failed = true
	fmt.Fprintf(&i.said, format+"\n", a...)
}
func (i *inner) Fatalf(format string, a ...any) { i.Errorf(format, a...); runtime.Goexit() }

// A lock with a bug fails with the story, which is kept and tried first from then on; a lock
// without passes it.
func TestKept(t *testing.T) {
	t.Chdir(t.TempDir())
	runs := 0
	found := test(t, func(t testing.TB) { search.Test(t, careless(&runs), search.Everyday) })
	require.True(t, found.failed)
	require.Greater(t, runs, 100)
	for _, name := range []string{"picture.svg", "timeline.txt", "trace.jsonl"} {
		require.FileExists(t, filepath.Join(found.dir, name))
	}

	runs = 0
	again := test(t, func(t testing.TB) { search.Test(t, careless(&runs), search.Everyday) })
	require.Equal(t, found.said.String(), again.said.String())
	require.Less(t, runs, 10)

	runs = 0
	mended := test(t, func(t testing.TB) { search.Test(t, mine{redis.SetNX{}, &runs}, search.Everyday) })
	require.False(t, mended.failed, mended.said.String())
	require.Greater(t, runs, 1000)
}

// What the ideal lease suffers from as well fails no lock, but a lock that breaks its promise
// does.
func TestEveryLeaseHasIt(t *testing.T) {
	thorough.Only(t)
	t.Chdir(t.TempDir())
	runs := 0
	lock := mine{redis.SetNX{Clock: redis.Monotonic}, &runs}
	for _, p := range []search.Profile{search.Pauses, search.Cuts} {
		passed := test(t, func(t testing.TB) { search.Test(t, lock, p) })
		require.False(t, passed.failed, passed.said.String())
	}
	broken := test(t, func(t testing.TB) { search.Test(t, lock, search.Crashes) })
	require.Contains(t, broken.said.String(), "promise: lost-lease, by the service")

	// A fence has to save the data, if its tokens rise with the grants.
	lock.Token = redis.ScriptIncr
	passed := test(t, func(t testing.TB) { search.Test(t, lock, search.Pauses) })
	require.False(t, passed.failed, passed.said.String())
	lock.Token = redis.SeparateIncr
	broken = test(t, func(t testing.TB) { search.Test(t, lock, search.Pauses) })
	require.Contains(t, broken.said.String(), "promise: token-order, by the recipe")
}

// panics is a lock whose code fails when it is told that it holds nothing.
type panics struct{ models.System }

func (s panics) Open(w *sim.World) (models.Lock, error) {
	l, err := s.System.Open(w)
	return panicking{l}, err
}

type panicking struct{ models.Lock }

func (l panicking) Release(p *sim.Process, key string, g models.Grant) error {
	if err := l.Lock.Release(p, key, g); err != nil {
		panic("cannot be")
	}
	return nil
}

// What is wrong with the lock's code, or with what stands in testdata, is said.
func TestClearErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	says := func(system models.System) string {
		failed := test(t, func(t testing.TB) { search.Test(t, system, search.Everyday) })
		require.True(t, failed.failed)
		return failed.said.String()
	}
	require.Regexp(t, `(?s)panicked: cannot be.*with this schedule:\n.* (c\d|r1)`, says(panics{redis.SetNX{TTL: 10 * time.Second}}))

	runs := 0
	require.NoError(t, os.WriteFile("testdata", nil, 0o666))
	text := says(careless(&runs))
	require.Contains(t, text, "cannot save the counterexample: mkdir testdata: not a directory")
	require.Contains(t, text, "wrong-release")

	require.NoError(t, os.Remove("testdata"))
	dir := filepath.Join("testdata", "search", "TestMine_ttl=10s")
	require.NoError(t, os.MkdirAll(dir, 0o777))
	file := filepath.Join(dir, "everyday-1.txt")
	for _, c := range []struct{ text, says string }{
		{"", `:1:1: there is "": want what broke, such as "promise: double-grant, by the service", and below it -- spec --`},
		{"damage: wrong-release, by the holder\n-- spec --\nclients:\n  c1: acquire; wrk 1s\n", ":4:3: "},
		{"damage: wrong-release, by the holder\n-- spec --\nclients:\n  c1: acquire\nschedule: at 1s  restart r9 kill\n", "r9"},
	} {
		require.NoError(t, os.WriteFile(file, []byte(c.text), 0o666))
		text := says(careless(&runs))
		require.Contains(t, text, file)
		require.Contains(t, text, c.says)
	}
}

// spinning is a lock whose client busy-waits forever after an acquire without a reply.
type spinning struct{ models.Lock }

func (spinning) Open(w *sim.World) (models.Lock, error) {
	lock, err := redis.SetNX{}.Open(w)
	return spinning{lock}, err
}

func (s spinning) Acquire(p *sim.Process, key string) (models.Grant, error) {
	g, err := s.Lock.Acquire(p, key)
	for errors.Is(err, sim.ErrTimeout) {
		p.Now(clock.Monotonic)
	}
	return g, err
}

func TestUnfinishedRunsFailTheTest(t *testing.T) {
	thorough.Only(t)
	t.Chdir(t.TempDir())
	result := test(t, func(t testing.TB) { search.Test(t, spinning{}, search.Cuts) })
	require.True(t, result.failed)
	require.Contains(t, result.said.String(), "inconclusive")
	require.Contains(t, result.said.String(), "the run hit the event limit")
}

func TestALongTTLGivesTheSameResults(t *testing.T) {
	thorough.Only(t)
	for _, ttl := range []time.Duration{2 * time.Minute, 10 * time.Minute, 24 * time.Hour} {
		t.Chdir(t.TempDir())
		lock := mine{redis.SetNX{TTL: ttl}, new(int)}
		correct := test(t, func(t testing.TB) { search.Test(t, lock, search.Pauses) })
		require.False(t, correct.failed, correct.said.String())
		lock.Release = redis.PlainDel
		buggy := test(t, func(t testing.TB) { search.Test(t, lock, search.Pauses) })
		require.Contains(t, buggy.said.String(), "by the recipe", ttl)
	}
}
