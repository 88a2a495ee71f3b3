package check

import "locksim/history"

// Accused is what the sweep holds against a grant, and where that is a read, the number
// of that operation.
type Accused struct {
	Rule             rule
	Grant, Other, Op int32
}

// The rules that tests ask for.
const (
	GrantedTwice    = grantedTwice
	NeverGranted    = neverGranted
	NotYetAsked     = notYetAsked
	ReleasedBefore  = releasedBefore
	ToldLost        = toldLost
	TokenNotGreater = tokenNotGreater
)

func (j *judge) accuse(f *finding) Accused {
	a := Accused{Rule: f.rule, Grant: f.grant.number, Op: j.event(f.proof.call).Op}
	if f.other != nil {
		a.Other = f.other.number
	}
	return a
}

// Accuse lists what the sweep finds on h without the reads, and the reads that are wrong
// by themselves.
func Accuse(h *history.History) (grants, reads []Accused) {
	j := &judge{Record: Read(h)}
	s := j.lease(batch{j.operations, j.grants}, false).sweep()
	for i := range s.findings {
		grants = append(grants, j.accuse(&s.findings[i]))
	}
	for _, o := range j.operations {
		if f := j.wrongHolder(s, o); f.rule != 0 {
			f.proof = o
			reads = append(reads, j.accuse(&f))
		}
	}
	return grants, reads
}

// ReadInBatches is Read with a batch for each lock. It also returns the number of batches.
func ReadInBatches(h *history.History) (*Record, int) {
	r := Read(h)
	r.split(1)
	return r, len(r.batches)
}
