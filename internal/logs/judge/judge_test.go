package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCheckMissingNames(t *testing.T) {
	assertRecords(t, []recordCase{
		{"the only lock", insideHold("1 b acquired; 2 b released"), "", "fail overlap"},
		{"the only lock, in turn", "0 a acquired; 1 a released lock=x; 2 b acquired lock=x; 3 b released", "", "pass"},
		{"another field", insideHold("1 b acquired key=x; 2 b released key=x"), "", "inconclusive unnamed-lock"},
		{"another field, mapped", insideHold("1 b acquired key=x; 2 b released key=x"), "--field lock=key", "fail overlap"},
		{"one of two locks", insideHold("1 c acquired lock=y; 2 b acquired; 3 b released"), "", "inconclusive unnamed-lock"},
		{"named by the invocation", insideHold("1 c acquired lock=y; 2 b acquiring lock=x; 3 b acquired; 4 b released"), "", "fail overlap"},
		{"a list of locks", insideHold("1 b acquired lock=[x,y]"), "", "inconclusive unnamed-lock"},
		{"the only resource", "0 a acquired; 1 a released; 2 b acquired; 3 b wrote resource=r; 4 b released; 5 a wrote", "", "fail stale-write"},
		{"one of two resources", insideHold("1 a wrote resource=r; 2 a wrote resource=s; 3 a wrote"), "", "inconclusive unnamed-resource"},
	})
}

func TestCheckUnseenHolders(t *testing.T) {
	const turn = "1 b acquired; 2 b released; "
	assertRecords(t, []recordCase{
		{"a rotated log", "0 a released; " + turn + "3 a acquired", "", "pass"},
		{"a release after another's hold", turn + "3 a released", "", "inconclusive missing-acquire"},
		{"allowed", turn + "3 a released", "--allow missing-acquire", "pass missing-acquire"},
		{"another kind allowed", turn + "3 a released", "--allow zero-token", "inconclusive missing-acquire"},
		{"a failed release", turn + "3 a release_failed", "", "inconclusive missing-acquire"},
		{"two failed releases before any grant", "0 a release_failed; 0 c release_failed; " + turn + "3 a acquired", "", "pass"},
		{"a renewal", turn + "3 a renewed", "", "inconclusive missing-acquire"},
		{"two holds from before the log", "0 a released; 0 c released; " + turn + "3 a acquired", "", "inconclusive missing-acquire"},
		{"within the clock skew", "0 a released; 1 b acquired; 9 b released", "--clocks 2s", "inconclusive missing-acquire"},
		{"beside a reader", "1 b acquired mode=read; 2 a released; 3 b released", "", "pass"},
		{"a writer beside a reader", "1 b acquired mode=read; 2 a released mode=write; 3 b released", "", "inconclusive missing-acquire"},
		{"cleanup after a refusal", insideHold("1 b busy lock=x; 2 b release_failed lock=x"), "", "pass"},
		{"a release after a refusal", insideHold("1 b busy lock=x; 2 b released lock=x"), "", "inconclusive missing-acquire"},
		{"a release after the exit", "0 a acquired; 0 a exit_ok; " + turn + "3 a release_failed", "--term 1s", "inconclusive missing-acquire"},
		{"a release after the loss", "0 a acquired; 1 a lost; " + turn + "3 a release_failed", "--term 1s", "pass"},
		{"a lost line", "0 a acquiring; " + turn + "3 a released", "", "inconclusive missing-acquire"},
		{"a renewal after a timeout", "0 a acquire_timeout; 1 a renewed; 5 b acquired; 6 a release_failed", "--term 2s", "fail overlap"},
		{"one owner", "0 a acquired owner=o; 1 b acquired owner=o; 2 b released owner=o", "", "inconclusive shared-owner"},
		{"one owner, in turn", "0 a acquired owner=o; 1 a released owner=o; 2 b acquired owner=o", "", "pass"},
		{"two owners in one process", "0 a acquired owner=u; 5 a acquired owner=v; 6 a release_failed owner=u", "--term 2s", "inconclusive shared-process"},
		{"the same, told apart", "0 a acquired owner=u; 5 a acquired owner=v; 6 a release_failed owner=u", "--term 2s --field worker=owner", "fail overlap"},
		{"a new owner after a restart", "0 a acquired owner=u; 5 a acquired owner=v; 6 a released owner=v", "--term 2s", "pass"},
		{"two threads", "0 a acquired thread=t; 5 a acquired thread=u; 6 a release_failed thread=t", "--term 2s", "inconclusive"},
		{"re-entry while another is blocked", "0 a acquired; 1 b acquiring; 2 a acquired; 3 a released; 4 b acquired; 5 b released", "--again counts", "fail overlap"},
		{"re-entry in the second of a handover", "0 a acquired; 0 b acquiring; 1 a acquired; 1 a released; 1 a released; 1 b acquired", "--again counts", "pass"},
		{"re-entry with both releases", "0 a acquired; 1 b acquiring; 2 a acquired; 3 a released; 4 a released; 5 b acquired", "--again counts", "pass"},
	})
}

