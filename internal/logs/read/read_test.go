package read_test

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/audit"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/judge"
	"locksim/internal/logs/logfile"
	"locksim/internal/logs/read"
	"locksim/internal/testing/fuzzseed"
	"locksim/internal/testing/logtest"
)

const cleanLine = `{"time":"$TIME","process":"$WHO","type":"$TYPE","f":"$F","lock":"café","term":"30s"}` + "\n"

// render writes the same six records with a template for one. w1 and w2 overlap for 1.497 s.
func render(template string) string {
	var b strings.Builder
	for _, r := range []struct {
		ms                 int64
		who, kind, f, verb string
	}{
		{100, "w1", "invoke", "acquire", "acquire"}, {104, "w1", "ok", "acquire", "acquired"},
		{1500, "w2", "invoke", "acquire", "acquire"}, {1503, "w2", "ok", "acquire", "acquired"},
		{3000, "w1", "invoke", "release", "release"}, {3002, "w1", "ok", "release", "released"},
	} {
		at := time.UnixMilli(1769825587_000 + r.ms).UTC()
		b.WriteString(strings.NewReplacer(
			"$TIME", at.Format(time.RFC3339Nano), "$CLOCK", at.Format("15:04:05.000"), "$MS", fmt.Sprint(at.UnixMilli()),
			"$DAYS", fmt.Sprintf("%.9f", 46053+float64(at.UnixMilli()%86_400_000)/86_400_000),
			"$HMS", at.Format(time.TimeOnly), "$SEC", fmt.Sprint(at.Unix()), "$NANO", fmt.Sprint(at.Nanosecond()), "$WHO", r.who, "$TYPE", r.kind, "$F", r.f, "$VERB", r.verb,
		).Replace(template))
	}
	return b.String()
}

func renderWith(oldNew ...string) string {
	return render(strings.NewReplacer(oldNew...).Replace(cleanLine))
}

func reorder(text string, order ...int) string {
	lines, result := strings.SplitAfter(text, "\n"), ""
	for _, i := range order {
		result += lines[i]
	}
	return result
}

const longObject = "2026-01-31T$CLOCKZ {\n  process: '$WHO',\n  type: '$TYPE',\n  by: [\n    1\n  ],\n  f: '$F',\n  lock: 'café',\n  term: '30s'\n}\n"

// wrapLines formats each line of text, as a collector does.
func wrapLines(text, format string) (wrapped string) {
	for line := range strings.Lines(text) {
		wrapped += fmt.Sprintf(format+"\n", strings.TrimSuffix(line, "\n"))
	}
	return wrapped
}

