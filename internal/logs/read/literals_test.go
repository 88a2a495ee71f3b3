package read_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
	"locksim/internal/logs/read"
	"locksim/internal/testing/logtest"
)

func TestAnUnrelatedObjectChangesNoRecord(t *testing.T) {
	want := logtest.History(cleanLog(t), interpret.Reading{})
	for _, object := range []string{
		"{ job: 1, timestamp: 1769825500000 }", "Job(id=1, timestamp=1769825500000)", "File(path=/a, mode=r)", "Pool(name=db, permits=10)",
		"{Op:write Status:failed}", "Job(id=3, status=failed)", "{ mode: 'read', lock: 'other' }", "job=Task(name=a, lock=other, n=1)",
	} {
		for _, template := range []string{
			"[pod/$WHO/app] $TIME OBJECT lock: $VERB café ttl=30s\n",
			"$TIME OBJECT process=$WHO type=$TYPE f=$F lock=café term=30s\n",
			"$TIME process=$WHO type=$TYPE f=$F lock=café term=30s OBJECT\n",
		} {
			line := strings.Replace(template, "OBJECT", object, 1)
			if l, err := readText(read.Options{}, render(line)); assert.NoError(t, err, line) {
				assert.Equal(t, want, logtest.History(l, interpret.Reading{}), line)
			}
		}
	}
}

func TestAnUnrelatedObjectIsNoRecord(t *testing.T) {
	for _, line := range []string{
		`$T lock_ops_total{op="release",status="ok",lock="inv",process="w1"} 12`,
		`$T lock_ops_total{op="acquire",status="ok",lock="inv"} 12`,
		`$T Namespace(lock='inv', action='acquire', ttl=30)`,
		`$T LockError(op=acquire, lock=inv, cause=timeout)`,
		`$T AuditEvent(user=bob, action=READ, resource=doc, result=SUCCESS)`,
		`$T Door{action=lock, status=ok}`,
		`$T config { lock: 'inv', action: 'acquire', retries: 3 }`,
		`    log.info({'event': 'lock_acquired', 'lock': name})`,
	} {
		l, err := readText(read.Options{}, withTime(heldByW1, line))
		require.NoError(t, err, line)
		assert.Equal(t, 1, l.Lines, line)
		assert.Empty(t, anomalyKinds(l), line)
	}
}

func TestTheObjectAfterAMessageHasItsDetails(t *testing.T) {
	l, err := readText(read.Options{}, withTime(`$T Lock acquired { lock: 'inv', pod: 'w1', mode: 'read', timestamp: 1769825500000 }`))
	require.NoError(t, err)
	assert.Equal(t, oplog.Shared, l.Operations[0].Mode)
	assert.Equal(t, "02:13", l.Start.Format("15:04"), "the line's own time")
}

func TestARecordAfterALockMessageIsNoEcho(t *testing.T) {
	l, err := readText(read.Options{}, withTime(heldByW1, `$T lock released {'event': 'lock_released', 'lock': 'inv', 'process': 'w1'}`))
	require.NoError(t, err)
	assert.Equal(t, 2, l.Lines)
}

func TestAnObjectOfAnotherTypeHasNoDetails(t *testing.T) {
	l, err := readText(read.Options{}, withTime(`[pod/w1/app] $T Lock acquired File(path=/a, mode=r, permits=9)`))
	require.NoError(t, err)
	assert.True(t, l.Operations[0].IsMutex())
}

func TestAQuotedLoggingCallIsNoRecord(t *testing.T) {
	l, err := readText(read.Options{}, withTime(heldByW1, `    lock_log.info({'event': 'lock_released', 'lock': name})`))
	require.NoError(t, err)
	assert.Equal(t, 1, l.Lines)
}
