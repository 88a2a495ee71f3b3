package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCheckSentences(t *testing.T) {
	const holds = `0 a msg="lock acquired" lock=x; 0 b msg="lock acquired" lock=y; `
	assertRecords(t, []recordCase{
		{"fillers", insideHold(`1 b msg="Successfully acquired the lock" lock=x`), "", "1 overlap"},
		{"a remark", `0 a msg="lock acquired"; 1 a msg="lock released after 1.2s"; 2 b msg="lock acquired"`, "", "0"},
		{"another's grant", insideHold(`1 b msg="lock acquired by another process" lock=x; 2 b busy lock=x`), "", "0"},
		{"a deadlock", holds + `1 a msg="waiting for lock" lock=y; 2 b msg="Trying to acquire lock" lock=x`, "", "1 deadlocked"},
		{"a repeated wait", holds + `1 a msg="waiting for lock" lock=y; 2 a msg="waiting for lock" lock=y; 3 b msg="lock released" lock=y; ` +
			`4 a msg="lock acquired" lock=y; 5 b msg="waiting for lock" lock=x`, "", "0"},
		{"a wait beside records", "0 a acquired lock=x; 0 b acquired lock=y; 1 a acquiring lock=y; 2 b busy lock=x; " + `3 b msg="waiting for lock" lock=x`, "", "0"},
		{"a wait beside a write", holds + `1 a wrote; 1 a msg="waiting for lock" lock=y; 2 b msg="waiting for lock" lock=x`, "", "1 deadlocked"},
		{"an attempt with a result", insideHold("1 b event=lock_attempt acquired=true lock=x"), "", "1 overlap"},
		{"a refused attempt", insideHold("1 b event=lock_attempt acquired=false lock=x"), "", "0"},
		{"another library's message", `0 a msg="lock acquired"; 1 b msg="lock acquired" lock=x; 2 b msg="lock released" lock=x`, "", "3 overlap"},
		{"messages, then records", `0 a msg="locked it"; 1 a msg="lock released"; 3 b acquired; 4 b released; 6 a acquired`, "--event locked_it=acquired", "0"},
		{"a quoted event", insideHold("1 b msg=received payload.event=lock_acquired payload.lock=x"), "--event received=", "0"},
		{"a nested token", "0 a acquired lock=x lease.token=9; 1 a released lock=x; 2 b acquired lock=x lease.token=1", "", "1 token-order"},
		{"the permits of a job", "0 a acquired lock=x data.permits=9; 1 b acquired lock=x data.permits=9; 2 b released lock=x", "", "1 overlap"},
		{"nested permits", "0 a acquired data.lock=x data.permits=9; 1 b acquired data.lock=x data.permits=9; 2 b released lock=x", "", "0"},
		{"a marker's token", "0 a lock: acquired x token=9; 1 a lock: released x; 2 b lock: acquired x token=1", "", "1 token-order"},
		{"a marker's token, ignored", "0 a lock: acquired x token=9; 1 a lock: released x; 2 b lock: acquired x token=1", "--field token=", "0"},
		{"an operation of the job", insideHold(`1 b msg="lock acquired" lock=x action=write`), "", "1 overlap"},
		{"a status of the job", insideHold(`1 b msg="lock acquired" lock=x status=failed`), "", "3 conflicting-outcome"},
		{"that status, ignored", insideHold(`1 b msg="lock acquired" lock=x status=failed`), "--field type=", "1 overlap"},
		{"that status, confirmed", insideHold(`1 b msg="lock acquired" lock=x status=failed`), "--field type=status", "0"},
		{"a renewal that fails once", insideHold("1 a renew_failed lock=x; 2 a renewed lock=x"), "--term 30s", "0"},
		{"a renewal after a refused one", insideHold("1 a renew_failed lock=x error=stolen; 2 a renewed lock=x"), "--term 30s", "1 lost-lease"},
		{"a timeout in the stack trace", insideHold("1 a renew_failed lock=x stack_trace=TimeoutException"), "--term 30s", "0"},
	})
}