// variants returns the clean log in other forms.
func variants(t testing.TB) map[string]string {
	clean, quoted := render(cleanLine), strconv.Quote(cleanLine)
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(renderWith("\n", "\r\n"))
	require.NoError(t, err)
	return map[string]string{
		"UTF-16":            utf16,
		"Windows-1252":      renderWith("é", "\xe9"),
		"host alone":        renderWith("process", "host"),
		"worker":            renderWith("process", "worker_id"),
		"indented":          renderWith("{", "{\n  ", ",", ",\n  "),
		"noise":             render("panic: oops {1 2}\n" + `{"type":"info","process":"w1","action":"deploy"}` + "\n" + cleanLine + "say \"x=\n"),
		"shuffled":          reorder(clean, 4, 1, 3, 0, 5, 2),
		"rotated":           reorder(clean, 3, 4, 5, 0, 1, 2),
		"logfmt":            render(`time=$TIME msg="a b" process=$WHO type=$TYPE f=$F lock=café term=30s owner=<nil>` + "\n"),
		"slog default":      render("2026/01/31 $CLOCK INFO lock op process=$WHO type=$TYPE f=$F lock=café ttl=30s\n"),
		"slog group":        renderWith(`"process"`, `"lock":{"process"`, "}", "}}"),
		"zap console":       renderWith(`{"time":"$TIME",`, "2026-01-31T$CLOCK+0000\tINFO\tlock\t{"),
		"zap":               renderWith(`"time"`, `"level":"info","ts"`, `"30s"`, "30"),
		"pino":              renderWith(`"$TIME"`, "$MS", `"term":"30s"`, `"ttlMs":30000`),
		"microseconds":      renderWith(`"$TIME"`, `"$MS000"`),
		"Python":            renderWith(`"time":"$TIME"`, `"asctime":"2026-01-31 $CLOCK"`, "30s", "0:00:30"),
		"logstash":          renderWith(`"time":"$TIME"`, `"@timestamp":"$TIME[UTC]"`, "30s", "PT30S"),
		"Log4j":             renderWith(`"time":"$TIME"`, `"instant":{"epochSecond":$SEC,"nanoOfSecond":$NANO}`),
		"Go time.String":    renderWith("$TIME", "2026-01-31 $CLOCK +0000 UTC m=+0.1"),
		"spreadsheet":       "Export\n\nTime;Process;Type;F;Lock Name;Term\n" + render("31/01/2026 $CLOCK; $WHO;$TYPE;$F;\"café\";30s\n;;;;;\n"),
		"TSV of messages":   "@timestamp\t@message\n" + render("$TIME\t"+cleanLine),
		"EDN":               "[" + render("#jepsen.history.Op{:time #inst \"$TIME\" :process :$WHO,\n :value #{[1 nil]} :type :$TYPE :f :$F :lock \"café\" :term \"30s\"}\n") + "]",
		"Docker":            render(`{"log":` + quoted + `,"stream":"stdout","time":"$TIME"}` + "\n"),
		"CRI, split":        renderWith("{", "$TIME stdout P {", `"f"`, "\n$TIME stderr F x\n$TIME stdout F \"f\""),
		"Compose":           renderWith("{", "\x1b[36m$WHO  | \x1b[0m{", `"process":"$WHO",`, ""),
		"journald":          render(`{"__REALTIME_TIMESTAMP":"$MS000","MESSAGE":"process=$WHO type=$TYPE f=$F lock=café term=30s"}` + "\n"),
		"CloudWatch":        `{"events":[` + strings.TrimSuffix(render(`{"timestamp":$MS,"message":`+quoted+`},`), ",") + "]}",
		"indented, mixed":   "starting\n" + reorder(clean, 0, 1) + strings.NewReplacer("{", "{\n  ", ",", ",\n  ", "}", "\n}").Replace(reorder(clean, 2, 3, 4, 5)),
		"Node.js":           render("$TIME lock op { process: '$WHO', type: '$TYPE', f: '$F', lock: 'café', by: [ 1, { a: \"it's }\" } ], ttlMs: 30000 }\n"),
		"Node.js, long":     render("{\n  time: $TIME,\n  process: '$WHO',\n  ctx: {\n    type: '$TYPE',\n    f: '$F',\n    lock: 'café',\n    term: '30s'\n  }\n}\n"),
		"Python, nested":    render("$TIME {'at': date(2026, 1, 31), 'extra': {'process': '$WHO', 'type': '$TYPE', 'f': '$F', 'lock': b'café', 'ttl': '30s'}}\n"),
		"Java record":       render("$TIME INFO LockEvent[process=$WHO, type=$TYPE, f=$F, lock=café, ttl=PT30S]\n"),
		"Java context":      render("$TIME INFO [process=$WHO] {lock=café} type=$TYPE f=$F (ttl=30s)\n"),
		"Go map":            render("map[f:$F lock:café process:$WHO term:30s time:2026-01-31 $CLOCK +0000 UTC type:$TYPE]\n"),
		"Node.js in Docker": wrapLines(render(longObject), `{"log":%q,"stream":"stdout"}`),
		"Node.js in CRI":    wrapLines(render(longObject), "2026-01-31T02:13:20.1Z stdout F %s"),
		"Node.js in pods":   wrapLines(render(longObject), "[pod/a/app] %s\n[pod/b/app] ready"),
		"nested details":    render(`{"time":"$TIME","process":"$WHO","type":"$TYPE","f":"$F","data":{"lock":"café"},"lease":{"ttl":"30s","token":"7f3a"}}` + "\n"),
		"TSV with a trace":  "time\tprocess\ttype\tf\tlock\tterm\terror\n" + render("$TIME\t$WHO\t$TYPE\t$F\tcafé\t30s\t\"Oops\n\tat a.b(C.java:1)\"\n"),
		"JSON strings":      render(quoted + "\n"),
		"any field":         render(`{"payload":` + quoted + "}\n"),
		"any list":          render(`{"rows":[` + strings.TrimSpace(cleanLine) + "]}\n"),
		"a list in a body":  render(`{"body":{"rows":[` + strings.TrimSpace(cleanLine) + "]}}\n"),
		"Loki":              render(`{"data":{"result":[{"stream":{"pod":"$WHO"},"values":[["$MS000000","type=$TYPE f=$F lock=café term=30s"]]}]}}` + "\n"),
		"logcli":            renderWith(`"process":"$WHO",`, "", "{", `$TIME {app="a", pod="$WHO"} {`),
		"aws logs tail":     renderWith("{", `2026-01-31T$CLOCK000+00:00 ecs/app/$WHO {`),
		"Logs Insights":     render(`{"results":[[{"field":"@timestamp","value":"$TIME"},{"field":"@message","value":` + quoted + "}]]}\n"),
		"OpenTelemetry": render(`{"resourceLogs":[{"resource":{"attributes":[{"key":"k8s.pod.name","value":{"stringValue":"$WHO"}}]},"scopeLogs":[{"logRecords":[` +
			`{"timeUnixNano":"$MS000000","body":{"stringValue":"lock: $VERB"},"attributes":[{"key":"lock","value":{"stringValue":"café"}},{"key":"ttl_ms","value":{"intValue":"30000"}}]}]}]}]}` + "\n"),
		"markers":        render("[pod/$WHO/app] 2026/01/31 $CLOCK lock: $VERB café <nil> ttl=30s\n"),
		"JSON markers":   render(`{"time":"$TIME","msg":"lock: $VERB café","err":null,"pod":"$WHO","ttl":30000000000}` + "\n"),
		"logfmt markers": render(`time=$TIME msg="lock: $VERB" lock=café process=$WHO ttl=30s` + "\n"),
		"Docker markers": render(`{"log":"2026/01/31 $HMS lock: $VERB café ttl=30s\n","pod":"$WHO","time":"$TIME"}` + "\n"),
	}
}

