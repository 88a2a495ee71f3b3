// Package textfile reads text however an editor, a shell or an export saved it: compressed with
// gzip, in UTF-8, UTF-16, UTF-32 or Windows-1252, and with LF, CRLF or CR line ends.
package textfile

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	"golang.org/x/text/transform"
)

const (
	bufferSize = 64 << 10
	// MaxSize is the size limit, in bytes, of a file that is read whole.
	MaxSize = 1 << 20
)

// Reader yields UTF-8 text with LF line ends and no byte order marks.
type Reader struct {
	*bufio.Reader
	// Layers names the compression and the wide encoding that were found, if any.
	Layers []string
}

var unsupportedArchives = map[string]string{"PK\x03\x04": "zip", "\x28\xb5\x2f\xfd": "zstd", "\xfd7zX": "xz", "BZh9": "bzip2"}

// NewReader detects the compression and encoding of r. A Reader is returned as it is.
func NewReader(r io.Reader) (*Reader, error) {
	if decoded, ok := r.(*Reader); ok {
		return decoded, nil
	}
	r, layers, err := unwrap(r)
	if err != nil {
		return nil, err
	}
	return &Reader{bufio.NewReaderSize(transform.NewReader(r, normalizer{}), bufferSize), layers}, nil
}

// unwrap removes the compression and a wide encoding, and names them.
func unwrap(r io.Reader) (_ io.Reader, layers []string, _ error) {
	head, r, err := peek(r)
	if err == nil && strings.HasPrefix(head, "\x1f\x8b") {
		layers = append(layers, "gzip")
		if r, err = gzip.NewReader(r); err == nil {
			head, r, err = peek(gzipReader{r})
		}
		err = explainGzip(err)
	}
	if err != nil {
		return nil, nil, err
	}
	if format := unsupportedArchives[head]; format != "" {
		return nil, nil, fmt.Errorf("this is a %s file: want text or gzip, so unpack or export it first", format)
	}
	if name, wide := wideEncoding(head); wide != nil {
		layers, r = append(layers, name), wide.NewDecoder().Reader(r)
	}
	return r, layers, nil
}

// ErrTruncated reports a compressed file that ends too early.
var ErrTruncated = errors.New("the gzip file is truncated")

type gzipReader struct{ io.Reader }

func (r gzipReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	return n, explainGzip(err)
}

func explainGzip(err error) error {
	if err == io.ErrUnexpectedEOF {
		return ErrTruncated
	}
	return err
}

// Head returns the start of the unread text. A read error is left for the read that reaches it.
func (r *Reader) Head() string {
	head, _ := r.Peek(bufferSize) // transform.Reader repeats its error.
	return string(head)
}

func peek(r io.Reader) (string, io.Reader, error) {
	buffered := bufio.NewReaderSize(r, bufferSize)
	head, err := buffered.Peek(4)
	if err == io.EOF {
		err = nil
	}
	return string(head), buffered, err
}

// wideEncoding recognizes a byte order mark, or the zero bytes of ASCII text in UTF-16.
func wideEncoding(head string) (string, encoding.Encoding) {
	switch {
	case len(head) < 4:
	case head == "\xff\xfe\x00\x00" || head == "\x00\x00\xfe\xff":
		return "UTF-32", utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)
	case head[:2] == "\xff\xfe" || head[0] != 0 && head[1] == 0 && head[3] == 0:
		return "UTF-16", unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case head[:2] == "\xfe\xff" || head[0] == 0 && head[1] != 0 && head[2] == 0:
		return "UTF-16", unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	}
	return "", nil
}

// normalizer converts line ends, drops byte order marks, and reads bytes that are not UTF-8 as
// Windows-1252.
type normalizer struct{ transform.NopResetter }

func (normalizer) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	if len(dst) >= len(src) && bytes.IndexByte(src, '\r') < 0 && !bytes.Contains(src, []byte("\ufeff")) && utf8.Valid(src) {
		return copy(dst, src), len(src), nil
	}
	for read < len(src) {
		rest := src[read:]
		if !atEOF && (!utf8.FullRune(rest) || string(rest) == "\r") {
			return written, read, transform.ErrShortSrc
		}
		if len(dst)-written < utf8.UTFMax {
			return written, read, transform.ErrShortDst
		}
		r, size := utf8.DecodeRune(rest)
		read += size
		switch {
		case r == '\ufeff', r == '\r' && len(rest) > 1 && rest[1] == '\n':
			continue
		case r == '\r':
			r = '\n'
		case r == utf8.RuneError && size == 1:
			r = charmap.Windows1252.DecodeByte(rest[0])
		}
		written += utf8.EncodeRune(dst[written:], r)
	}
	return written, read, nil
}

// ReadAll decodes a text of at most MaxSize bytes.
func ReadAll(r io.Reader) (string, error) {
	decoded, err := NewReader(r)
	if err != nil {
		return "", err
	}
	return ReadLimited(decoded)
}

// ReadLimited reads at most MaxSize bytes, without any decoding.
func ReadLimited(r io.Reader) (string, error) {
	text, err := io.ReadAll(io.LimitReader(r, MaxSize+1))
	if len(text) > MaxSize {
		return "", fmt.Errorf("the file is larger than the limit of %d MiB", MaxSize>>20)
	}
	return string(text), err
}

// ReadFile is ReadAll for the file at path.
func ReadFile(path string) (string, error) { return readFile(path, ReadAll) }

// ReadVerbatim is ReadFile without any decoding, for a file that may be binary.
func ReadVerbatim(path string) (string, error) { return readFile(path, ReadLimited) }

// ReadFileWith is ReadFile for a format that can declare its encoding, or hold binary values. The function gets the bytes
// before those that are not UTF-8 are taken for Windows-1252, and before line ends are converted.
func ReadFileWith(path string, decode func(content string) (string, error)) (string, error) {
	return readFile(path, func(r io.Reader) (string, error) {
		r, _, err := unwrap(r)
		if err != nil {
			return "", err
		}
		content, err := ReadLimited(r)
		if err != nil {
			return "", err
		}
		decoded, err := decode(strings.TrimPrefix(content, "\ufeff"))
		if err != nil {
			return "", err
		}
		return ReadLimited(transform.NewReader(strings.NewReader(decoded), normalizer{}))
	})
}

func readFile(path string, read func(io.Reader) (string, error)) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := read(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Decode is ReadAll for text in memory. Plain text is returned without a copy.
func Decode(text string) (string, error) {
	if len(text) <= MaxSize && utf8.ValidString(text) && !strings.ContainsAny(text, "\r\x00") && !strings.Contains(text, "\ufeff") {
		return text, nil
	}
	return ReadAll(strings.NewReader(text))
}
