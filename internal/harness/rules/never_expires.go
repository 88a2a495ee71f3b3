package rules

import (
	"fmt"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var neverExpires = Rule{
	Name:    "never-expires",
	Level:   Error,
	Summary: "a dead client can block the lock for ever",
	Doc: `A dead client's key has no TTL, and a contender still finds it a day later. A TTL of over five years counts as none.
A contender that first watches the key gets three minutes to take it over, and one with a slow timer up to ten more.
A dead client's permit also stays if each holder of a semaphore renews the TTL of its one key. That is a warning,
unless refused clients renew it too.

A flag or a count of readers may keep out only another operation. That is an error if the dead client would have taken it back,
and a repeat of its operation does not. It is a warning for other half-done work, such as on a stock that both change.

It is a warning for a key that makes a rival skip its work, has no TTL and is never released, since a record that a job is
done looks the same. Name such a key with --lock to test it as one.`,
	Causes:  []string{"SETNX then EXPIRE", "a SET that drops the TTL"},
	Fix:     "create the lock and its TTL in one atomic step, and keep the TTL in every later write.",
	explain: naming(explainOrphan).or(naming(explainMissingTTL)).or(naming(explainKeptOut)),
	risks:   judge.Progress,
	lint:    lintPermanentGate,
}

func lintPermanentGate(run *judge.Run) []Violation {
	for _, q := range run.Requests {
		for _, e := range q.Effects {
			if e.Kind == evidence.Grant && len(run.Processes) == 1 && run.Faultless() && run.Records.Match(e.Key) {
				return []Violation{{Request: q, Until: q.Executed, Keys: []string{e.Key}, Level: Warning,
					Detail: fmt.Sprintf("%s keeps every later copy from working. It has no TTL, and is never released.", e.Key),
					Fix:    "if it is a lock, give it a TTL and release it. If it records that the work is done, pass --allow never-expires."}}
			}
		}
	}
	return nil
}

func explainOrphan(_ *judge.Run, l judge.Leftover) *Violation {
	if l.How == judge.RenewedByOthers {
		return &Violation{Request: l.Claim.Refresh, Fix: fixCounter, Detail: fmt.Sprintf(
			"%s dies with a permit of %s. Other clients renew the key's TTL, so it stays taken while they keep coming.",
			l.Claim.Client(), l.Claim.Key)}
	}
	if l.How != judge.Orphaned {
		return nil
	}
	if l.Claim.Borrowed {
		return &Violation{Request: l.Claim.Request, Fix: fixCounter,
			Detail: fmt.Sprintf("%s dies with a permit that it has taken out of %s. A day later that is still missing.",
				l.Claim.Client(), l.Claim.Key)}
	}
	ttl, fix := "no TTL", ""
	if l.Claim.BesideData {
		fix = "store a deadline beside the owner and take over after it, or use a key of its own; a TTL would remove the whole hash."
	}
	if l.Claim.StatedTTL > 0 {
		ttl, fix = "a TTL of over five years", "use a TTL not much longer than the work, or a short one that is renewed."
	}
	return &Violation{Request: l.Claim.Refresh, Fix: fix,
		Detail: fmt.Sprintf("%s dies while %s has %s. A day later the key is still there.", l.Claim.Client(), l.Claim.Key, ttl)}
}

// explainMissingTTL names the key that a fault has left without its usual TTL, although its owner lives.
func explainMissingTTL(run *judge.Run, n judge.NoRecovery) *Violation {
	c := n.Blocker
	if c == nil || n.Renewal != nil || c.Traits.Expiry != evidence.ServerTTL || run.Lease == 0 {
		return nil
	}
	return &Violation{Request: c.Refresh,
		Detail: fmt.Sprintf("A fault leaves %s of %s without a TTL, and it blocks everyone.", c.Key, c.Client())}
}

func explainKeptOut(_ *judge.Run, k judge.KeptOut) *Violation {
	v := &Violation{Request: k.Remains, Keys: []string{k.Key},
		Detail: fmt.Sprintf("%s dies after this change of %s. A day later %s does no work, unlike in the same run without that death.",
			k.Remains.Client, k.Key, k.Title()),
		Fix: "store a deadline with it, and ignore or remove it after that. If another program clears it up, pass --allow never-expires."}
	if k.Repeated {
		v.Detail += " A repeat of the dead client's operation has not helped."
	}
	return v
}
