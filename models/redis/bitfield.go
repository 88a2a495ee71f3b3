package redis

import (
	"math/big"
	"slices"
	"strings"

	"github.com/alicebob/miniredis/v2"

	"locksim/internal/base/resp"
)

// maxBitOffset follows from the 512 MiB that a string may have.
const maxBitOffset = 1<<32 - 1

// bitOperation is one GET, SET or INCRBY of a BITFIELD command, which miniredis lacks.
type bitOperation struct {
	verb, overflow       string
	signed               bool
	width, offset, value int64
}

func (o bitOperation) writes() bool { return o.verb != "GET" }

func parseBitOperations(words []string) (operations []bitOperation, failure Reply) {
	overflow := "WRAP"
	for len(words) > 0 {
		verb := strings.ToUpper(words[0])
		length := map[string]int{"OVERFLOW": 2, "GET": 3, "SET": 4, "INCRBY": 4}[verb]
		if length == 0 || len(words) < length {
			return nil, syntaxError
		}
		if verb == "OVERFLOW" {
			overflow = strings.ToUpper(words[1])
			if !slices.Contains([]string{"WRAP", "SAT", "FAIL"}, overflow) {
				return nil, "-ERR Invalid OVERFLOW type specified\r\n"
			}
		} else {
			o := bitOperation{verb: verb, overflow: overflow}
			if failure := o.parse(words[1:length]); failure != "" {
				return nil, failure
			}
			operations = append(operations, o)
		}
		words = words[length:]
	}
	return operations, ""
}

// parse reads a type such as u16, an offset, and for a write a value.
func (o *bitOperation) parse(words []string) Reply {
	var ok bool
	if o.signed = strings.HasPrefix(words[0], "i"); o.signed || strings.HasPrefix(words[0], "u") {
		o.width, ok = parseInteger(words[0][1:])
	}
	if !ok || o.width < 1 || o.width > 64 || o.width == 64 && !o.signed {
		return "-ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.\r\n"
	}
	unit := int64(1)
	offset, countsFields := strings.CutPrefix(words[1], "#")
	if countsFields {
		unit = o.width
	}
	o.offset, ok = parseInteger(offset)
	if !ok || o.offset < 0 || o.offset > maxBitOffset/unit {
		return "-ERR bit offset is not an integer or out of range\r\n"
	}
	o.offset *= unit
	if o.writes() {
		o.value, ok = parseInteger(words[2])
	}
	if !ok {
		return notInteger
	}
	return ""
}

// wrap takes the low bits of a number as a value of the field's type.
func (o bitOperation) wrap(bits uint64) int64 {
	unused := 64 - o.width
	if o.signed {
		return int64(bits<<unused) >> unused
	}
	return int64(bits << unused >> unused)
}

func (o bitOperation) load(data []byte) int64 {
	var bits uint64
	for i := o.offset; i < o.offset+o.width; i++ {
		bits <<= 1
		if i/8 < int64(len(data)) {
			bits |= uint64(data[i/8] >> (7 - i%8) & 1)
		}
	}
	return o.wrap(bits)
}

func (o bitOperation) store(data []byte, value int64) {
	for i := o.offset + o.width - 1; i >= o.offset; i, value = i-1, value>>1 {
		data[i/8] = data[i/8]&^(1<<(7-i%8)) | byte(value&1)<<(7-i%8)
	}
}

// next returns what a write makes of the old value, unless it overflows under OVERFLOW FAIL.
func (o bitOperation) next(old int64) (value int64, ok bool) {
	exact := big.NewInt(o.value)
	if o.verb == "INCRBY" {
		exact.Add(exact, big.NewInt(old))
	} else {
		old = 0
		if !o.signed { // Redis takes a negative value for a huge one.
			exact.SetUint64(uint64(o.value))
		}
	}
	wrapped, lowest := o.wrap(uint64(old+o.value)), int64(0)
	if o.signed {
		lowest = -1 << (o.width - 1)
	}
	switch {
	case exact.Cmp(big.NewInt(wrapped)) == 0, o.overflow == "WRAP":
		return wrapped, true
	case o.overflow == "FAIL":
		return 0, false
	case exact.Sign() < 0:
		return lowest, true
	}
	return o.wrap(uint64(lowest - 1)), true
}

// apply returns the reply of the operation. The data has room for it if it writes.
func (o bitOperation) apply(data []byte) Reply {
	result := o.load(data)
	if o.writes() {
		value, ok := o.next(result)
		if !ok {
			return null
		}
		o.store(data, value)
		if o.verb == "INCRBY" {
			result = value
		}
	}
	return integer(result)
}

// bitfield serves BITFIELD and BITFIELD_RO.
func (n *Node) bitfield(x *execution) Reply {
	operations, failure := parseBitOperations(x.args[2:])
	writes := slices.ContainsFunc(operations, bitOperation.writes)
	value, err := n.engine.get(x.args[1])
	switch {
	case failure != "":
		return failure
	case writes && !x.writes:
		return "-ERR BITFIELD_RO only supports the GET subcommand\r\n"
	case err != nil && err != miniredis.ErrKeyNotFound:
		return Reply("-" + err.Error() + "\r\n")
	}
	data := []byte(value)
	var replies []string
	for _, o := range operations {
		if missing := int((o.offset+o.width+7)/8) - len(data); o.writes() && missing > 0 {
			data = append(data, make([]byte, missing)...)
		}
		replies = append(replies, string(o.apply(data)))
	}
	if writes {
		n.engine.del(x.args[1])
		n.engine.create(bufferedKey{x.args[1], string(data), n.keys[x.key()].when})
	}
	return Reply(resp.Array(replies...))
}
