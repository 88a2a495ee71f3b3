package marker

import (
	"testing"
	"time"

	"locksim/internal/testing/fuzzseed"

	"github.com/stretchr/testify/assert"
)

var (
	granted = Marker{Verb: Acquired, Lock: "doc"}
	refused = Marker{Verb: Acquired, Lock: "doc", Err: "is busy"}
)

var cases = []struct {
	name, line string
	want       Marker
}{
	{"bare", "lock: acquire doc", Marker{Verb: Acquire, Lock: "doc"}},
	{"log", "2026/01/01 00:00:00 lock: acquired doc <nil>\r", granted},
	{"error", "lock: released doc redislock: lock not held", Marker{Verb: Released, Lock: "doc", Err: "redislock: lock not held"}},
	{"error with a pair", "lock: acquired doc failed code=7", Marker{Verb: Acquired, Lock: "doc", Err: "failed code=7"}},
	{"error as JSON", `lock: acquired doc {"code":503}`, Marker{Verb: Acquired, Lock: "doc", Err: `{"code":503}`}},
	{"remark", "lock: acquired doc after 2 retries (took 1m3.5s)", granted},
	{"remark after a nil error", "lock: acquired doc <nil> in 3 ms", granted},
	{"remark and an error field", `lock: acquired doc after 2 retries err="is busy"`, refused},
	{"error that starts like a remark", "lock: acquired doc in use", Marker{Verb: Acquired, Lock: "doc", Err: "in use"}},
	{"unknown text", "lock: acquired doc by w7", Marker{Verb: Acquired, Lock: "doc", Err: "by w7", MayBeRemark: true}},
	{"bare number", "lock: acquired doc 0", Marker{Verb: Acquired, Lock: "doc", Err: "0", MayBeRemark: true}},
	{"punctuation", `lock: acquired "doc".`, granted},
	{"colon before the error", "lock: acquired doc: is busy", refused},
	{"name with a pair", "lock: release user=42", Marker{Verb: Release, Lock: "user=42"}},
	{"hash tag", "lock: release {doc}", Marker{Verb: Release, Lock: "{doc}"}},
	{"unquoted error field", "lock: acquired doc err=is busy", refused},
	{"boolean", "lock: acquired doc ok=false", Marker{Verb: Acquired, Lock: "doc", Err: "ok=false"}},
	{"options", "lock: acquired doc mode=read permits=3 <nil> ttl=10s id=g1",
		Marker{Verb: Acquired, Lock: "doc", Shared: true, Permits: 3, TTL: 10 * time.Second, ID: "g1"}},
	{"slog default", `2026/01/01 00:00:00 INFO lock: acquired doc service="a b" err=<nil>`, granted},
	{"slog default, name in a field", `2026/01/01 00:00:00 INFO lock: acquired service=a lock=doc err="is busy"`, refused},
	{"slog text", `time=2026-01-01T00:00:00Z level=INFO msg="lock: acquired doc" err="is busy"`, refused},
	{"slog JSON", `{"level":"INFO","msg":"lock: acquired doc","service":"a","err":null,"ttl":1000000000}`,
		Marker{Verb: Acquired, Lock: "doc", TTL: time.Second}},
	{"escaped nil", `{"msg":"lock: acquired doc \u003cnil\u003e"}`, granted},
	{"zap console", "2026-01-01T00:00:00.000Z\tINFO\tmain.go:9\tlock: acquired\t{\"lock\": \"doc\", \"error\": \"is busy\"}", refused},
	{"zerolog", `{"level":"info","error":"is busy","key":"doc","message":"lock: acquired"}`, refused},
	{"zerolog console", "\x1b[32mINF\x1b[0m \x1b[1mlock: acquired doc\x1b[0m \x1b[36mpod=\x1b[0ma", granted},
	{"logrus", `time="2026-01-01T00:00:00Z" level=info msg="lock: acquired doc" error="<nil>"`, granted},
	{"logrus terminal", `INFO[0000] lock: acquired doc          error="is busy"`, refused},
	{"pino", `{"level":30,"name":"app","err":{"type":"Error","message":"is busy"},"msg":"lock: acquired doc"}`, refused},
	{"winston", `info: lock: acquired doc undefined {"service":"a"}`, granted},
	{"Python", "INFO:root:lock: acquired doc None", granted},
	{"structlog", "[info     ] lock: acquired   error='is busy' lock=doc", refused},
	{"longer word", "redislock: acquire doc", Marker{}},
	{"other verb", "lock: acquires doc", Marker{}},
	{"no name", "lock: acquire", Marker{}},
	{"only in an error field", `{"msg":"job failed","err":"lock: acquire timed out"}`, Marker{}},
}

func TestParse(t *testing.T) {
	for _, c := range cases {
		got, ok := Parse(c.line)
		assert.Equal(t, c.want, got, c.name)
		assert.Equal(t, c.want != Marker{}, ok, c.name)
	}
}

func TestOtherLinesDoNotAllocate(t *testing.T) {
	assert.Zero(t, testing.AllocsPerRun(10, func() { Parse(`{"msg":"served a request"}`) }))
}

func FuzzParse(f *testing.F) {
	var lines []string
	for _, c := range cases {
		lines = append(lines, c.line)
	}
	fuzzseed.Add(f, lines...)
	f.Fuzz(func(t *testing.T, line string) {
		m, ok := Parse(line)
		assert.Equal(t, ok, m.Lock != "" && m.Verb != "")
	})
}
