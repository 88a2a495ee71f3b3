// Package jsonstream writes an indented JSON document with long lists, one element at a time.
// encoding/json would hold several copies of the whole text in memory.
package jsonstream

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
)

const indent = "  "

// List supplies the elements of one list in a document.
type List struct {
	key     string
	length  int
	element func(i int) any
}

// ListOf returns the list under key whose elements are the converted items.
func ListOf[T any](key string, items []T, convert func(int, T) any) List {
	return List{key, len(items), func(i int) any { return convert(i, items[i]) }}
}

// Write encodes skeleton and a newline, filling each of the lists into the next empty list with its
// key. The lists must be in the order of the document.
func Write(w io.Writer, skeleton any, lists ...List) error {
	rest, err := json.MarshalIndent(skeleton, "", indent)
	if err != nil {
		return err
	}
	for _, list := range lists {
		// This cannot match inside a string, where a backslash would precede each quote.
		opening := fmt.Sprintf(" %q: [", list.key)
		at := bytes.Index(rest, []byte(opening+"]"))
		if at < 0 {
			return fmt.Errorf("the JSON document has no empty list %q", list.key)
		}
		margin := string(rest[bytes.LastIndexByte(rest[:at], '\n')+1 : at+1])
		if _, err := w.Write(rest[:at+len(opening)]); err != nil {
			return err
		}
		if err := list.writeElements(w, margin); err != nil {
			return err
		}
		rest = rest[at+len(opening):]
	}
	_, err = w.Write(append(rest, '\n'))
	return err
}

// writeElements writes what stands between the brackets. margin is the indentation of the key.
func (l List) writeElements(w io.Writer, margin string) error {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetIndent(margin+indent, indent)
	for i := range l.length {
		text.WriteString("\n" + margin + indent)
		if err := encoder.Encode(l.element(i)); err != nil {
			return err
		}
		if i+1 < l.length {
			text.Bytes()[text.Len()-1] = ',' // It replaces the encoder's newline.
		} else {
			text.WriteString(margin)
		}
		if _, err := text.WriteTo(w); err != nil {
			return err
		}
	}
	return nil
}
