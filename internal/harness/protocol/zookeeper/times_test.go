package zookeeper_test

import (
	"testing"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

func TestLeaseInWholeSecondsIsListed(t *testing.T) {
	for end, want := range map[string]string{"03": "whole seconds", "02.5": "", "30": ""} {
		wiretest.RequireListed(t, want, withLock(t, func(p *guesttest.Process) {
			connect(t, p, "n1", longTimeout).call(creation(create, "/lock", `{"end": "2026-01-01T00:00:`+end+`Z"}`, persistent))
		}))
	}
}

func TestDatedLockIsListed(t *testing.T) {
	for lock, want := range map[string]string{"job-20260101": "midnight", "job": ""} {
		wiretest.RequireListed(t, want, wiretest.Simulate(t, servers, "", func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			c.call(creation(create, "/n", "1", persistent))
			p.Log("lock: acquire " + lock)
			p.Log("lock: acquired " + lock)
			c.call(request{getData, "/n", false})
			c.call(request{setData, "/n", "2", -1})
		}))
	}
}

func TestDatedLockOverDataInRedisIsListed(t *testing.T) {
	for write, want := range map[string]string{"SET": "midnight", "INCRBY": ""} {
		wiretest.RequireListed(t, want, wiretest.Simulate(t, servers, "", func(p *guesttest.Process) {
			p.Log("lock: acquire job-20260101")
			p.Log("lock: acquired job-20260101")
			p.Redis("GET", "n")
			p.Redis(write, "n", "1")
		}))
	}
}
