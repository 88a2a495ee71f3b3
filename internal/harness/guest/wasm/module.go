package wasm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
)

// turns is how often the functions of a process may be called and its loops turn, all together: some
// seconds if they do nothing.
const turns = 1 << 30

// adapt changes a module that the go command has written in two ways. One process after another can have
// an instance of it: its globals are exported, by their numbers. And a process that loops for ever comes
// to an end: there is a global more, in which each turn counts down. Every million turns it calls
// sched_yield: Go cannot preempt machine code, so without that call not even a signal would be handled.
func adapt(module []byte) ([]byte, error) {
	const header, imports, globals, exports, code = 8, 2, 6, 7, 10
	out := slices.Clone(module[:header])
	var left byte // the number of that global
	yield := -1
	for at := header; at < len(module); {
		length, n := binary.Uvarint(module[at+1:])
		id, body := module[at], module[at+1+n:][:length]
		at += 1 + n + len(body)
		count, n := binary.Uvarint(body)
		switch id {
		case imports:
			yield = slices.Index(importNames(body[n:], count), "sched_yield")
		case globals:
			left = byte(count)
			body = slices.Concat(binary.AppendUvarint(nil, count+1), body[n:],
				[]byte{0x7f, 1, 0x41, 0x80, 0x80, 0x80, 0x80, turns >> 28, 0x0b}) // a variable i32, i32.const turns, end
		case exports:
			body = append(binary.AppendUvarint(nil, count+uint64(left)+1), body[n:]...)
			for g := range left + 1 {
				name := strconv.Itoa(int(g))
				body = append(append(append(body, byte(len(name))), name...), 3, g) // a global
			}
		case code:
			if yield < 0 {
				return nil, errors.New("this Go does not import sched_yield: locksim has to learn how to interrupt its loops")
			}
			if body = counted(body, countdown(left, uint64(yield))); body == nil {
				return nil, errors.New("this Go writes loops in another way: locksim has to learn how they end")
			}
		}
		out = binary.AppendUvarint(append(out, id), uint64(len(body)))
		out = append(out, body...)
	}
	return out, nil
}

// importNames lists the imports of a Go module by their function numbers. It imports nothing but functions.
func importNames(entries []byte, count uint64) (names []string) {
	text := func() string {
		length, n := binary.Uvarint(entries)
		name := string(entries[n:][:length])
		entries = entries[n+len(name):]
		return name
	}
	for range count {
		text() // the module
		names = append(names, text())
		_, n := binary.Uvarint(entries[1:]) // the kind, then the type
		entries = entries[1+n:]
	}
	return names
}

// countdown is the code that counts a turn in the global left.
func countdown(left byte, yield uint64) []byte {
	return slices.Concat(
		[]byte{0x23, left, 0x41, 0xff, 0xff, 0x3f, 0x71, 0x45, 0x04, 0x40}, // global.get left, i32.const 1<<20 - 1, i32.and, i32.eqz, if
		[]byte{0x23, left, 0x45, 0x04, 0x40, 0x00, 0x0b},                   // global.get left, i32.eqz, if, unreachable, end
		binary.AppendUvarint([]byte{0x10}, yield), []byte{0x1a, 0x0b},      // call yield, drop, end
		[]byte{0x23, left, 0x41, 1, 0x6b, 0x24, left}, // global.get left, i32.const 1, i32.sub, global.set left
	)
}

// counted is the code section with a countdown in each loop; nil if there is none. All loops of a Go
// function go through one, with which it begins, perhaps within a block.
func counted(section, countdown []byte) []byte {
	loops := false
	count, n := binary.Uvarint(section)
	out := binary.AppendUvarint(make([]byte, 0, len(section)*9/8), count)
	for rest := section[n:]; len(rest) > 0; {
		length, n := binary.Uvarint(rest)
		f := rest[n:][:length]
		rest = rest[n+len(f):]
		at := variables(f)
		for _, start := range []string{"\x23\x00\x21\x01\x03\x40", "\x23\x00\x21\x01\x02\x40\x03\x40"} { // global.get 0, local.set 1, (block,) loop
			if bytes.HasPrefix(f[at:], []byte(start)) {
				f = slices.Concat(f[:at+len(start)], countdown, f[at+len(start):])
				loops = true
			}
		}
		out = append(binary.AppendUvarint(out, uint64(len(f))), f...)
	}
	if !loops {
		return nil
	}
	return out
}

// variables is how long the list of variables is with which a function begins: for each type how many.
func variables(f []byte) int {
	kinds, at := binary.Uvarint(f)
	for range kinds {
		_, n := binary.Uvarint(f[at:])
		at += n + 1
	}
	return at
}
