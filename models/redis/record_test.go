package redis

import (
	"encoding/binary"
	"flag"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/realredis"
	"locksim/sim"
)

var (
	fromReal = flag.String("redis", "", "a redis-server: play the transcript to it, and write down anew what it answers; needs cc")
	more     = flag.Int("scripts", 0, "play so many random scripts too, and add those that the model answers otherwise")
)

// TestRecord writes the transcript anew, from a real redis-server whose wall clock it holds:
//
//	go test ./models/redis -run 'TestRecord$' -redis redis-server -scripts 1000
func TestRecord(t *testing.T) {
	if *fromReal == "" {
		t.Skip("needs a server to record from: -redis redis-server; TestRecorded has what was recorded")
	}
	r, w := newReal(t), sim.New()
	defer w.Close()
	text, err := os.ReadFile(transcript)
	require.NoError(t, err)
	var out []string
	for script := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		out = append(out, r.play(script))
	}
	for i := range *more {
		script := r.play(draw(rand.New(rand.NewPCG(uint64(i), 0))))
		if got := replay(t, w, script); got != script {
			t.Errorf("the server:\n%s\n\nthe model:\n%s", script, got)
			out = append(out, script)
		}
	}
	require.NoError(t, os.WriteFile(transcript, []byte(strings.Join(out, "\n\n")+"\n"), 0o644))
}

// draw makes up a script. Durations are few and small, so that boundaries are met.
func draw(rng *rand.Rand) string {
	pick := func(words ...string) string { return words[rng.IntN(len(words))] }
	script := "== " + pick("none", "none", "everysec", "always")
	for range 10 + rng.IntN(30) {
		line := pick("WAIT W", "WAIT W", "WAIT W", "STEP J", "SET K V NX PX T\t", "SET K V NX PX T\t", "SET K V NX\t", "SET K V PX T\t", "SET K V\t",
			"GET K\t", "DEL K\t", "INCR n\t", "PTTL K\t", "PTTL K\t", "PTTL n\t", "PEXPIRE K T\t", "compare-delete K V\t", "compare-expire K V T\t",
			"set-or-expire K V T\t", "set-incr K V T\t", "KILL", "REST")
		if (line == "KILL" || line == "REST") && rng.IntN(3) > 0 {
			continue // they take long
		}
		script += "\n" + strings.NewReplacer(
			" K", " "+pick("k", "k", "l"), " V", " "+pick("a", "b"), " T", " "+pick("1", "2", "3", "500", "2000"),
			" W", " "+pick("1ns", "999.999µs", "1ms", "2ms", "3.000001ms", "499ms", "1s"), " J", " "+pick("1ms", "-1ms", "500µs", "1s", "-1s", "-1h"),
		).Replace(line)
	}
	return script
}

// real is a redis-server on a wall clock that the test holds (testdata/wallclock.c).
type real struct {
	*realredis.Server
	t      *testing.T
	dir    string
	policy string
	page   *os.File // that wallclock.c reads
	now    time.Duration
	conns  []net.Conn // besides its first
}

// The words of that page.
const (
	wallClock  = iota // what it shows
	countSyncs        // of the append-only file
	lastSync          // how long the file was then
	syncTakes
)

func newReal(t *testing.T) *real {
	r := &real{t: t, dir: t.TempDir()}
	out, err := exec.Command("cc", "-O2", "-shared", "-fPIC", "-o", r.dir+"/wallclock.so", "testdata/wallclock.c").CombinedOutput()
	require.NoError(t, err, string(out))
	r.page, err = os.Create(r.dir + "/page")
	require.NoError(t, err)
	require.NoError(t, r.page.Truncate(4096))
	return r
}

func (r *real) put(word int64, value time.Duration) {
	_, err := r.page.WriteAt(binary.LittleEndian.AppendUint64(nil, uint64(value)), 8*word)
	require.NoError(r.t, err)
}

// open starts a server with the policy of r.
func (r *real) open() {
	args := []string{"--dir", r.dir, "--enable-debug-command", "local"}
	switch r.policy {
	case "none":
		args = append(args, "--save", "")
	case "everysec", "always":
		args = append(args, "--save", "", "--appendonly", "yes", "--appendfsync", r.policy)
	}
	r.Server = realredis.Start(r.t, *fromReal, []string{"LD_PRELOAD=" + r.dir + "/wallclock.so", "WALLCLOCK=" + r.page.Name()}, args...)
	r.Do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
}

