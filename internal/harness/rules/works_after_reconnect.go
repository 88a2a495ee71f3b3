package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var worksAfterReconnect = Rule{
	Name:    "works-after-reconnect",
	Level:   Error,
	Summary: "work goes on after the lock's connection is lost",
	Doc: `The connection that held the lock is gone, the program goes on over a new one, and a
protected write is accepted. If every holder waits before it works, the former one has that long to stop. A connection
that the holder opens for each step anyway counts only after a request has failed on that of the lock.`,
	Causes:  []string{"a pool that reconnects silently"},
	Fix:     "do the protected work on the connection that holds the lock, and stop when that connection fails.",
	explain: naming(explainReconnect),
}

func explainReconnect(run *judge.Run, s judge.StaleHolder) *Violation {
	if s.Sign != judge.Reconnected {
		return nil
	}
	v := &Violation{Request: s.Write, Detail: fmt.Sprintf(
		"%s loses %s with its connection, and writes over a new one without acquiring again.", s.Hold.Client, s.Hold.Lock)}
	for _, q := range run.Requests {
		if q.Connected == s.Hold.Claims[0].Request.Connected && q.Abandoned.Before(s.Write.Sent) {
			v.Related, v.Relation = q, "the request that finds it broken"
			break
		}
	}
	return v
}
