package check

import (
	"cmp"
	"slices"
	"sort"
)

// order checks that tokens strictly increase. Where two grants show by themselves that they do not,
// it counts whatever else is wrong with the lock: to have granted it twice is no excuse. What only
// more of them show together counts where nothing else is wrong.
func (s *sweep) order(tokens []*hold) {
	slices.SortFunc(tokens, byToken)
	for len(tokens) > 0 {
		n := 1
		for n < len(tokens) && tokens[n].lock == tokens[0].lock {
			n++
		}
		var h, before *hold
		if !s.broken[tokens[0].lock] {
			h, before = s.misplaced(tokens[:n])
		}
		if !s.inverted(tokens[:n]) && h != nil {
			s.found(tokenNotGreater, h, before, h.proof)
		}
		tokens = tokens[n:]
	}
}

// misplaced returns the first of one lock's grants, in the order of their tokens, that cannot have
// been made after those before it, and the one before it. A grant without a core is placed at the
// first gap that its token allows, which leaves most room for the rest.
func (s *sweep) misplaced(tokens []*hold) (h, before *hold) {
	at := always
	for _, h := range tokens {
		start, end := at, h.free
		if !h.core() {
			start, _ = s.cores.skip(h.lock, max(at, h.asked, h.free))
			end = start
		}
		if start >= h.got || before != nil && before.token == h.token {
			return h, before
		}
		at, before = end, h
	}
	return nil, nil
}

// inverted reports the grants of one lock whose token is not greater than that of a grant surely
// made earlier, and whether there are any. Earlier is what was told of before the other was asked
// for, or kept the lock and was over before the other, which kept it too, was told of; of two with
// the same token it does not matter which was.
func (s *sweep) inverted(tokens []*hold) bool {
	twins := map[*hold]*hold{} // Each maps to the one before it with the same token.
	for i := 1; i < len(tokens); i++ {
		if tokens[i-1].token == tokens[i].token {
			twins[tokens[i]] = tokens[i-1]
		}
	}
	slices.SortFunc(tokens, byStart)
	var ended []*hold // the cores among them, by their ends
	tops := make([]*hold, 0, len(tokens))
	var top, past *hold // the greatest token up to here, and of what is over
	for _, t := range tokens {
		if t.core() {
			ended = append(ended, t)
		}
		top = greater(top, t)
		tops = append(tops, top)
	}
	slices.SortFunc(ended, byEnd)
	known, n := len(s.findings), 0
	for _, t := range tokens {
		for ; n < len(ended) && ended[n].free < t.got; n++ {
			past = greater(past, ended[n])
		}
		before := twins[t]
		if t.core() {
			before = greater(past, before)
		}
		if k := sort.Search(len(tokens), func(i int) bool { return tokens[i].got > t.asked }); k > 0 {
			before = greater(tops[k-1], before)
		}
		if before != nil && before.token >= t.token {
			s.found(tokenNotGreater, t, before, t.proof)
		}
	}
	return len(s.findings) > known
}

// greater is the one of two grants, either of which may be missing, with the
// greater token; a if they have the same.
func greater(a, b *hold) *hold {
	if a == nil || b != nil && b.token > a.token {
		return b
	}
	return a
}

func byToken(a, b *hold) int {
	return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.token, b.token), byStart(a, b))
}

func byEnd(a, b *hold) int {
	return cmp.Or(cmp.Compare(a.free, b.free), byStart(a, b))
}
