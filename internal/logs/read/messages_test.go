package read_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/logs/audit"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
	"locksim/internal/logs/read"
)

// grantLines all say that w1 acquired inv. $T stands for the time.
var grantLines = map[string]string{
	"slog JSON":            `{"time":"$T","level":"INFO","msg":"lock acquired","lock":"inv","pod":"w1"}`,
	"slog default":         `2026/01/31 02:13:00 INFO lock acquired lock=inv pod=w1`,
	"zap console":          "$T\tINFO\tlocks\tAcquired lock\t" + `{"lock": "inv", "pod": "w1"}`,
	"klog":                 `I0131 02:13:00.000000       1 l.go:3] "Lock acquired" lock="inv" pod="w1"`,
	"zerolog console":      `$T INF lock acquired lock=inv pod=w1`,
	"structlog console":    `2026-01-31 02:13:00 [info     ] lock.acquired       lock=inv worker=w1`,
	"structlog pairs":      `timestamp='$T' event='lock acquired' lock='inv' worker='w1'`,
	"Python dictionary":    `2026-01-31 02:13:00,123 INFO {'event': 'lock_acquired', 'lock': 'inv', 'worker': 'w1', 'owner': None}`,
	"Java pairs":           `$T INFO [main] c.a.L - event=lock_acquired, lock=inv, pod=w1`,
	"pairs without spaces": `$T INFO Lock acquired lock=inv,pod=w1`,
	"a lock object":        `{"time":"$T","event":"lock_acquired","lock":{"name":"inv","value":"7f"},"pod":"w1"}`,
	"Log4j context":        `{"time":"$T","message":"Lock acquired","contextMap":{"lock":"inv","worker":"w1"}}`,
	"Datadog":              `{"timestamp":"$T","status":"info","event":"lock_acquired","lock":"inv","pod":"w1"}`,
	"Datadog, boolean":     `{"timestamp":"$T","status":"info","op":"acquire","success":true,"lock":"inv","pod":"w1"}`,
	"ECS":                  `{"@timestamp":"$T","event":{"action":"acquire","outcome":"success"},"lock":{"name":"inv"},"pod":"w1"}`,
	"Elasticsearch":        `{"_type":"_doc","_source":{"event":"lock_acquired","lock":"inv","timestamp":"$T","pod":"w1"}}`,
	"Splunk":               `{"result":{"_time":"$T","_raw":"event=lock_acquired lock=inv pod=w1"}}`,
	"stern":                `w1-0 app {"event":"lock_acquired","lock":"inv","time":"$T"}`,
	"grep":                 `w1.log.2:$T lock: acquired inv`,
	"Node.js":              `$T Lock acquired { lock: 'inv', pod: 'w1' }`,
	"Java context":         `$T INFO [pod=w1 lock=inv] lock acquired`,
	"RFC 5424":             `<134>1 $T w1 billing 77 - - lock acquired lock=inv`,
	"a stack beside it":    `{"time":"$T","msg":"lock acquired","lock":"inv","pod":"w1","stack":[{"func":"acquire"}]}`,
	"Heroku":               `$T app[w1.2]: event=lock_acquired lock=inv`,
}

func withTime(lines ...string) string {
	return strings.ReplaceAll(strings.Join(lines, "\n"), "$T", "2026-01-31T02:13:00.000Z") + "\n"
}

func TestUsualLoggers(t *testing.T) {
	for name, line := range grantLines {
		l, err := readText(read.Options{}, withTime(line))
		if assert.NoError(t, err, name) {
			o := l.Operations[0]
			assert.Equal(t, "true w1 inv", fmt.Sprintf("%t %.2s %s", o.Grants(), l.Names[o.Process], l.Names[o.Lock]), name)
		}
	}
}

