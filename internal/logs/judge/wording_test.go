package judge

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCheckSentences(t *testing.T) {
	const holds = `0 a msg="lock acquired" lock=x; 0 b msg="lock acquired" lock=y; `
	assertRecords(t, []recordCase{
		{"fillers", insideHold(`1 b msg="Successfully acquired the lock" lock=x`), "", "fail overlap"},
		{"a remark", `0 a msg="lock acquired"; 1 a msg="lock released after 1.2s"; 2 b msg="lock acquired"`, "", "pass"},
		{"another's grant", insideHold(`1 b msg="lock acquired by another process" lock=x; 2 b busy lock=x`), "", "pass"},
		{"a deadlock", holds + `1 a msg="waiting for lock" lock=y; 2 b msg="Trying to acquire lock" lock=x`, "", "fail deadlocked"},
		{"a repeated wait", holds + `1 a msg="waiting for lock" lock=y; 2 a msg="waiting for lock" lock=y; 3 b msg="lock released" lock=y; ` +
			`4 a msg="lock acquired" lock=y; 5 b msg="waiting for lock" lock=x`, "", "pass"},
		{"a wait beside records", "0 a acquired lock=x; 0 b acquired lock=y; 1 a acquiring lock=y; 2 b busy lock=x; " + `3 b msg="waiting for lock" lock=x`, "", "pass"},
		{"a wait beside a write", holds + `1 a wrote; 1 a msg="waiting for lock" lock=y; 2 b msg="waiting for lock" lock=x`, "", "fail deadlocked"},
		{"an attempt with a result", insideHold("1 b event=lock_attempt acquired=true lock=x"), "", "fail overlap"},
		{"a refused attempt", insideHold("1 b event=lock_attempt acquired=false lock=x"), "", "pass"},
		{"another library's message", `0 a msg="lock acquired"; 1 b msg="lock acquired" lock=x; 2 b msg="lock released" lock=x`, "", "inconclusive overlap"},
		{"messages, then records", `0 a msg="locked it"; 1 a msg="lock released"; 3 b acquired; 4 b released; 6 a acquired`, "--event locked_it=acquired", "pass"},
		{"a quoted event", insideHold("1 b msg=received payload.event=lock_acquired payload.lock=x"), "--event received=", "pass"},
		{"a nested token", "0 a acquired lock=x lease.token=9; 1 a released lock=x; 2 b acquired lock=x lease.token=1", "", "fail token-order"},
		{"the permits of a job", "0 a acquired lock=x data.permits=9; 1 b acquired lock=x data.permits=9; 2 b released lock=x", "", "fail overlap"},
		{"nested permits", "0 a acquired data.lock=x data.permits=9; 1 b acquired data.lock=x data.permits=9; 2 b released lock=x", "", "pass"},
		{"a marker's token", "0 a lock: acquired x token=9; 1 a lock: released x; 2 b lock: acquired x token=1", "", "fail token-order"},
		{"a marker's token, ignored", "0 a lock: acquired x token=9; 1 a lock: released x; 2 b lock: acquired x token=1", "--field token=", "pass"},
		{"an operation of the job", insideHold(`1 b msg="lock acquired" lock=x action=write`), "", "fail overlap"},
		{"a status of the job", insideHold(`1 b msg="lock acquired" lock=x status=failed`), "", "inconclusive conflicting-outcome"},
		{"that status, ignored", insideHold(`1 b msg="lock acquired" lock=x status=failed`), "--field type=", "fail overlap"},
		{"that status, confirmed", insideHold(`1 b msg="lock acquired" lock=x status=failed`), "--field type=status", "pass"},
		{"a renewal that fails once", insideHold("1 a renew_failed lock=x; 2 a renewed lock=x"), "--term 30s", "pass"},
		{"a renewal after a refused one", insideHold("1 a renew_failed lock=x error=stolen; 2 a renewed lock=x"), "--term 30s", "fail lost-lease"},
		{"a timeout in the stack trace", insideHold("1 a renew_failed lock=x stack_trace=TimeoutException"), "--term 30s", "pass"},
	})
}

