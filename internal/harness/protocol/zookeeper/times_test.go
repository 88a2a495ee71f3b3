package zookeeper_test

import (
	"testing"

	"locksim/internal/testing/guesttest"
)

func TestLeaseInWholeSecondsIsListed(t *testing.T) {
	for end, want := range map[string]string{"03": "whole seconds", "02.5": "", "30": ""} {
		requireListed(t, want, withLock(t, func(p *guesttest.Process) {
			connect(t, p, "n1", longTimeout).call(creation(create, "/lock", `{"end": "2026-01-01T00:00:`+end+`Z"}`, persistent))
		}))
	}
}
