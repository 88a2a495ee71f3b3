package wiretest

import "locksim/internal/harness/evidence"

// Omissions returns what a run lists as not tested, and for each whether it can make a test inconclusive.
func Omissions(log *evidence.Log) map[string]bool {
	vital := map[string]bool{}
	for _, o := range log.Omissions {
		vital[o.What] = o.Vital && (o.Service != "" || len(o.Requests) > 0)
	}
	return vital
}