func TestCheckSkippedLines(t *testing.T) {
	const twoHolds = "0 a acquired lock=x; 0 b acquired lock=y; "
	const turn = "10 b acquired lock=x; 11 b released lock=x; "
	assertRecords(t, []recordCase{
		{"any wording of a stranger", insideHold(`1 b msg="now in charge" lock=x`), "", "inconclusive unknown-event"},
		{"after a wait", insideHold(`1 b msg="waiting for lock" lock=x; 2 b msg="now in charge" lock=x`), "", "inconclusive unknown-event"},
		{"a stranger that stands by", insideHold(`1 b msg="on standby" lock=x`), "", "pass"},
		{"a comment of the holder", insideHold(`5 a msg="now in charge" lock=x`), "", "pass"},
		{"a grant in an unknown field", turn + "20 b state=acquired lock=x", "", "inconclusive unknown-event"},
		{"an operation in unknown fields", turn + "20 b step=acquire verdict=ok lock=x", "", "inconclusive unknown-event"},
		{"the name of a function", turn + "20 b func=acquire lock=x", "", "pass"},
		{"the state of the holder", insideHold("5 a state=acquired lock=x"), "", "pass"},
		{"a grant just after another's", turn + `20 a acquired lock=x; 20 b msg="took over the lock" lock=x`, "", "inconclusive unknown-event"},
		{"a change with a token", insideHold("1 a op=update status=ok resource=r token=1"), "", "inconclusive unknown-event"},
		{"a message with a token", insideHold(`1 a msg="invoice saved" token=1`), "", "inconclusive unknown-event"},
		{"that message beside a write", insideHold(`1 a wrote token=1; 1 a msg="invoice saved" token=1`), "", "pass"},
		{"a change without a token", insideHold("1 a op=update status=ok resource=r"), "", "pass"},
		{"an unknown wait", twoHolds + "5 a event=lock_wait lock=y", "", "inconclusive unknown-wait"},
		{"a wait in a message", twoHolds + `5 a msg="acquiring lock" lock=y`, "", "inconclusive unknown-wait"},
		{"a wait that is answered", twoHolds + "5 a event=lock_wait lock=y; 6 a busy lock=y", "", "pass"},
		{"the duration of a wait", twoHolds + "5 a event=lock_wait lock=x", "", "pass"},
		{"unknown releases", `0 a acquired; 1 a msg="Freed my lock"; 2 b acquired; 3 c busy`, "--term 1s", "inconclusive overlap"},
		{"unknown releases, defined", `0 a acquired; 1 a msg="Freed my lock"; 2 b acquired; 3 c busy`, "--term 1s --event Freed*=released", "pass"},
		{"unknown releases, ignored", `0 a acquired; 1 a msg="Freed my lock"; 2 b acquired; 3 c busy`, "--term 1s --event Freed*=", "fail overlap"},
	})
}

func TestCheckSimilarLocks(t *testing.T) {
	assertRecords(t, []recordCase{
		{"case", insideHold("1 b acquired lock=X"), "", "inconclusive similar-locks"},
		{"padding", insideHold(`1 b acquired lock="x "`), "", "inconclusive similar-locks"},
		{"a prefix", insideHold("1 b acquired lock=lock:x"), "", "inconclusive similar-locks"},
		{"a combining accent", "0 a acquired lock=\u00e9; 1 b acquired lock=e\u0301", "", "inconclusive similar-locks"},
		{"in turn", "0 a acquired lock=x; 1 a released lock=x; 2 b acquired lock=X", "", "pass"},
		{"another name", insideHold("1 b acquired lock=x1"), "", "pass"},
		{"a Java object", "0 a acquired lock=org.redisson.RedissonLock@41b3", "", "error"},
		{"a mail address", "0 a acquired lock=ann@beef.example", "", "pass"},
	})
}

func TestCheckWholeSeconds(t *testing.T) {
	const nested = "5 a acquired; 5 b acquired; 5 b released; 5 a released"
	assertRecords(t, []recordCase{
		{"two holds in one second", nested, "", "inconclusive coarse-time"},
		{"allowed", nested, "--allow coarse-time", "pass coarse-time"},
		{"in turn", "5 a acquired; 5 a released; 5 b acquired; 5 b released", "", "pass"},
		{"lines grouped by process", "5 a acquired; 5 a released; 6 a acquired; 7 a released; 5 b acquired; 5 b released", "", "inconclusive coarse-time"},
		{"a handover", "0 a acquired; 5 b acquired; 5 a released; 9 b released", "", "pass"},
		{"readers", "5 a acquired mode=read; 5 b acquired mode=read; 5 b released; 5 a released", "", "pass"},
		{"two locks", "5 a acquired lock=x; 5 b acquired lock=y; 5 b released lock=y; 5 a released lock=x", "", "pass"},
	})
	for records, want := range map[string]bool{"0 a acquired; 5 a released; 5 b acquired": true, "0 a acquired; 5 a released; 6 b acquired": false} {
		_, notes := checkRecords(t, records, "")
		assert.Equal(t, want, strings.Contains(notes, "The times are whole seconds"), records)
	}
}
