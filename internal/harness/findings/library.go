package findings

import (
	"path"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/runner"
)

// One line of the user's may start a whole worker, or stand for all the steps of a library's lock.

// LocateInLibrary returns the line of an installed package that tells a request from the others which the same line of the user's
// sends, or nil if there are none. It is where a package has last chosen between them. The search stays in the folder of the
// outermost one that chooses between this request and an acquire, and so above its ORM and driver. Usual is as for [Locate].
func LocateInLibrary(r *runner.Run, usual []*runner.Run, blamed *evidence.Request) *guest.Site {
	if blamed == nil {
		return nil
	}
	if n := len(blamed.Commits); n > 0 && slices.Equal(blamed.Commits[n-1].Caller.Stack, blamed.Caller.Stack) {
		blamed = blamed.Commits[n-1] // The line of a commit only shows where the transaction begins or ends.
	}
	own, purpose := outermostFirst(blamed.Caller.Library), callOf(blamed).purpose
	acquires := map[guest.Frames]bool{}
	for _, run := range append([]*runner.Run{r}, usual...) {
		for _, q := range run.Requests {
			if len(q.Effects) > 0 && slices.Equal(q.Caller.Stack, blamed.Caller.Stack) && callOf(q).purpose != purpose {
				acquires[q.Caller.Library] = acquires[q.Caller.Library] || run.AffectsLock(q, evidence.Grant)
			}
		}
	}
	chooses, fromAcquire, shared := make([]bool, len(own)), len(own), map[guest.Site]bool{}
	for frames, isAcquire := range acquires {
		other := outermostFirst(frames)
		for _, site := range other {
			shared[site] = true
		}
		// If they part in two files, no line has chosen: a callback or another thread has sent one of them.
		if n := sharedFrames(own, other); n < min(len(own), len(other)) && own[n].File == other[n].File {
			chooses[n] = true
			if isAcquire {
				fromAcquire = min(fromAcquire, n)
			}
		}
	}
	for n, site := range slices.Backward(own) {
		if chooses[n] && (fromAcquire == len(own) || strings.HasPrefix(site.File, path.Dir(own[fromAcquire].File)+"/")) {
			return innermostOfFile(own[n:], shared)
		}
	}
	return nil
}

// innermostOfFile follows the calls of the first frame within its file, up to code that other requests share. That leads past a
// compiler's helper which resumes an async function.
func innermostOfFile(frames []guest.Site, shared map[guest.Site]bool) *guest.Site {
	for len(frames) > 1 && frames[1].File == frames[0].File && !shared[frames[1]] {
		frames = frames[1:]
	}
	return &frames[0]
}

func outermostFirst(frames guest.Frames) []guest.Site {
	sites := frames.Sites()
	slices.Reverse(sites)
	return sites
}