func readText(options read.Options, text string) (*read.Log, error) {
	return read.Sources(options, read.Source{Name: "log", Reader: strings.NewReader(text)})
}

// readAll reads one file from each reader.
func readAll(files ...io.Reader) (*read.Log, error) {
	sources := make([]read.Source, len(files))
	for i, file := range files {
		sources[i] = read.Source{Name: fmt.Sprint("log", i+1), Reader: file}
	}
	return read.Sources(read.Options{}, sources...)
}

func verdictsOn(h *history.History) check.Verdicts { return judge.Verdicts(check.Read(h)) }

func cleanLog(t *testing.T) *read.Log {
	clean, err := readText(read.Options{}, render(cleanLine))
	require.NoError(t, err)
	require.Equal(t, 1497*time.Millisecond, verdictsOn(logtest.History(clean, interpret.Reading{})).Belief.Total)
	return clean
}

func TestEveryFormGivesTheSameHistory(t *testing.T) {
	want := logtest.History(cleanLog(t), interpret.Reading{})
	for name, text := range variants(t) {
		l, err := readAll(iotest.OneByteReader(strings.NewReader(text)))
		if assert.NoError(t, err, name) {
			assert.Equal(t, want, logtest.History(l, interpret.Reading{}), name)
			assert.Empty(t, l.Warnings, name)
		}
	}
}