func TestCheckUnknownWords(t *testing.T) {
	assertRecords(t, []recordCase{
		{"a remark", insideHold("1 b lock: acquired x after 2 retries; 2 b lock: released x."), "", "fail overlap"},
		{"an error", insideHold("1 b lock: acquired x redislock: not obtained"), "", "pass"},
		{"unclear text", insideHold("1 b lock: acquired x for job 7"), "", "inconclusive marker-text"},
		{"unclear text as a remark", insideHold("1 b lock: acquired x for job 7"), "--marker-remarks", "fail overlap"},
		{"a leader", insideHold("1 b event=became_leader lock=x"), "", "fail overlap"},
		{"a try-lock", insideHold("1 b event=try_lock_success lock=x"), "", "fail overlap"},
		{"a result in words", insideHold("1 b op=acquire result=granted lock=x"), "", "fail overlap"},
		{"an ambiguous result", insideHold("1 b op=acquire result=locked lock=x"), "", "error"},
		{"a defined result", insideHold("1 b op=acquire result=locked lock=x"), "--event locked=busy", "pass"},
		{"an unknown grant", insideHold("1 b busy lock=x; 2 b event=promoted lock=x"), "", "inconclusive unknown-event"},
		{"a defined grant", insideHold("1 b event=promoted lock=x"), "--event promoted=acquired", "fail overlap"},
		{"an ignored event", insideHold("1 b event=promoted lock=x"), "--event promoted=", "pass"},
		{"a process with only unknown events", insideHold("1 b event=entered lock=x"), "", "inconclusive unknown-event"},
		{"a process with only messages", insideHold(`1 b msg="got it" lock=x`), "", "inconclusive unknown-event"},
		{"a defined message", insideHold(`1 b msg="got it" lock=x`), "--event got_it=acquired", "fail overlap"},
		{"a lease without a lock field", insideHold("1 b event=lease_acquired"), "", "inconclusive unknown-event"},
		{"an unknown write", insideHold("1 a event=db_write token=1"), "", "inconclusive unknown-event"},
		{"readers by name", "0 a read_lock_acquired; 1 b acquired mode=RLock; 2 a read_lock_released", "", "pass"},
		{"a writer by name", "0 a read_lock_acquired; 1 b write_lock_acquired; 2 a read_lock_released", "", "fail overlap"},
		{"a leader that gives up early", "0 a became_leader; 5 a lost_leadership; 9 b became_leader", "--term 8s", "pass"},
		{"a transient renewal error", insideHold("1 a renew_failed error=LOADING"), "--term 30s", "pass"},
		{"an unanswered renewal", "0 a acquired; 3 a renew_failed reason=unreachable; 4 b acquired; 5 a release_failed", "--term 2s", "fail overlap"},
		{"a boolean refusal", insideHold("1 b acquire status=ok acquired=false lock=x"), "", "pass"},
		{"a grant in the result", insideHold("1 b busy lock=x; 2 b event=lock_attempt result=acquired lock=x"), "", "inconclusive unknown-event"},
		{"a refused renewal", "0 a acquired; 1 a renew_failed error=expired", "--term 30s", "fail lost-lease"},
		{"other events", insideHold("1 a event=job_started lock=x; 2 b event=lock_contended lock=x; 3 b event=account_locked"), "", "pass"},
	})
}

