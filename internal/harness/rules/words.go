package rules

import (
	"fmt"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

// This file has what several explanations share.

// atAcquire returns a violation that blames the request that acquired a hold.
func atAcquire(run *judge.Run, h *evidence.Hold, detail string) *Violation {
	v := &Violation{Detail: detail, Marker: h.Acquired}
	if len(h.Claims) > 0 {
		v.Request = h.Claims[0].Request
		return v
	}
	for _, r := range run.Requests {
		during := r.Client == h.Client && h.Attempted.Before(r.Sent) && r.Sent.Before(h.From)
		if during && (v.Request == nil || run.IsLockRequest(r)) {
			v.Request = r
		}
	}
	return v
}

// mechanism says how an overlap has come about, in words that are the same with and without a fault.
func mechanism(o judge.Overlap) string {
	how := "granted twice"
	if releasedEarly(o) {
		how = "released"
	} else if o.Lapsed() != nil {
		how = "expired"
	}
	return evidence.Family(o.Later.Lock) + " " + how
}

func releasedEarly(o judge.Overlap) bool {
	return len(o.Earlier.Claims) > 0 && o.Earlier.Claims[0].Surrendered() && o.Earlier.Claims[0].Ended.Before(o.Later.From)
}

func expired(o judge.Overlap) bool {
	return len(o.Earlier.Claims) > 0 && o.Earlier.Claims[0].Expires < o.Later.From.At
}

// Duration formats a duration with a unit that suits it.
func Duration(d time.Duration) string {
	const year = 365 * 24 * time.Hour
	switch {
	case d >= 2*year:
		return fmt.Sprintf("%.0f years", float64(d)/float64(year))
	case d >= 2*time.Hour:
		return fmt.Sprintf("%g h", d.Round(6*time.Minute).Hours())
	case d >= 3*time.Minute:
		return fmt.Sprintf("%.0f min", d.Minutes())
	case d >= time.Second:
		return fmt.Sprintf("%.3g s", d.Seconds())
	}
	return fmt.Sprintf("%d ms", d.Round(time.Millisecond).Milliseconds())
}