func TestMessagesBesideOtherRecords(t *testing.T) {
	const record, message = `time=$T pod=w1 event=lock_acquired lock=inv`, `$T INFO lock acquired pod=w1 lock=inv`
	for _, c := range []struct {
		name, first, second   string
		operations, anomalies int
	}{
		{"an echo", record, message, 1, 0},
		{"another service", record, `$T INFO lock acquired pod=w2 lock=inv`, 2, 0},
		{"a grant that only a message reports", record, `2026-01-31T02:13:05Z INFO lock acquired pod=w1 lock=inv`, 1, 1},
		{"an unidentified process", `time=$T process=a event=lock_acquired`, message, 1, 1},
		{"prose from another service", record, `[pod/w2/app] $T Successfully acquired lock inv`, 1, 1},
		{"prose from the same service", record, `[pod/w1/app] $T Successfully acquired lock inv`, 1, 0},
		{"prose about another grant", record + "\n" + strings.Replace(record, "acquired", "released", 1), `[pod/w1/app] 2026-01-31T02:13:05Z took over stale lock inv`, 2, 1},
		{"prose from the holder", record, `[pod/w1/app] 2026-01-31T02:13:05Z working on the acquired lock inv`, 1, 0},
		{"prose about another lock", record, `[pod/w1/app] 2026-01-31T02:13:05Z acquired lock on users`, 1, 0},
		{"a business event", record, `time=$T pod=w1 action=renew type=fail`, 1, 0},
		{"a vague record of another service", record, `time=$T pod=w2 action=acquire type=ok`, 2, 0},
		{"another wording", message, `$T INFO took over the lock pod=w2 lock=inv`, 1, 1},
		{"the same grant in prose", message, `$T INFO w1 acquired lock inv, starting pod=w1`, 1, 0},
		{"a logger's name", message, `2026-01-31T02:13:05Z INFO billing.locks: Connection acquired in 4ms`, 1, 0},
		{"a comment under the lock", message, `{"log":"$T INFO the job took long pod=w1 lock=inv"}`, 1, 0},
		{"the end of a longer message", message, `$T INFO waiting until lock released pod=w2 lock=inv`, 1, 0},
	} {
		l, err := readText(read.Options{}, withTime(c.first, c.second))
		require.NoError(t, err, c.name)
		assert.Len(t, l.Operations, c.operations, c.name)
		assert.Len(t, audit.Anomalies(l, interpret.Reading{}, false), c.anomalies, c.name)
	}
	_, err := readText(read.Options{}, withTime(message, `INFO lock released pod=w1 lock=inv`))
	assert.ErrorContains(t, err, "line 2: the record has no time")
}

func TestMessagePatterns(t *testing.T) {
	l, err := readText(read.Options{Events: map[string]string{
		"[{process}] *got {lock}": "acquired", "[{process}] *not got {lock}": "busy", "got mail*": "",
	}}, withTime(`$T [w1] finally got 'inv'.`, `$T [w2] has not got inv`, `$T [w3] got mail`))
	require.NoError(t, err)
	var got []string
	for _, o := range l.Operations {
		got = append(got, fmt.Sprintf("%s %s %t", l.Names[o.Process], l.Names[o.Lock], o.Grants()))
	}
	assert.Equal(t, []string{"w1 inv true", "w2 inv false"}, got)

	_, err = readText(read.Options{Events: map[string]string{"got {name}": "acquired"}}, "")
	assert.ErrorContains(t, err, "{name} is no placeholder")
}

func TestMarkerFields(t *testing.T) {
	for ids, processes := range map[[3]int]int{{1, 2, 3}: 1, {1, 1, 2}: 2} {
		l, err := readText(read.Options{}, fmt.Sprintf(withTime("$T lock: acquired x id=%d", "$T lock: release x id=%d", "$T lock: acquired x id=%d result=busy"), ids[0], ids[1], ids[2]))
		require.NoError(t, err)
		assert.Equal(t, processes, l.Processes(), ids)
		assert.Equal(t, oplog.Failed, l.Operations[2].Outcome)
	}
}

func TestMixedEncodingsAreUnreliable(t *testing.T) {
	line := withTime("$T lock: acquired inv")
	wide := strings.Join(strings.Split(line, ""), "\x00") + "\x00"
	for text, want := range map[string]bool{line + wide: true, "\xff\xfe" + wide + line: true, line + line: false} {
		l, err := readText(read.Options{}, text)
		require.NoError(t, err)
		assert.Equal(t, want, l.Unreliable, text)
	}
}

func TestOneNameInTwoFilesMayBeTwoProcesses(t *testing.T) {
	file := func(process string) *strings.Reader {
		return strings.NewReader(withTime("time=$T event=lock_acquired process=" + process))
	}
	for second, want := range map[string]bool{"a": true, "b": false} {
		l, err := readAll(file("a"), file(second))
		require.NoError(t, err)
		assert.Equal(t, want, l.InferredProcesses, second)
	}
}

func TestAQuotedNameIsNotSplitIntoPairs(t *testing.T) {
	l, err := readText(read.Options{}, withTime(`$T event=lock_acquired pod=w1 lock='a,shard=1'`))
	require.NoError(t, err)
	assert.Equal(t, "a,shard=1", l.Names[l.Operations[0].Lock])
}