func TestAmbiguityNamesTheFlagThatSettlesIt(t *testing.T) {
	want := logtest.History(cleanLog(t), interpret.Reading{})
	for _, c := range []struct {
		flag, text string
		options    read.Options
	}{
		{"--field process", renderWith("process", "who"), read.Options{Fields: map[string]string{"process": "who"}}},
		{"--field f", renderWith(`"f"`, `"did"`), read.Options{Fields: map[string]string{"f": "did"}}},
		{"--term-unit", renderWith(`"30s"`, "30000"), read.Options{TermUnit: time.Millisecond}},
		{"--time-layout", renderWith("$TIME", "01/02/2026 $CLOCK"), read.Options{TimeLayout: "01/02/2006 15:04:05"}},
		{"--timezone", strings.Replace(render(cleanLine), "T02:13:07.1Z", " 03:13:07.1", 1), read.Options{Zone: time.FixedZone("CET", 3600)}},
		{"--capture", render("$TIME INFO [  $WHO] type=$TYPE f=$F lock=café term=30s\n"), read.Options{Captures: []string{"[{process}]"}}},
		{"--capture", renderWith(`"process":"$WHO",`, "", "{", "<$WHO> {"), read.Options{Captures: []string{"<{process}>"}}},
		{"--time-layout '1/2/2006, 3:04:05 PM'", renderWith("$TIME", "1/2/2026, $CLOCK AM"), read.Options{TimeLayout: "1/2/2006, 3:04:05 PM"}},
		{"--time-unit d", "time,process,type,f,lock,term\n" + render("$DAYS,$WHO,$TYPE,$F,café,30s\n"), read.Options{TimeUnit: 24 * time.Hour}},
		{"--skip-damaged", truncatedGzip(t, render(cleanLine)), read.Options{SkipDamaged: true}},
		{"--skip-damaged", `{"f":"acquire","ti` + "\n" + render(cleanLine), read.Options{SkipDamaged: true}},
	} {
		_, err := readText(read.Options{}, c.text)
		require.ErrorContains(t, err, c.flag)
		l, err := readText(c.options, c.text)
		require.NoError(t, err, c.flag)
		assert.Equal(t, want, logtest.History(l, interpret.Reading{}), c.flag)
		assert.Equal(t, c.options.SkipDamaged, l.Unreliable, c.flag)
	}
}

func truncatedGzip(t *testing.T, text string) string {
	var compressed strings.Builder
	w := gzip.NewWriter(&compressed)
	_, err := io.WriteString(w, text)
	require.NoError(t, errors.Join(err, w.Flush()))
	return compressed.String()
}

// A record that is cut anywhere after its first key must lead to an error or to an unreliable log.
func TestDamageIsNeverSilent(t *testing.T) {
	lines := strings.SplitAfter(render(cleanLine), "\n")
	for cut := len(`{"t`); cut < len(lines[1])-1; cut++ {
		for _, separator := range []string{"\n", ""} {
			l, err := readText(read.Options{}, lines[0]+lines[1][:cut]+separator+lines[2])
			assert.True(t, err != nil || l.Unreliable, lines[1][:cut])
		}
	}
}

func TestReadErrors(t *testing.T) {
	for want, text := range map[string]string{
		"the log is empty":                  "",
		"no lock records":                   "hello\n",
		`line 1: time "yesterday"`:          renderWith("$TIME", "yesterday"),
		"want a year from 1970":             renderWith("$TIME", "0001-01-01T00:00:00Z"),
		`line 1: type "did"`:                renderWith("$TYPE", "did"),
		`line 1: f "lock"`:                  renderWith("$F", "lock"),
		`line 1: term "soon"`:               renderWith("30s", "soon"),
		"the limit is 100 years":            renderWith("30s", "2000000h"),
		"token -1: want 1 or more":          renderWith("}", `,"token":-1}`),
		"line 1: the record has no process": renderWith(`"$WHO"`, "null"),
		"line 7: the time is a number":      renderWith(`"$TIME"`, "$MS") + renderWith(`"$TIME"`, "0"),
		`time "6:14PM" has no seconds`:      "6:14PM INF lock acquired lock=a pod=w1\n",
		`"Got lock a" was skipped. Define`:  "hello\nGot lock a\n",
		"limit of 100 levels":               strings.Repeat(`{"a":`, 200),
		"limit of 16 MiB":                   strings.Repeat("x", logfile.MaxRecord+1),
		"line 2: damaged lock record":       "time,process,type,f\n1,w,1,ok,acquire\n",
	} {
		_, err := readText(read.Options{}, text)
		assert.ErrorContains(t, err, want)
	}
}

func TestOneFilePerProcess(t *testing.T) {
	text := render("2026/01/31 $CLOCK lock: $VERB café ttl=30s\n")
	l, err := read.Sources(read.Options{}, read.Source{Name: "logs/w2.log", Reader: strings.NewReader(reorder(text, 2, 3))}, read.Source{Name: "logs/w1.log", Reader: strings.NewReader(reorder(text, 0, 1, 4, 5))})
	require.NoError(t, err)
	require.Equal(t, logtest.History(cleanLog(t), interpret.Reading{}), logtest.History(l, interpret.Reading{}))
}

