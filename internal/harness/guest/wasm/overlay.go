package wasm

import (
	"embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// additions holds one file for each standard package that gains code. A dash in
// a file's name stands for a slash in the package's path.
//
//go:embed overlay/*.go.txt
var additions embed.FS

type patch struct{ file, old, new string }

// patches are the edits to the standard library, at most one for each place.
// Most rename a function that a file in additions replaces.
var patches = []patch{
	{"net/dial.go", "(d *Dialer) DialContext(", "(d *Dialer) originalDialContext("},
	{"net/dial.go", "(lc *ListenConfig) Listen(", "(lc *ListenConfig) originalListen("},
	{"net/lookup.go", "(r *Resolver) lookupIPAddr(", "(r *Resolver) originalLookupIPAddr("},
	{"net/lookup.go", "(r *Resolver) LookupHost(", "(r *Resolver) originalLookupHost("},
	{"net/sockopt_fake.go", "func setKeepAlive(", "func originalSetKeepAlive("},
	{"net/tcpsockopt_stub.go", "func setKeepAliveIdle(", "func originalSetKeepAliveIdle("},
	{"net/tcpsockopt_stub.go", "func setKeepAliveInterval(", "func originalSetKeepAliveInterval("},
	{"net/tcpsockopt_stub.go", "func setKeepAliveCount(", "func originalSetKeepAliveCount("},
	{"net/tcpsock.go", "func DialTCP(", "func originalDialTCP("},
	{"net/tcpsock.go", "func ListenTCP(", "func originalListenTCP("},
	{"net/fd_fake.go", "(fd *netFD) accept(", "(fd *netFD) originalAccept("},
	{"net/http/roundtrip.go", "(t *Transport) RoundTrip(", "(t *Transport) originalRoundTrip("},
	// A program gives up on a subprocess at whichever of these fails first.
	{"os/exec/lp_wasm.go", `return "", &Error{`, `locksimRefuse(file); return "", &Error{`},
	{"os/exec/exec.go", "StdinPipe() (io.WriteCloser, error) {", "StdinPipe() (io.WriteCloser, error) { locksimRefuse(c.Path);"},
	{"os/exec/exec.go", "StdoutPipe() (io.ReadCloser, error) {", "StdoutPipe() (io.ReadCloser, error) { locksimRefuse(c.Path);"},
	{"os/exec/exec.go", "StderrPipe() (io.ReadCloser, error) {", "StderrPipe() (io.ReadCloser, error) { locksimRefuse(c.Path);"},
	{"os/exec/exec.go", "(c *Cmd) Start() error {", "(c *Cmd) Start() error { locksimRefuse(c.Path);"},
	{"os/signal/signal.go", "\tsignalWaitUntilIdle()", ""},
	{"os/signal/signal.go", "go watchSignalLoop()", "locksimHandler(); go watchSignalLoop()"},
	{"os/signal/signal_unix.go", "watchSignalLoop = loop", "watchSignalLoop = locksimLoop"},
	{"runtime/chan.go", channelSend, channelSend + " locksimWakes(sg.g);"},
	{"runtime/chan.go", "c.sendx++", "locksimBuffers(c); c.sendx++"},
	{"runtime/chan.go", "typedmemclr(c.elemtype, qp)", "typedmemclr(c.elemtype, qp); locksimTakes(c)"},
	{"runtime/select.go", "c.sendx++", "locksimBuffers(c); c.sendx++"},
	{"runtime/select.go", "c.recvx++", "locksimTakes(c); c.recvx++"},
	{"runtime/proc.go", "func newproc(fn *funcval) {", "func newproc(fn *funcval) { LocksimNoteCaller(0);"},
	{"runtime/proc.go", "runqput(pp, newg, true)", "locksimStarted(newg.goid, gp.goid, unsafe.Pointer(fn)); runqput(pp, newg, true)"},
	// A panic exits with status 2, as in any program, and does not abort as in a library.
	{"runtime/runtime1.go", "if islibrary || isarchive {", "if false {"},
	// Nearly every goroutine would otherwise grow and copy its stack.
	{"runtime/stack.go", "stackMin = 2048", "stackMin = 16384"},
	{"syscall/fs_wasip1.go", "func Write(fd int, b []byte) (int, error) {", "func Write(fd int, b []byte) (int, error) { runtime.LocksimNoteCaller(3);"},
	{"syscall/net_wasip1.go", "func Recvfrom(", "func originalRecvfrom("},
	{"syscall/net_wasip1.go", "func SetsockoptInt(", "func originalSetsockoptInt("},
	{"syscall/syscall_wasip1.go", `return "wasip1", nil`, "return locksimHostname(), nil"},
	{"syscall/syscall_wasip1.go", "func Getpid(", "func originalGetpid("},
	{"syscall/syscall_wasip1.go", "func Getppid(", "func originalGetppid("},
	{"syscall/syscall_wasip1.go", "func Kill(", "func originalKill("},
	{"time/sleep.go", "package time\n", `package time; import "runtime"` + "\n"},
	{"time/sleep.go", "f func()) *Timer {", "f func()) *Timer { runtime.LocksimNoteTimer(f);"},
	{"time/zoneinfo_wasip1.go", "[]string{}", `[]string{"/` + zoneDir + `"}`},
	{"time/zoneinfo_wasip1.go", "func initLocal() {", "func initLocal() { locksimInitLocal();"},
	// Another goroutine writes an RPC, so its caller is noted when gRPC attaches the metadata. Programs without
	// gRPC get this too: most of the standard library imports context, and would otherwise be compiled twice.
	{"context/context.go", `"internal/reflectlite"`, `"internal/reflectlite"; "runtime"`},
	{"context/context.go", "return &valueCtx{",
		`if reflectlite.TypeOf(key).String() == "metadata.mdOutgoingKey" { runtime.LocksimNoteCaller(2) }; return &valueCtx{`},
}

// channelSend begins the function that hands a value to a waiting goroutine.
const channelSend = "func send(c *hchan, sg *sudog, ep unsafe.Pointer, unlockf func(), skip int) {"

// writeOverlay writes sources to the folder work, and returns the file to pass to
// go build -overlay. An empty source removes its file.
func writeOverlay(sources map[string]string, work string) (string, error) {
	replace := map[string]string{}
	for file, source := range sources {
		if replace[file] = ""; source == "" {
			continue
		}
		replace[file] = filepath.Join(work, fmt.Sprint(len(replace), "-", filepath.Base(file)))
		if err := os.WriteFile(replace[file], []byte(source), 0o600); err != nil {
			return "", err
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(work, "overlay.json")
	return file, os.WriteFile(file, list, 0o600)
}

// overlaySources returns the added and patched files of the standard library in library, by their paths.
func overlaySources(library string) (map[string]string, error) {
	sources := map[string]string{}
	added, err := additions.ReadDir("overlay")
	if err != nil {
		return nil, err
	}
	for _, file := range added {
		source, err := additions.ReadFile("overlay/" + file.Name())
		if err != nil {
			return nil, err
		}
		pkg := strings.ReplaceAll(strings.TrimSuffix(file.Name(), ".go.txt"), "-", "/")
		sources[filepath.Join(library, pkg, "locksim.go")] = string(source)
	}
	for _, patch := range patches {
		file := filepath.Join(library, patch.file)
		if _, read := sources[file]; !read {
			source, err := os.ReadFile(file)
			if err != nil {
				return nil, err
			}
			sources[file] = string(source)
		}
		before, after, found := strings.Cut(sources[file], patch.old)
		if !found {
			return nil, fmt.Errorf("this Go version is not supported: its %s has no %q", patch.file, patch.old)
		}
		sources[file] = before + patch.new + after
	}
	return sources, nil
}
