package protocol

import "time"

// StandardDriftAllowance is the DriftAllowance of a service that states none of
// its own. On one server it is 500 ppm, the most by which NTP slews a clock, and
// 1 ms. On several it is Redlock's 1 % and 2 ms.
func StandardDriftAllowance(ttl time.Duration, servers int) time.Duration {
	if servers > 1 {
		return ttl/100 + 2*time.Millisecond
	}
	return ttl/2000 + time.Millisecond
}