// settle waits until all that was answered is in the server's files, and it saves nothing.
func (r *real) settle() {
	require.Eventually(r.t, func() bool {
		i := r.Do("INFO", "persistence")
		return strings.Contains(i, "rdb_bgsave_in_progress:0\r") &&
			(!strings.Contains(i, "aof_buffer") || strings.Contains(i, "aof_buffer_length:0\r") && strings.Contains(i, "aof_pending_bio_fsync:0\r"))
	}, 20*time.Second, time.Millisecond)
}

// play plays a script to the server, and returns it with the server's answers.
func (r *real) play(script string) string {
	lines := strings.Split(script, "\n")
	policy := strings.Trim(strings.Fields(lines[0])[1], ":")
	r.now = 0
	r.put(wallClock, Epoch)
	if policy != r.policy || policy != "none" {
		if r.Server != nil {
			r.Kill()
		}
		require.NoError(r.t, os.RemoveAll(r.dir+"/appendonlydir"))
		require.NoError(r.t, os.RemoveAll(r.dir+"/dump.rdb"))
		for word := range int64(syncTakes) {
			r.put(word+1, 0)
		}
		r.policy = policy
		r.open()
	}
	r.conns = nil
	r.Do("FLUSHALL")
	r.Do("SCRIPT", "FLUSH")
	busy := strings.Contains(script, "BUSY")
	for i, line := range lines[1:] {
		command, _, asked := strings.Cut(line, "\t")
		what, span, _ := strings.Cut(command, " ")
		d, _ := time.ParseDuration(span)
		switch {
		case asked && what[0] == '@':
			lines[i+1] = command + "\t" + r.hear(int(what[1]-'1'), span)
		case asked:
			lines[i+1] = command + "\t" + r.Do(parse(command)...)
		case what == "WAIT", what == "STEP":
			r.now += d
			r.put(wallClock, Epoch+r.now)
		case what == "BUSY":
			r.put(syncTakes, time.Hour) // The kill ends it.
		case what == "REST":
			r.Do("DEBUG", "SET-ACTIVE-EXPIRE", "1")
			for range 3 { // Its periodic work is then overdue, and it does that before it sends the reply.
				r.Do("DEBUG", "SLEEP", "0.101")
			}
			r.Do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
		default:
			if !busy {
				r.settle()
			}
			r.Kill()
			r.put(syncTakes, 0)
			if what == "POWER" {
				r.cut()
			}
			r.Again()
			r.Do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
		}
	}
	return strings.Join(lines, "\n")
}

// hear says a command, or none, on connection number i, and returns what comes there.
func (r *real) hear(i int, line string) string {
	if i == len(r.conns) {
		conn, err := net.Dial("tcp", "127.0.0.1:"+r.Port)
		require.NoError(r.t, err)
		r.t.Cleanup(func() { _ = conn.Close() })
		r.conns = append(r.conns, conn)
	}
	require.NoError(r.t, r.conns[i].SetDeadline(time.Now().Add(20*time.Second)))
	_, err := r.conns[i].Write(asked(line))
	require.NoError(r.t, err)
	heard := ""
	for b := make([]byte, 4096); !strings.HasSuffix(heard, pong); {
		n, err := r.conns[i].Read(b)
		require.NoError(r.t, err)
		heard += string(b[:n])
	}
	return oneLine(heard)
}

// asked is a command, or none, and behind it a question whose answer comes last.
func asked(line string) Bytes {
	ping := encode(Command{"PING"})
	if line == "" {
		return ping
	}
	return append(encode(parse(line)), ping...)
}

// pong is that answer.
const pong = "+PONG\r\n"

// oneLine is what came before that, but for the numbers that a server gives connections.
func oneLine(heard string) string {
	heard = strings.ReplaceAll(strings.TrimSuffix(heard, pong), "\r\n", " ")
	return strings.TrimSpace(regexp.MustCompile("id :[0-9]+").ReplaceAllString(heard, "id :N"))
}

// cut leaves of the append-only file what was synced.
func (r *real) cut() {
	word := make([]byte, 8)
	_, err := r.page.ReadAt(word, 8*lastSync)
	require.NoError(r.t, err)
	files, _ := filepath.Glob(r.dir + "/appendonlydir/*.incr.aof")
	require.Len(r.t, files, 1)
	require.NoError(r.t, os.Truncate(files[0], int64(binary.LittleEndian.Uint64(word))))
}
