package zookeeper

import "slices"

// leadersStamps is the option with which a change has the leader's time, and a zxid with an epoch.
const leadersStamps = "zookeeper-leaders-stamps"

// epoch is the unit of a zxid's upper half. No zxid of a real ensemble fits into the lower one.
const epoch = 1 << 32

// longerZxids are the least numbers of some epochs. Each has a digit more than the last and is less as text, and all fit into a double.
var longerZxids = []int64{8e9, 7e10, 6e11, 5e12, 4e13, 3e14, 2e15}

// zxids numbers the entries of the log.
type zxids struct {
	// highest is the last index that has got a number.
	highest int64
	epochs  []epochStart
	// writer is the session for which the last epoch has begun.
	writer int64
}

// epochStart is the first entry of an epoch. From there on, a zxid is the base plus the index.
type epochStart struct{ index, base int64 }

// beginEpoch leaves the numbers that a set-up has seen as they are. It skips in both halves, since a program may keep only one.
func (z *zxids) beginEpoch(skipped int64) {
	if z.epochs == nil {
		z.epochs = []epochStart{{z.highest + 1, (1+skipped)*epoch + skipped}}
	}
}

// lengthenFor begins the next epoch of [longerZxids], unless a session has made the last write too.
func (z *zxids) lengthenFor(session int64) {
	current := z.of(z.highest)
	next := slices.IndexFunc(longerZxids, func(least int64) bool { return least > current })
	if next >= 0 && session != z.writer {
		z.writer, z.epochs = session, append(z.epochs, epochStart{z.highest + 1, (longerZxids[next]/epoch + 1) * epoch})
	}
}

// mayDrawToken leaves out the writes that only make a parent or remove a node, since there are few longer zxids.
func (op operation) mayDrawToken() bool {
	return op.code == opSetData || op.code == opMulti || len(op.data) > 0 || op.mode&(modeEphemeral|modeSequential) != 0
}

func (z *zxids) of(index int64) int64 {
	z.highest = max(z.highest, index)
	for _, e := range slices.Backward(z.epochs) {
		if index >= e.index {
			return e.base + index
		}
	}
	return index
}
