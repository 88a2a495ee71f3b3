package process

import (
	"regexp"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
)

// complaint matches the ways in which client libraries say that a server is down.
var complaint = regexp.MustCompile(`(?i)refused|time[d ]*out|unavailable|unreachable|not connected|no \w* ?(broker|server|node|host)`)

func (h *host) Lacks(need guest.Need, from guest.Caller) {
	client := h.Name()
	if h.program.isBackstage() {
		client = SetupClient
	}
	h.log.Misses = append(h.log.Misses, &evidence.Miss{Need: need, Moment: h.now(), Client: client, Caller: from})
}

func (h *host) UsesFile(path string, access guest.FileAccess, sinceRead time.Duration) {
	if !h.program.isBackstage() {
		now := h.now()
		use := evidence.FileUse{Moment: now, Client: h.Name(), Path: path, Access: access, ReadAt: now.At - sinceRead}
		h.log.Files = append(h.log.Files, use)
	}
}

func (h *host) noteComplaint(line string, from guest.Caller) {
	if len(h.log.Misses) > 0 && complaint.MatchString(line) {
		h.log.Complaints = append(h.log.Complaints, evidence.Complaint{Moment: h.now(), Client: h.Name(), Caller: from})
	}
}