func TestCheckWritesAndTokens(t *testing.T) {
	const first = "0 a acquired; 1 a wrote token=2; 2 a released; "
	assertRecords(t, []recordCase{
		{"a newer token", first + "3 b acquired; 4 b wrote token=3", "", "pass"},
		{"an older token under a newer grant", first + "3 b acquired; 4 b wrote token=1", "", "fail stale-write"},
		{"an older token without a grant", first + "4 b wrote token=1", "", "fail stale-write"},
		{"an older token that is rejected", first + "4 b write_failed token=1", "", "pass"},
		{"tokens of two locks", "0 a acquired lock=x; 1 a wrote token=2; 3 b acquired lock=y; 4 b wrote token=1", "", "pass"},
		{"tokens of a semaphore", "0 a acquired permits=2; 1 b acquired permits=2; 2 b wrote token=2; 3 a wrote token=1", "", "pass"},
		{"a grant with an older token, whatever the TTL", "0 a acquired token=9; 1 a released; 2 b acquired token=1", "", "fail token-order"},
		{"a token reset", "0 a acquired token=9; 1 a released; 2 b acquired token=0", "", "inconclusive zero-token"},
		{"a write with token 0", first + "3 b acquired; 4 b wrote token=0", "", "inconclusive zero-token"},
		{"tokens from 0", "0 a acquired token=0; 1 a released; 2 b acquiring token=0; 3 b acquired token=1; 4 a busy token=0", "", "pass"},
		{"a write after a refusal", insideHold("1 b busy lock=x; 2 b wrote"), "", "inconclusive unlocked-write"},
		{"a write after the release", first + "3 b acquired; 4 a wrote", "", "inconclusive unlocked-write"},
		{"a write before the holder's", insideHold("1 b wrote resource=r; 2 a wrote resource=r"), "", "inconclusive unlocked-write"},
		{"an unguarded resource", insideHold("1 a wrote resource=r; 2 b busy lock=x; 3 b wrote resource=s"), "", "pass"},
		{"after an inner section", insideHold("1 a acquired lock=y; 2 a released lock=y; 3 b acquired lock=y; 4 a wrote"), "", "pass"},
		{"a late write that times out", first + "3 b acquired; 4 b released; 5 a write_timeout", "", "inconclusive unlocked-write"},
		{"a timeout within the hold", first + "3 b acquired; 4 b write_timeout; 5 b released; 6 a acquired", "", "pass"},
		{"a stale holder's last word", "0 a acquired; 5 b acquired; 6 a write_timeout", "--term 2s", "fail overlap"},
	})
}

const (
	silentHolder = "0 a acquired; 5 b acquired; 6 b released; 7 c acquired; 8 c released"
	shippedTwice = "0 a acquired; 1 a released; 1 b acquired; 1 a released"
	waitCycle    = "0 a acquired lock=x; 0 b acquired lock=y; 1 a acquiring lock=y; 2 b acquiring lock=x"
)

