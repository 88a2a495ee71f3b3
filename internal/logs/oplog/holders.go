package oplog

// holder is a process or owner, with a lock that it may hold.
type holder struct{ lock, who NameID }

// grantsByHolder maps holders to grants. The first holder of each lock is kept in a slice, because a
// log with one lock per job would fill a map far beyond the CPU's cache.
type grantsByHolder struct {
	first  []holderGrant
	others map[holder]int32
}

type holderGrant struct {
	who   NameID
	grant int32
}

func newGrantsByHolder(names int) grantsByHolder {
	return grantsByHolder{make([]holderGrant, names), map[holder]int32{}}
}

func (g grantsByHolder) set(h holder, grant int32) {
	if first := &g.first[h.lock]; first.who == 0 || first.who == h.who {
		*first = holderGrant{h.who, grant}
	} else {
		g.others[h] = grant
	}
}

func (g grantsByHolder) get(h holder) (grant int32, ok bool) {
	if first := g.first[h.lock]; first.who == 0 || first.who == h.who {
		return first.grant, first.who != 0
	}
	grant, ok = g.others[h]
	return grant, ok
}