func TestClockJumpKeepsTheOrderOfLines(t *testing.T) {
	l := logtest.Log(t, "100 w1 invoke acquire; 110 w1 ok acquire; 90 w1 invoke release; 95 w1 ok release; 200 w2 ok acquire; 300 w2 ok release")
	require.Equal(t, check.Kept, verdictsOn(logtest.History(l, interpret.Reading{})).Promise.Status)
	require.Contains(t, l.Warnings[0], "go back by 20ms")
}

// FuzzRead checks that whatever can be read can be judged, and that porcupine agrees.
func FuzzRead(f *testing.F) {
	fuzzseed.Add(f, append(slices.Sorted(maps.Values(variants(f))), renderWith("$F", "write"), withTime(grantLines["zap console"], grantLines["Java pairs"]),
		withTime(grantLines["Python dictionary"], grantLines["structlog console"]), withTime("$T w1 got inv"))...)
	f.Fuzz(func(t *testing.T, text string) {
		l, err := readText(read.Options{SkipDamaged: true, Events: map[string]string{"{process} got {lock}": "acquired"}}, text)
		if err != nil {
			return
		}
		audit.Remarks(l)
		for _, r := range []interpret.Reading{{}, {Clocks: time.Second, Expire: true}, {Clocks: time.Second, Worst: true, Counts: true, Effective: true, Term: time.Second}} {
			audit.Anomalies(l, r, false)
			h := logtest.History(l, r)
			v := verdictsOn(h)
			require.Contains(t, []check.Status{v.Promise.Status, check.Unknown}, check.Porcupine(h, 10_000))
			for _, in := range judge.Incidents(h, &v) {
				part := judge.Excerpt(&l.Log, &in, r)
				judge.Verdicts(check.ReadSource(interpret.Events(&part, r)))
			}
		}
	})
}

// TestTogether: the lines of several logs go by their times, those of one process by their order. What a
// log has besides is named, and so is what nobody can judge.
func TestTogether(t *testing.T) {
	t.Parallel()
	at := func(ms int, rest string) string { return fmt.Sprintf(`{"time":%d,%s}`, ms*1e6, rest) + "\n" }
	one := "\ufeff" + at(10, `"process":"w1","type":"ok","f":"acquire","level":"INFO"`) + at(400, `"process":"w1","type":"ok","f":"release"`) + at(399, `"process":"w1","type":"ok","f":"read"`)
	elsewhere := at(515, `"process":"admin","type":"ok","f":"write","resource":"news"`) // which no lock goes with
	two := at(500, `"process":"w2","type":"ok","f":"acquire"`) + at(510, `"process":"w2","type":"ok","f":"write"`) + at(520, `"process":"admin","type":"ok","f":"write"`) + at(530, `"process":"w2","type":"info","f":"write"`)
	l, err := readAll(strings.NewReader(two), strings.NewReader(one), strings.NewReader(elsewhere))
	require.NoError(t, err)
	require.Equal(t, []string{"level"}, l.Unused)
	require.Equal(t, 8, l.Lines)
	v := verdictsOn(logtest.History(l, interpret.Reading{}))
	require.Equal(t, check.Kept, v.Promise.Status)
	require.Equal(t, []string{
		"admin wrote the data at 0.510 without a lock, while w2 held it.",
		"w2 wrote the data at 0.520 with an unknown outcome. A retry may have applied it twice, which no lock prevents.",
	}, audit.Remarks(l), "it begins at 10 ms")
	_, err = readAll(strings.NewReader(one), strings.NewReader(two+`{"f":"acquire"}`))
	var wrong *read.Error
	require.ErrorAs(t, err, &wrong)
	require.Equal(t, [2]int{1, 5}, [2]int{wrong.Source, wrong.Line})
}

func TestConflictingPermitsAreUnreliable(t *testing.T) {
	assert.True(t, logtest.Log(t, "0 a ok acquire permits=2; 1 b ok acquire permits=3").Unreliable)
	assert.False(t, logtest.Log(t, "0 a ok acquire permits=2; 1 b ok acquire permits=3 lock=other").Unreliable)
}
