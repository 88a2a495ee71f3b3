package redis

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFastPathMatchesDispatcher(t *testing.T) {
	fast, reference := newEngine(), newEngine()
	for _, setup := range []string{"GET k", "SET k a", "SET k a NX PX 50", "HSET k f v"} {
		for _, line := range []string{
			"GET k", "GET", "GET k k", "DEL k", "DEL", "DEL j k", "DELEX k IFEQ a", "SET k b NX PX 10",
		} {
			fast.run("FLUSHALL")
			reference.run("FLUSHALL")
			fast.spilled = false
			first := strings.Fields(setup)
			reference.run(first...)
			if x := (execution{name: first[0], args: first}); x.plain() {
				fast.runPlain(x.name, first, 0)
			} else {
				fast.run(first...)
			}
			args := strings.Fields(line)
			require.Equal(t, reference.run(args...), fast.runPlain(args[0], args, 0), "%s; %s", setup, line)
			want := reference.look("k")
			if want.when != never { // The dispatcher has stored a duration.
				want.when = time.Duration(want.when).Milliseconds()
			}
			require.Equal(t, want, fast.look("k"), "%s; %s", setup, line)
		}
	}
}

func TestFastPathLeavesOddTTLsToTheDispatcher(t *testing.T) {
	for ttl, want := range map[string]bool{"10": true, "0": false, "-1": false, "soon": false, "9999999999": false} {
		x := execution{name: "SET", args: []string{"SET", "k", "b", "NX", "PX", ttl}}
		require.Equal(t, want, x.plain(), ttl)
	}
}
