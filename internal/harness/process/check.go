package process

import "locksim/internal/harness/evidence"

// inspector is the process of a check program as a [protocol.Client]. Its requests are kept apart from the judged ones.
type inspector struct{ *stagehand }

func (i inspector) Sending(r *evidence.Request) (rejected bool) {
	i.log.CheckRequests = append(i.log.CheckRequests, r)
	return i.stagehand.Sending(r)
}