func TestCheckSkippedLines(t *testing.T) {
	const twoHolds = "0 a acquired lock=x; 0 b acquired lock=y; "
	const turn = "10 b acquired lock=x; 11 b released lock=x; "
	assertRecords(t, []recordCase{
		{"any wording of a stranger", insideHold(`1 b msg="now in charge" lock=x`), "", "3 unknown-event"},
		{"after a wait", insideHold(`1 b msg="waiting for lock" lock=x; 2 b msg="now in charge" lock=x`), "", "3 unknown-event"},
		{"a stranger that stands by", insideHold(`1 b msg="on standby" lock=x`), "", "0"},
		{"a comment of the holder", insideHold(`5 a msg="now in charge" lock=x`), "", "0"},
		{"a grant in an unknown field", turn + "20 b state=acquired lock=x", "", "3 unknown-event"},
		{"an operation in unknown fields", turn + "20 b step=acquire verdict=ok lock=x", "", "3 unknown-event"},
		{"the name of a function", turn + "20 b func=acquire lock=x", "", "0"},
		{"the state of the holder", insideHold("5 a state=acquired lock=x"), "", "0"},
		{"a grant just after another's", turn + `20 a acquired lock=x; 20 b msg="took over the lock" lock=x`, "", "3 unknown-event"},
		{"a change with a token", insideHold("1 a op=update status=ok resource=r token=1"), "", "3 unknown-event"},
		{"a message with a token", insideHold(`1 a msg="invoice saved" token=1`), "", "3 unknown-event"},
		{"that message beside a write", insideHold(`1 a wrote token=1; 1 a msg="invoice saved" token=1`), "", "0"},
		{"a change without a token", insideHold("1 a op=update status=ok resource=r"), "", "0"},
		{"an unknown wait", twoHolds + "5 a event=lock_wait lock=y", "", "3 unknown-wait"},
		{"a wait in a message", twoHolds + `5 a msg="acquiring lock" lock=y`, "", "3 unknown-wait"},
		{"a wait that is answered", twoHolds + "5 a event=lock_wait lock=y; 6 a busy lock=y", "", "0"},
		{"the duration of a wait", twoHolds + "5 a event=lock_wait lock=x", "", "0"},
		{"unknown releases", `0 a acquired; 1 a msg="Freed my lock"; 2 b acquired; 3 c busy`, "--term 1s", "3 overlap"},
		{"unknown releases, defined", `0 a acquired; 1 a msg="Freed my lock"; 2 b acquired; 3 c busy`, "--term 1s --event Freed*=released", "0"},
		{"unknown releases, ignored", `0 a acquired; 1 a msg="Freed my lock"; 2 b acquired; 3 c busy`, "--term 1s --event Freed*=", "1 overlap"},
	})
}

func TestCheckSimilarLocks(t *testing.T) {
	assertRecords(t, []recordCase{
		{"case", insideHold("1 b acquired lock=X"), "", "3 similar-locks"},
		{"padding", insideHold(`1 b acquired lock="x "`), "", "3 similar-locks"},
		{"a prefix", insideHold("1 b acquired lock=lock:x"), "", "3 similar-locks"},
		{"a combining accent", "0 a acquired lock=\u00e9; 1 b acquired lock=e\u0301", "", "3 similar-locks"},
		{"in turn", "0 a acquired lock=x; 1 a released lock=x; 2 b acquired lock=X", "", "0"},
		{"another name", insideHold("1 b acquired lock=x1"), "", "0"},
		{"a Java object", "0 a acquired lock=org.redisson.RedissonLock@41b3", "", "2"},
		{"a mail address", "0 a acquired lock=ann@beef.example", "", "0"},
	})
}

func TestCheckWholeSeconds(t *testing.T) {
	const nested = "5 a acquired; 5 b acquired; 5 b released; 5 a released"
	assertRecords(t, []recordCase{
		{"two holds in one second", nested, "", "3 coarse-time"},
		{"allowed", nested, "--allow coarse-time", "0 coarse-time"},
		{"in turn", "5 a acquired; 5 a released; 5 b acquired; 5 b released", "", "0"},
		{"lines grouped by process", "5 a acquired; 5 a released; 6 a acquired; 7 a released; 5 b acquired; 5 b released", "", "3 coarse-time"},
		{"a handover", "0 a acquired; 5 b acquired; 5 a released; 9 b released", "", "0"},
		{"readers", "5 a acquired mode=read; 5 b acquired mode=read; 5 b released; 5 a released", "", "0"},
		{"two locks", "5 a acquired lock=x; 5 b acquired lock=y; 5 b released lock=y; 5 a released lock=x", "", "0"},
	})
	for records, want := range map[string]bool{"0 a acquired; 5 a released; 5 b acquired": true, "0 a acquired; 5 a released; 6 b acquired": false} {
		_, notes := checkRecords(t, records, "")
		assert.Equal(t, want, strings.Contains(notes, "The times are whole seconds"), records)
	}
}

func TestCheckSaysWhenNobodyContends(t *testing.T) {
	for file, want := range map[string]string{
		"lock-called-lock.jsonl": "PASS  no violation found, but no two processes contend for a lock\n", "turns.jsonl": "PASS  no violation found\n",
	} {
		_, output := checkSample(t, file)
		assert.Contains(t, output, want)
	}
}
