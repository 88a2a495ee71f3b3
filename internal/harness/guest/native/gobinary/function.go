package gobinary

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// function is a runtime._func.
type function struct {
	*executable
	start, end uint64
	record     []byte
}

// The indexes of its 32-bit fields. The offsets of further tables follow them, and then those of its data.
const (
	nameField       = 1
	frameSizeField  = 4
	fileField       = 5
	lineField       = 6
	tableCountField = 7
	unitField       = 8
	firstTableField = 11
)

const (
	wordSize = 4
	// These are abi.PCDATA_InlTreeIndex and abi.FUNCDATA_InlTree.
	inlineIndexTable = 2
	inlineTreeData   = 3
	// The layout of runtime.inlinedCall.
	inlinedCallSize = 16
	parentAddressAt = 8
)

// function reads a pair of offsets, of the code and of the record. The next pair begins with the end of the code.
func (x *executable) function(i int) function {
	word := func(k int) uint64 { return uint64(little.Uint32(x.functions[wordSize*(2*i+k):])) }
	text := x.symbol("runtime.text")
	return function{x, text + word(0), text + word(2), x.functions[word(1):]}
}

func (f function) field(i uint32) uint32 { return little.Uint32(f.record[wordSize*i:]) }

func (f function) name() string { return cString(f.names[f.field(nameField):]) }

// A span gives a value to the addresses from the end of the one before.
type span struct {
	end   uint64
	value int32
}

// none is the value of an address that a table says nothing about.
const none = -1

// spans decodes the table that a field points to.
func (f function) spans(field uint32) (list []span) {
	if f.field(field) == 0 {
		return nil
	}
	data, last := f.values[f.field(field):], span{f.start, none}
	for data[0] != 0 || list == nil {
		change, n := binary.Varint(data)
		length, m := binary.Uvarint(data[n:])
		data, last = data[n+m:], span{last.end + length, last.value + int32(change)}
		list = append(list, last)
	}
	return list
}

func valueAt(list []span, address uint64) int32 {
	i, _ := slices.BinarySearchFunc(list, address+1, func(s span, end uint64) int { return cmp.Compare(s.end, end) })
	if i == len(list) {
		return none
	}
	return list[i].value
}

// lines returns the function's lines in some files, in the order that _shim/go.c expects.
func (f function) lines(listed fileList) (lines []line) {
	fileOf := func(number int32) (position uint64, found bool) {
		if number == none {
			return 0, false
		}
		position, found = listed.positions[little.Uint32(f.units[wordSize*(f.field(unitField)+uint32(number)):])]
		return position, found
	}
	files := f.spans(fileField)
	if !slices.ContainsFunc(files, func(s span) bool { _, found := fileOf(s.value); return found }) {
		return nil
	}
	numbers, inlined := f.spans(lineField), []span(nil)
	if f.field(tableCountField) > inlineIndexTable {
		inlined = f.spans(firstTableField + inlineIndexTable)
	}
	start := f.start
	for _, end := range ends(slices.Concat(files, numbers, inlined)) {
		for at, more := start, true; more; at, more = f.inliningCall(inlined, at) {
			if file, found := fileOf(valueAt(files, at)); found {
				lines = append(lines, line{start, end, file, uint64(valueAt(numbers, at))})
			}
		}
		start = end
	}
	return lines
}

func ends(spans []span) (list []uint64) {
	for _, s := range spans {
		list = append(list, s.end)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// inliningCall returns an address that has the position of the call which an address is inlined at, if there is one.
func (f function) inliningCall(inlined []span, address uint64) (uint64, bool) {
	call := valueAt(inlined, address)
	if call == none {
		return 0, false
	}
	tree := f.at(f.symbol("go:func.*") + uint64(f.field(firstTableField+f.field(tableCountField)+inlineTreeData)))
	return f.start + uint64(little.Uint32(tree[inlinedCallSize*call+parentAddressAt:])), true
}

// The first and the last instruction of a frame.
const (
	pushRBP = 0x55
	popRBP  = 0x5d
)

// find returns where the function has one of those. The sizes of its frame tell them from the same byte in other code.
func (f function) find(instruction byte) (addresses []uint64) {
	before, after := int32(0), int32(pointerSize)
	if instruction == popRBP {
		before, after = after, before
	}
	sizes := f.spans(frameSizeField)
	for i := 1; i < len(sizes); i++ {
		if last := sizes[i-1].end - 1; sizes[i-1].value == before && sizes[i].value == after && f.at(last)[0] == instruction {
			addresses = append(addresses, last)
		}
	}
	return addresses
}
