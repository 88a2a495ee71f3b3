package postgres

import (
	"testing"
	"time"

	"locksim/internal/testing/wiretest"
)

func TestIdleClientOfThePoolerInACrashIsListed(t *testing.T) {
	t.Parallel()
	for sql, want := range map[string]string{"SELECT 1": "idle client", "BEGIN": ""} {
		log, _ := observe(t, deployed(t, targetOf(t, func(s *session) {
			s.try("%s", sql)
			s.Sleep(3 * time.Second)
		}), pooler), alone, "at 1s restart postgres kill")
		wiretest.RequireListed(t, want, log)
	}
}