func TestCheckIncidents(t *testing.T) {
	const expired, another = "--term 2s --unreleased expired", "; 3 c acquired lock=p; 3 d acquired lock=q; 4 c busy lock=q; 4 d busy lock=p"
	assertRecords(t, []recordCase{
		{"a silent holder is one incident", silentHolder, "--term 2s", "fail overlap"},
		{"it was killed", silentHolder, expired, "pass"},
		{"it was restarted", silentHolder + "; 9 a acquired; 9 a released", expired, "pass"},
		{"it was only paused", silentHolder + "; 9 a release_failed", expired, "fail overlap"},
		{"its lease had not expired", "0 a acquired; 1 b acquired; 2 b released; 9 b acquired", expired, "fail double-grant+overlap"},
		{"its acquire had blocked", "0 a acquiring; 25 a acquired; 27 b acquired; 28 b released; 50 b acquired", "--term 10s --unreleased expired", "fail overlap"},
		{"a log that begins in a re-entrant hold", "0 a acquired; 1 a released; 2 a released; 3 b acquired", "--term 9s --again counts", "pass"},
		{"a second release after another's grant", "0 a acquired; 1 a released; 2 b acquired; 3 a released", "--term 9s --again counts", "fail confirmed-after-loss"},
		{"one pause", "0 a acquired; 5 b acquired; 5 b wrote; 6 b released; 7 a wrote", "--term 2s", "fail overlap+stale-write"},
		{"a line shipped twice", shippedTwice, "--term 2s --drop-duplicates", "pass"},
		{"a second release", "0 a acquired; 1 a released; 2 a released", "--term 2s --drop-duplicates", "fail confirmed-after-loss"},
		{"two deadlocks", waitCycle + another + "; 5 c busy lock=q; 5 d busy lock=p", "", "fail deadlocked deadlocked"},
		{"a deadlock and an unproven cycle", waitCycle + another, "", "fail deadlocked"},
		{"a deadlock that an exit ends", waitCycle + "; 40 a exit_ok; 41 b acquired lock=x", "--term 40s", "inconclusive past-deadlock"},
		{"a short wait before an exit", waitCycle + "; 5 a exit_ok; 41 b acquired lock=x", "--term 40s", "pass"},
		{"a long wait for a live holder", "0 b acquired; 1 a acquiring; 40 a exit_ok", "", "pass"},
	})
}

func TestCheckClockSkew(t *testing.T) {
	const flags = "--term 20s --clocks 2s"
	assertRecords(t, []recordCase{
		{"renewals near both ends", "0 a acquired; 1 a renewed; 8 a renewed; 9 a released; 15 b acquired; 20 b released", flags, "pass"},
		{"a grant within the skew of the expiry", "0 a acquired; 5 a exit_ok; 19 b acquired; 30 b released", flags, "inconclusive double-grant"},
		{"a grant well before it", "0 a acquired; 5 a exit_ok; 17 b acquired; 30 b released", flags, "fail double-grant"},
		{"a grant well after it", "0 a acquired; 5 a exit_ok; 23 b acquired; 30 b released", flags, "pass"},
		{"a loss within the skew of the next grant", "0 a acquired; 25 b acquired; 26 a lost; 30 b released", flags, "inconclusive overlap"},
	})
}

func TestCheckNamesTheFlag(t *testing.T) {
	for _, c := range []recordCase{
		{"a silent holder", silentHolder, "--term 2s", "--unreleased expired"},
		{"a deadlock without a TTL", waitCycle, "", "--term 30s"},
		{"locks called resources", "0 a acquired resource=x; 1 b acquired resource=y", "", "--field lock=resource"},
		{"a line shipped twice", shippedTwice, "", "--drop-duplicates"},
		{"two threads", "0 a acquired thread=t; 5 a acquired thread=u", "", "--field worker=thread"},
		{"no contention", "0 a acquired lock=x1; 1 b acquired lock=x2", "", "mutual exclusion was not tested"},
		{"an address for a name", `0 a acquired lock="<Lock at 0x7f>"`, "", "--field lock="},
		{"an ignored token", "0 a acquired lock_token=7", "", "--field token=lock_token"},
		{"only unknown events", "0 a event=promoted lock=x", "", "--event NAME=acquired"},
		{"an unknown meaning", silentHolder, "--event promoted=boss", "want NAME=MEANING"},
		{"an unknown anomaly", silentHolder, "--allow all", "want one of unknown-event, unused-event, marker-text"},
	} {
		_, notes := checkRecords(t, c.records, c.flags)
		assert.Contains(t, notes, c.want, c.name)
	}
}
