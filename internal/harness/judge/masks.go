package judge

import (
	"regexp"
	"strings"
)

// word is a part of a key or a value. It includes the punctuation inside timestamps, UUIDs and base64.
var word = regexp.MustCompile(`[\pL\pN_.+/=:-]+`)

// masks says which words of a write vary with the time or by chance, so that runs can be compared
// without them.
type masks map[form][]bool

// form is one part of the writes of one origin, with a given number of words.
type form struct {
	origin      string
	part, words int
}

// The parts of a write.
const (
	keyPart = iota
	fieldPart
	valuePart
)

func (w Write) parts() [3]string { return [3]string{w.Key, w.Field, w.Value} }

// learn compares the writes of two runs that differ only in their start time, seed and latency.
func (m masks) learn(one, other []Write) {
	unmatched := map[[2]string][]Write{}
	for _, w := range other {
		id := [2]string{w.Request.Client, w.origin()}
		unmatched[id] = append(unmatched[id], w)
	}
	for _, w := range one {
		id := [2]string{w.Request.Client, w.origin()}
		if len(unmatched[id]) == 0 {
			continue
		}
		twin := unmatched[id][0].parts()
		unmatched[id] = unmatched[id][1:]
		for part, text := range w.parts() {
			words, twinWords := word.FindAllString(text, -1), word.FindAllString(twin[part], -1)
			f := form{w.origin(), part, len(words)}
			if m[f] == nil {
				m[f] = make([]bool, len(words))
			}
			for i := range words {
				m[f][i] = m[f][i] || len(words) != len(twinWords) || words[i] != twinWords[i]
			}
		}
	}
}

// apply returns a part of a write with "*" for the words that vary. Of a value in a form that it
// has not seen, it hides every word, and of such a key none.
func (m masks) apply(w Write, part int) string {
	text := w.parts()[part]
	mask, known := m[form{w.origin(), part, len(word.FindAllStringIndex(text, -1))}]
	if !known && part != valuePart {
		return text
	}
	i := -1
	return word.ReplaceAllStringFunc(text, func(original string) string {
		if i++; !known || mask[i] {
			return "*"
		}
		return original
	})
}

// anonymous hides a client's own name in a text, which differs between copies that do the same.
func anonymous(text, client string) string {
	return name.ReplaceAllStringFunc(text, func(found string) string {
		if strings.EqualFold(found, client) {
			return "*"
		}
		return found
	})
}

var name = regexp.MustCompile(`[\pL\pN]+`)
