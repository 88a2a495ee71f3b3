package postgres

import (
	"slices"
	"strings"
	"testing"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/postgres"
	"locksim/internal/testing/guesttest"
)

// insistsOn exits unless DATABASE_URL has a scheme, and then does its work.
func insistsOn(scheme string, work func(*session)) process.Program {
	return process.Program{Path: scheme, Runtime: guesttest.Program(func(p *guesttest.Process) {
		if !slices.ContainsFunc(p.Env(), func(pair string) bool { return strings.HasPrefix(pair, "DATABASE_URL="+scheme+"://") }) {
			p.Exit(guest.Exit{Code: 1})
		}
		work(&session{Process: p})
	})}
}

func TestEachProgramGetsTheSchemeThatItCanUse(t *testing.T) {
	t.Parallel()
	target := targetOf(t, nil)
	target.OtherURL = postgres.LongURL
	target.Program = insistsOn("postgresql", func(s *session) {
		s.connect()
		locked("SELECT pg_try_advisory_lock(1)", "SELECT pg_advisory_unlock(1)")(s)
	})
	target.Setup = []process.Program{
		insistsOn("postgres", func(*session) {}),
		insistsOn("postgresql", func(s *session) { s.connect(); s.do(read) }),
	}
	requireCorrect(t, target, "everyday")
}
