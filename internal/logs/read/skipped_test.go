package read_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/logs/audit"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/read"
	"locksim/internal/testing/logtest"
)

const heldByW1 = `{"time":"2026-01-31T02:12:50.5Z","process":"w1","type":"ok","f":"acquire","lock":"inv"}`

func anomalyKinds(l *read.Log) (kinds string) {
	for _, a := range audit.Anomalies(l, interpret.Reading{}, false) {
		kinds += a.Kind
	}
	return kinds
}

func TestAGrantInAnyFormIsNoticed(t *testing.T) {
	const filler = `{"time":"2026-01-31T02:12:51.5Z","process":"w3","type":"fail","f":"acquire","lock":"inv"}`
	for line, want := range map[string]string{
		`$T,w2,ok,acquire,inv`:                                     "unknown-event",
		`$T,w2,fail,acquire,inv`:                                   "",
		`$T DEBUG Locked 'inv', held until later`:                  "unknown-event",
		`$T DEBUG Locked account 7`:                                "",
		`$T INFO connection acquired from pool`:                    "",
		`$T INFO lock acquired`:                                    "unknown-event",
		`ctx(req=7) $T took over lock inv`:                         "unknown-event",
		`took over lock inv`:                                       "unknown-event",
		`{"time":1769825580000,"msg":"took over lock inv"}`:        "unknown-event",
		`{"time":1769825570600,"msg":"took over lock inv"}`:        "",
		`{"time":"$T","evt":"lock_acquired","key":"inv"}`:          "unknown-event",
		`{"time":"$T","op":"sync","msg":"took over the lock inv"}`: "unknown-event",
	} {
		l, err := readText(read.Options{}, withTime(heldByW1, filler, filler, line))
		require.NoError(t, err, line)
		assert.Equal(t, want, anomalyKinds(l), line)
	}
	l, err := readText(read.Options{}, withTime(heldByW1, "took over lock inv"))
	require.NoError(t, err)
	assert.Empty(t, anomalyKinds(l), "a line without a time repeats the record beside it")
}

func TestALastLineThatMayBeASecondGrant(t *testing.T) {
	released := strings.NewReplacer("acquire", "release", "50.5", "51.5").Replace(heldByW1)
	for text, want := range map[string]string{
		withTime(heldByW1) + `{"process":"w2","type":"ok","f":"acquire","lo`:           "cut-off",
		withTime(heldByW1, released) + `{"process":"w2","type":"ok","f":"acquire","lo`: "",
		withTime(heldByW1) + `{"process":"w2","type":"fail","f":"acquire","lo`:         "",
		withTime(heldByW1) + `{"process":"w1","type":"ok","f":"release","lo`:           "",
	} {
		l, err := readText(read.Options{}, text)
		require.NoError(t, err, text)
		assert.Equal(t, want, anomalyKinds(l), text)
		assert.Contains(t, l.Warnings[0], "is cut off", text)
	}
}

func TestFilesThatCannotBeCompared(t *testing.T) {
	file := func(from, to string) *strings.Reader {
		return strings.NewReader("2026/01/31 " + from + " lock: acquired x\n2026/01/31 " + to + " lock: released x\n")
	}
	l, err := readAll(file("02:00:00", "02:00:00"), file("02:00:00", "02:00:00"))
	require.NoError(t, err)
	assert.Equal(t, "coarse-time", anomalyKinds(l))

	l, err = readAll(file("02:00:00", "02:00:09"), file("03:00:01", "03:00:05"))
	require.NoError(t, err)
	assert.Contains(t, l.Warnings[0], "No two files cover the same time")
}

func TestCaptureErrors(t *testing.T) {
	for pattern, want := range map[string]string{"<{process}>": "no line matches it", "[*]": "want a pattern with one of", "{who}": "no placeholder"} {
		_, err := readText(read.Options{Captures: []string{pattern}}, withTime(heldByW1))
		assert.ErrorContains(t, err, want, pattern)
	}
}

func TestObjectsThatDescribeAProcess(t *testing.T) {
	for fields, want := range map[string]string{
		`"host":{"name":"$WHO"},"process":{"pid":1}`: "w1/1",
		`"_HOSTNAME":"$WHO","_PID":"7"`:              "w1/7",
	} {
		l, err := readText(read.Options{}, identifiedBy(fields))
		require.NoError(t, err, fields)
		assert.Equal(t, want, l.Names[l.Operations[0].Process], fields)
	}
}

func TestAnObjectThatIsNotClosedIsDamage(t *testing.T) {
	unclosed := strings.Replace(render(longObject), "}\n", "", 1)
	for _, format := range []string{"%s", "[pod/a/app] %s", `{"log":%q,"stream":"stdout"}`} {
		_, err := readText(read.Options{}, wrapLines(unclosed, format))
		assert.ErrorContains(t, err, "line 3: damaged lock record", format)
	}
}

func TestLokiReturnsTheNewestLineFirst(t *testing.T) {
	var rows []string
	for line := range strings.Lines(render(longObject)) {
		rows = slices.Insert(rows, 0, fmt.Sprintf(`["%d",%q]`, 1769825600_000000000+len(rows), line))
	}
	l, err := readText(read.Options{}, `{"values":[`+strings.Join(rows, ",")+"]}")
	require.NoError(t, err)
	assert.Equal(t, logtest.History(cleanLog(t), interpret.Reading{}), logtest.History(l, interpret.Reading{}))
}

func TestAnObjectThatTheFileCutsOffGetsANote(t *testing.T) {
	l, err := readText(read.Options{}, withTime(heldByW1, "$T {", "  process: 'w2',")+"  f: 'acquire',")
	require.NoError(t, err)
	assert.Equal(t, "cut-off", anomalyKinds(l))
}

func TestAWrappedFieldWithoutItsObjectIsDamage(t *testing.T) {
	_, err := readText(read.Options{}, withTime(heldByW1, `{"log":"  f: 'write',\n","stream":"stdout"}`))
	assert.ErrorContains(t, err, "line 2: damaged lock record")
}

func TestAStrayQuoteInTSVSwallowsNoRows(t *testing.T) {
	_, err := readText(read.Options{}, withTime("time\tprocess\ttype\tf\terror", "$T\tw1\tok\tacquire\t\"oops", "$T\tw2\tok\tacquire\t"))
	assert.ErrorContains(t, err, "quoted-field")
}
