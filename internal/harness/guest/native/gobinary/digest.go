package gobinary

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
)

// These types and constants are those of _shim/go.c.

const digestMagic = 0x316f676d69736b6c

type header struct {
	Magic, Text, TextEnd, Sysmon, SysmonEnd               uint64
	GID, GParent, GM, GClosure, GSyscallFrame, MGoroutine uint64
	Breakpoints, Lines                                    uint64
}

type breakpoint struct{ Address, Instruction, Event uint64 }

type line struct{ Start, End, File, Line uint64 }

// event is a function that the shim is told of, at its start or at its end.
type event struct {
	function    string
	instruction byte
	// witness is a function that cannot do without it. If only that is there, the library has changed.
	witness string
}

// events is in the order of enum event.
var events = []event{
	{"runtime.newproc1", popRBP, "runtime.main"},
	{"time.newTimer", pushRBP, "time.AfterFunc"},
	{"net/http.(*persistConn).roundTrip", pushRBP, "net/http.(*Transport).dialConn"},
	{"net/http.(*persistConn).writeLoop", pushRBP, "net/http.(*Transport).dialConn"},
	{"net/http.(*persistConn).addTLS", pushRBP, "net/http.(*Transport).dialConn"},
	{"google.golang.org/grpc.newClientStream", pushRBP, ""},
	{"google.golang.org/grpc/internal/transport.(*loopyWriter).run", pushRBP, ""},
	{"os/exec.(*Cmd).Start", pushRBP, "os/exec.(*Cmd).Wait"},
	{"runtime.dieFromSignal", pushRBP, "runtime.main"},
}

// closureInGobuf is the offset of ctxt in runtime.gobuf, after sp, pc and g.
const closureInGobuf = 3 * pointerSize

// Digest returns what the shim must know of an executable. It has the lines of the files in userFiles.
func Digest(content []byte, userFiles map[string]bool) (digest []byte, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%v", r)
		}
		if err != nil {
			err = fmt.Errorf("the executable that Go has built is not understood: %w", err)
		}
	}()
	x, err := open(content)
	if err != nil {
		return nil, err
	}
	files, byName := x.listFiles(userFiles), map[string]function{}
	var lines []line
	for i := range x.functionCount {
		f := x.function(i)
		if _, taken := byName[f.name()]; !taken { // A wrapper for calls from assembly has the same name, and comes later.
			byName[f.name()] = f
		}
		lines = append(lines, f.lines(files)...)
	}
	breakpoints, err := findBreakpoints(byName)
	if err != nil {
		return nil, err
	}
	g, m := x.fieldOffsets("parentGoid", "goid", "m", "sched", "syscallbp"), x.fieldOffsets("curg", "g0")
	h := header{
		Magic: digestMagic, Text: x.function(0).start, TextEnd: x.goTextEnd(),
		Sysmon: x.symbol("runtime.sysmon"), SysmonEnd: byName["runtime.sysmon"].end,
		GID: g["goid"], GParent: g["parentGoid"], GM: g["m"], GClosure: g["sched"] + closureInGobuf, GSyscallFrame: g["syscallbp"],
		MGoroutine: m["curg"], Breakpoints: uint64(len(breakpoints)), Lines: uint64(len(lines)),
	}
	for _, part := range []any{h, breakpoints, lines, files.names} {
		if digest, err = binary.Append(digest, little, part); err != nil {
			return nil, err
		}
	}
	return digest, nil
}

// goTextEnd is the end of the last function. Code from C is outside the functions, also if Go's own linker places it.
func (x *executable) goTextEnd() uint64 { return x.function(x.functionCount - 1).end }

func findBreakpoints(functions map[string]function) (breakpoints []breakpoint, err error) {
	for number, e := range events {
		f, linked := functions[e.function]
		if _, needed := functions[e.witness]; !linked && !needed {
			continue
		}
		if linked {
			for _, address := range f.find(e.instruction) {
				breakpoints = append(breakpoints, breakpoint{address, uint64(e.instruction), uint64(number)})
			}
		}
		if !slices.ContainsFunc(breakpoints, func(b breakpoint) bool { return b.Event == uint64(number) }) {
			return nil, fmt.Errorf("it has no frame of %s", e.function)
		}
	}
	return breakpoints, nil
}

// fileList holds names, each ended by a zero byte.
type fileList struct {
	names []byte
	// positions maps the offset of a name in the executable to that in names.
	positions map[uint32]uint64
}

func (x *executable) listFiles(wanted map[string]bool) fileList {
	list, offset := fileList{positions: map[uint32]uint64{}}, 0
	for name := range bytes.SplitAfterSeq(x.files[:len(x.files)-len(x.values)], []byte{0}) {
		if wanted[string(bytes.TrimSuffix(name, []byte{0}))] {
			list.positions[uint32(offset)], list.names = uint64(len(list.names)), append(list.names, name...)
		}
		offset += len(name)
	}
	return list
}
