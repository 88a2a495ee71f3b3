package wire

import (
	"fmt"
	"math"
	"strconv"
)

// Type is the type of a column or a parameter.
type Type struct {
	Code     byte
	Unsigned bool
}

// The codes of the types that are not sent as text.
const (
	typeTiny, typeShort, typeLong, typeFloat, typeDouble, typeNull, typeTimestamp = 1, 2, 3, 4, 5, 6, 7
	typeLongLong, typeInt24, typeDate, typeTime, typeDateTime, typeYear           = 8, 9, 10, 11, 12, 13
)

var integerSizes = map[byte]uint64{typeTiny: 1, typeShort: 2, typeYear: 2, typeLong: 4, typeInt24: 4, typeLongLong: 8}

// IsNumber reports whether a value of the type needs no quotes in SQL.
func (t Type) IsNumber() bool {
	return integerSizes[t.Code] > 0 || t.Code == typeFloat || t.Code == typeDouble
}

// IsLong reports whether it is JSON, or one of the kinds of TEXT and BLOB.
func (t Type) IsLong() bool {
	const typeJSON, firstBlob, lastBlob = 245, 249, 252
	return t.Code == typeJSON || firstBlob <= t.Code && t.Code <= lastBlob
}

// Value reads a value of the binary protocol, as text.
func (r *Reader) Value(t Type) string {
	if size := integerSizes[t.Code]; size > 0 && t.Unsigned {
		return strconv.FormatUint(r.Int(size), 10)
	} else if unused := 64 - 8*size; size > 0 {
		return strconv.FormatInt(int64(r.Int(size)<<unused)>>unused, 10)
	}
	switch t.Code {
	case typeNull:
		return "NULL"
	case typeFloat:
		return fmt.Sprint(math.Float32frombits(uint32(r.Int(4))))
	case typeDouble:
		return fmt.Sprint(math.Float64frombits(r.Int(8)))
	case typeTimestamp, typeDate, typeDateTime:
		v := Reader(r.Take(r.Int(1)))
		return fmt.Sprintf("%04d-%02d-%02d %02d:%02d:%02d.%06d", v.Int(2), v.Int(1), v.Int(1), v.Int(1), v.Int(1), v.Int(1), v.Int(4))
	case typeTime:
		v := Reader(r.Take(r.Int(1)))
		return fmt.Sprintf("%.*s%02d:%02d:%02d.%06d", int(v.Int(1)), "-", 24*v.Int(4)+v.Int(1), v.Int(1), v.Int(1), v.Int(4))
	}
	return r.Text()
}

func isSet(bitmap []byte, i int) bool { return i/8 < len(bitmap) && bitmap[i/8]&(1<<(i%8)) != 0 }

// Statement is what a connection has to remember of a prepared statement.
type Statement struct {
	SQL        string
	Parameters int
	// Types holds those of the parameters, which a client sends only when they change.
	Types []Type
	// Streamed holds the parameters that were sent ahead of the next execution.
	Streamed map[int]string
}

// Arguments reads the parameters of an Execute command, from behind the statement's ID.
func (s *Statement) Arguments(r Reader) []string {
	r.Take(5)
	nulls := r.Take(uint64(s.Parameters+7) / 8)
	if r.Int(1) == 1 || s.Types == nil {
		s.Types = make([]Type, s.Parameters)
		for i := range s.Types {
			s.Types[i] = Type{byte(r.Int(1)), r.Int(1)&0x80 != 0}
		}
	}
	values := make([]string, s.Parameters)
	for i, t := range s.Types {
		if streamed, ok := s.Streamed[i]; ok {
			values[i] = streamed
		} else if values[i] = "NULL"; !isSet(nulls, i) {
			values[i] = r.Value(t)
		}
	}
	clear(s.Streamed)
	return values
}
