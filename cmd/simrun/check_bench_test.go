//go:build linux

package main

import (
	"bufio"
	stdjson "encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// logWriter writes a synthetic log in which records are 100 ms apart.
type logWriter struct {
	*bufio.Writer
	lines int
}

func (w *logWriter) line(process int, fields string) {
	at := time.Date(2026, 1, 31, 0, 0, 0, 1e6+w.lines*1e8, time.UTC).Format(time.RFC3339Nano)
	fmt.Fprintf(w, `{"time":%q,"process":"w%d",%s}`+"\n", at, process, fields)
	w.lines++
}

func (w *logWriter) record(process int, kind, f, fields string) {
	w.line(process, fmt.Sprintf(`"type":%q,"f":%q%s`, kind, f, fields))
}

func (w *logWriter) operation(process int, outcome, f, fields string) {
	w.record(process, "invoke", f, fields)
	w.record(process, outcome, f, fields)
}

func (w *logWriter) job(process int, lock string) {
	w.operation(process, "ok", "acquire", lock+`,"term":"30s"`)
	w.operation(process, "ok", "write", `,"resource":"doc"`)
	w.operation(process, "ok", "release", lock)
}

const benchLock = `,"lock":"invoices"`

var logShapes = []struct {
	name     string
	exitCode int
	round    func(w *logWriter, i int)
}{
	{"workers", 0, func(w *logWriter, i int) { w.job(i%8, benchLock) }},
	{"lock-only", 0, func(w *logWriter, i int) {
		w.operation(i%8, "ok", "acquire", benchLock+`,"term":"30s"`)
		w.operation(i%8, "ok", "release", benchLock)
	}},
	{"completions-only", 0, func(w *logWriter, i int) {
		w.record(i%8, "ok", "acquire", benchLock+`,"term":"30s"`)
		w.record(i%8, "ok", "release", benchLock)
	}},
	{"process-per-job", 0, func(w *logWriter, i int) {
		w.job(i, benchLock)
		w.record(i, "ok", "exit", "")
	}},
	{"lock-per-job", 0, func(w *logWriter, i int) { w.operation(i%8, "ok", "acquire", fmt.Sprintf(`,"lock":"job%d"`, i)) }},
	{"never-released", 1, func(w *logWriter, i int) { w.operation(i, "ok", "acquire", benchLock+`,"term":"150ms"`) }},
	{"refused", 0, func(w *logWriter, i int) {
		w.operation(0, "ok", "acquire", benchLock)
		w.operation(i+1, "fail", "acquire", benchLock)
		w.operation(0, "ok", "release", benchLock)
	}},
	{"incidents", 1, func(w *logWriter, i int) {
		if i%100 == 0 {
			w.operation(9, "ok", "acquire", benchLock+`,"term":"200ms"`)
			defer w.operation(9, "fail", "release", benchLock)
		}
		w.job(i%8, benchLock)
	}},
	{"many-locks", 0, func(w *logWriter, i int) {
		w.job(i%8, fmt.Sprintf(`,"lock":"shard%d","owner":"%032x","token":%d`, i%1000, i, i+1))
	}},
	{"polling", 0, func(w *logWriter, i int) {
		if i == 0 {
			w.record(0, "ok", "acquire", benchLock)
		}
		w.record(1+i%8, "fail", "acquire", benchLock)
	}},
	{"try-lock-per-job", 0, func(w *logWriter, i int) {
		lock := fmt.Sprintf(`,"lock":"job%d","term":"168h"`, i)
		w.operation(i%2, "ok", "acquire", lock)
		w.operation(1-i%2, "fail", "acquire", lock)
	}},
	{"readers-never-release", 1, func(w *logWriter, i int) {
		mode := `,"mode":"read"`
		if i%20_000 == 19_999 {
			mode = `,"mode":"write"`
		}
		w.operation(i, "ok", "acquire", benchLock+`,"term":"30s"`+mode)
	}},
	{"stale-leader", 1, func(w *logWriter, i int) {
		w.operation(0, "ok", "extend", benchLock+`,"term":"50ms"`)
		w.job(1+i%8, benchLock)
	}},
	{"incident-per-job", 1, func(w *logWriter, _ int) {
		w.operation(0, "ok", "acquire", benchLock+`,"term":"30s"`)
		w.job(1, benchLock)
		w.operation(0, "ok", "write", `,"resource":"doc"`)
		w.operation(0, "fail", "release", benchLock)
	}},
	{"anomalies", 3, func(w *logWriter, i int) {
		w.record(i%8, "ok", "acquire", benchLock)
		w.record(8, "ok", "write", "")
		w.record(9+i, "ok", "release", benchLock)
		w.record(i%8, "ok", "release", benchLock)
	}},
	{"messages", 0, func(w *logWriter, i int) {
		for _, message := range []string{"lock acquired", fmt.Sprintf("sent invoice %d to the billing service", i), "lock released"} {
			w.line(i%8, fmt.Sprintf(`"msg":%q%s`, message, benchLock))
		}
	}},
	{"mostly-unrelated", 0, func(w *logWriter, i int) {
		if w.line(i%8, fmt.Sprintf(`"msg":"Rendered page %d of the report that the lock protects"`, i)); i%100 == 0 {
			w.job(i%8, benchLock)
		}
	}},
	{"sentences", 0, func(w *logWriter, i int) {
		for _, message := range []string{"waiting for lock", "Successfully acquired lock", fmt.Sprintf("sending invoice %d", i), "lock released after 1.2s"} {
			w.line(i%8, fmt.Sprintf(`"msg":%q%s`, message, benchLock))
		}
	}},
	{"grant-per-line", 0, func(w *logWriter, i int) {
		w.record(i%8, "ok", "acquire", fmt.Sprintf(`,"lock":"job%d","term":"30s"`, i))
	}},
	{"process-per-line", 1, func(w *logWriter, i int) { w.record(i, "ok", "acquire", benchLock+`,"term":"50ms"`) }},
}

// BenchmarkCheckScale runs simrun check on a million lines. It reports the CPU time as a multiple
// of that for a tenth of the lines, and of decoding each line into a map with encoding/json.
func BenchmarkCheckScale(b *testing.B) {
	if os.Getenv("LOCKSIM_SCALE") == "" {
		b.Skip("takes minutes: set LOCKSIM_SCALE=1 and -benchtime 1x")
	}
	for _, shape := range logShapes {
		b.Run(shape.name, func(b *testing.B) {
			small, large := writeLog(b, 100_000, shape.round), writeLog(b, 1_000_000, shape.round)
			const smallRuns = 4 // One short run is too noisy to divide by.
			var smallCPU, largeCPU, decodingCPU, peak float64
			for b.Loop() {
				for range smallRuns {
					cpu, _ := measureCheck(b, small, shape.exitCode)
					smallCPU += cpu / smallRuns
				}
				cpu, megabytes := measureCheck(b, large, shape.exitCode)
				largeCPU, peak = largeCPU+cpu, max(peak, megabytes)
				decodingCPU += measureDecoding(b, large)
			}
			b.ReportMetric(largeCPU/smallCPU, "x-tenth")
			b.ReportMetric(largeCPU/decodingCPU, "x-json")
			b.ReportMetric(peak, "peak-MB")
		})
	}
}

func writeLog(b *testing.B, lines int, round func(*logWriter, int)) string {
	file, err := os.Create(filepath.Join(b.TempDir(), "log.jsonl"))
	require.NoError(b, err)
	w := &logWriter{Writer: bufio.NewWriter(file)}
	for i := 0; w.lines < lines; i++ {
		round(w, i)
	}
	require.NoError(b, w.Flush())
	require.NoError(b, file.Close())
	return file.Name()
}

func cpuSeconds(usage *syscall.Rusage) float64 {
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

func measureCheck(b *testing.B, path string, exitCode int) (cpu, megabytes float64) {
	command := exec.CommandContext(b.Context(), "simrun", "check", path) // TestMain has put it on the PATH.
	err := command.Run()
	require.Equal(b, exitCode, command.ProcessState.ExitCode(), err)
	usage := command.ProcessState.SysUsage().(*syscall.Rusage)
	return cpuSeconds(usage), float64(usage.Maxrss) * 1024 / 1e6
}

func measureDecoding(b *testing.B, path string) float64 {
	file, err := os.Open(path)
	require.NoError(b, err)
	defer file.Close()
	var before, after syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
	for decoder := stdjson.NewDecoder(bufio.NewReader(file)); err == nil && decoder.More(); {
		err = decoder.Decode(new(map[string]any))
	}
	require.NoError(b, err)
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
	return cpuSeconds(&after) - cpuSeconds(&before)
}
