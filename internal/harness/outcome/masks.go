package outcome

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/walltime"
)

// volatile replaces what is not compared.
const volatile = "*"

// masks holds what has differed between serial runs and their repeats.
type masks struct {
	keys, members namePatterns
	// fields holds the volatile fields by their path, which begins with the class of their record.
	fields map[string]wordMasks
	// initial holds, for a field that is volatile only after another operation, the values that a first one gives it.
	initial map[string][]string
	// repeated is the set of the classes that some repeat has written. Nothing is known of the others.
	repeated map[string]bool
	// filled is the set of the paths at which some repeat has had a value.
	filled map[string]bool
	// unsteady is the set of the places in which a repeat has changed other records.
	unsteady map[string]bool
	// sequences says of each counter that was made to skip whether all its numbers go into other records.
	sequences map[string]bool
	// generated says of each volatile field whether it varies only with the generated IDs.
	generated map[classField]bool
}

// wordMasks says, by the number of words in a text, which of them vary. All do in a text of any other length.
type wordMasks map[int][]bool

func newMasks() masks {
	return masks{fields: map[string]wordMasks{}, repeated: map[string]bool{}, filled: map[string]bool{}, unsteady: map[string]bool{},
		keys: namePatterns{stable: map[string]bool{}}, members: namePatterns{stable: map[string]bool{}},
		sequences: map[string]bool{}, generated: map[classField]bool{}, initial: map[string][]string{}}
}

// twins is a change, and the one that the same code has made in its place in a repeat.
type twins [2]*change

func (s *Spec) learnMasks(samples Samples) {
	m := &s.masks
	var all, stretched []twins
	pairOf := map[twins]Pair{}
	var traces [][2]*Trace
	totals := sync.OnceValue(func() map[string]bool { return s.countedDown(samples.Solo) })
	for _, pair := range samples.Varied {
		first, again := s.Trace(pair.First), s.Trace(pair.Again)
		traces = append(traces, [2]*Trace{first, again})
		if pair.Stretched { // It has the same random numbers, which would look steady.
			stretched = append(stretched, pairChanges(first, again)...)
			continue
		}
		for _, t := range m.learnSequences(pairChanges(first, again), pair.Counters, totals) {
			all, pairOf[t] = append(all, t), pair
		}
	}
	m.learnNames(all, pairOf)
	created := preparedRecords(samples.Varied)
	for _, t := range all {
		class := m.classOf(t[0].Change)
		m.repeated[class] = true
		m.learnValue(class, decode(t[0].New), decode(t[1].New), pairOf[t].LacksData)
		m.learnGenerated(t, pairOf[t].SkipsIDs)
		if t[0].Kind == evidence.Row {
			created[t[0].Key] = created[t[0].Key] || t[0].Old == nil
			if t[0].Key != t[1].Key && !created[t[0].Key] {
				m.unsteady[class] = true
			}
		}
	}
	m.learnInherited(stretched)
	for _, pair := range traces {
		for i, o := range pair[0].Operations[:min(len(pair[0].Operations), len(pair[1].Operations))] {
			if again := pair[1].Operations[i]; o.Exchange != nil && again.Exchange != nil && answerClass(o) == answerClass(again) {
				m.learnValue(answerClass(o), bodyOf(o), bodyOf(again), false)
			}
		}
	}
}

// learnNames finds the volatile keys and members. A repeat that only skips IDs draws the same random numbers, so it cannot
// vouch for a name from code whose names vary in another.
func (m *masks) learnNames(all []twins, pairOf map[twins]Pair) {
	all = keep(all, func(t twins) bool { return t[0].Kind != evidence.Row })
	skipsIDs := func(t twins) bool { return pairOf[t].SkipsIDs || len(pairOf[t].Counters) > 0 }
	learn := func(names *namePatterns, nameOf func(*change) string) {
		varies := map[string]bool{}
		for _, t := range keep(all, func(t twins) bool { return !skipsIDs(t) && nameOf(t[0]) != nameOf(t[1]) }) {
			varies[codeOf(t[0].request)] = true
		}
		for _, t := range all {
			if nameOf(t[0]) != nameOf(t[1]) || !skipsIDs(t) || !varies[codeOf(t[0].request)] {
				names.learn(nameOf(t[0]), nameOf(t[1]))
			}
		}
	}
	learn(&m.keys, func(c *change) string { return c.Key })
	learn(&m.members, func(c *change) string { return c.Member })
}

// pairChanges pairs the n-th change that some code of a client makes in one run with the n-th in another.
func pairChanges(first, again *Trace) (all []twins) {
	type code struct {
		client, signature, table string
		deletes                  bool
	}
	inFirst, inBoth := map[string]bool{}, map[string]bool{}
	for _, q := range first.log.Requests {
		inFirst[q.Signature()] = true
	}
	for _, q := range again.log.Requests {
		inBoth[q.Signature()] = inFirst[q.Signature()]
	}
	codeOf := func(c *change) code {
		id := code{client: c.request.Client, signature: c.request.Signature(), deletes: c.New == nil}
		if c.Kind == evidence.Row {
			id.table = c.place
		} else if !inBoth[id.signature] { // It may have a random key that [evidence.Family] does not know for one.
			command, _, _ := strings.Cut(c.request.Shape, " ")
			id.signature = fmt.Sprint(command, len(c.request.Keys), c.request.Caller.Stack)
		}
		return id
	}
	// The members of one request come in the order of their names, which may be random.
	inPlace := func(c *change) func(*change) bool {
		return func(other *change) bool { return other.Key == c.Key && other.Member == c.Member }
	}
	waiting := map[code][]*change{}
	for _, c := range again.changes {
		waiting[codeOf(c)] = append(waiting[codeOf(c)], c)
	}
	for _, c := range first.changes {
		candidates := waiting[codeOf(c)]
		if len(candidates) == 0 {
			continue
		}
		together := 1
		for together < len(candidates) && candidates[together].request == candidates[0].request {
			together++
		}
		i := max(0, slices.IndexFunc(candidates[:together], inPlace(c)))
		all = append(all, twins{c, candidates[i]})
		copy(candidates[1:i+1], candidates[:i])
		waiting[codeOf(c)] = candidates[1:]
	}
	return all
}

// namePatterns replaces the volatile part of names.
type namePatterns struct {
	// stable says of each name that was seen whether its repeats have had it too.
	stable map[string]bool
	// patterns holds the beginning and the end of each kind of volatile name, the longest first.
	patterns [][2]string
}

var namePart = regexp.MustCompile(`(?s)[\pL\pN_.+=-]+|.`)

func (n *namePatterns) learn(name, again string) {
	if _, known := n.stable[name]; name == again {
		n.stable[name] = n.stable[name] || !known
		return
	}
	n.stable[name], n.stable[again] = false, false
	x, y := namePart.FindAllString(name, -1), namePart.FindAllString(again, -1)
	front, back, most := 0, 0, min(len(x), len(y))
	for front < most && x[front] == y[front] {
		front++
	}
	for front+back < most && x[len(x)-1-back] == y[len(y)-1-back] {
		back++
	}
	if p := [2]string{strings.Join(x[:front], ""), strings.Join(x[len(x)-back:], "")}; !slices.Contains(n.patterns, p) {
		n.patterns = append(n.patterns, p)
		slices.SortStableFunc(n.patterns, func(p, q [2]string) int { return len(q[0]+q[1]) - len(p[0]+p[1]) })
	}
}

func (n *namePatterns) apply(name string) string {
	for _, p := range n.patterns {
		if name != "" && !n.stable[name] && strings.HasPrefix(name, p[0]) && strings.HasSuffix(name, p[1]) {
			return p[0] + volatile + p[1]
		}
	}
	return name
}

// nameOf returns what a record is called in every run. The key of a new row is among its values.
func (m *masks) nameOf(c evidence.Change) string {
	switch {
	case c.Kind != evidence.Row:
		return strings.TrimSuffix(m.keys.apply(c.Key)+" "+m.members.apply(c.Member), " ")
	case c.Old == nil:
		return m.classOf(c)
	}
	return c.Key
}

// classOf is the same for the records whose fields are volatile alike. Callers may have keys of their own.
func (m *masks) classOf(c evidence.Change) string {
	if c.Kind == evidence.Row {
		table, _, _ := strings.Cut(c.Key, "/")
		return table
	}
	return evidence.Family(m.nameOf(c))
}

// word is a part of a text. It includes the punctuation inside timestamps, UUIDs and base64.
var word = regexp.MustCompile(`[\pL\pN_.+/=:-]+`)

// wordsOf returns where the words of a value begin and end. In binary data each byte is one, and a number has none.
func wordsOf(value any) (text string, words [][]int) {
	switch v := value.(type) {
	case string:
		text = v
	case opaque:
		text = string(v)
	}
	if utf8.ValidString(text) {
		return text, word.FindAllStringIndex(text, -1)
	}
	for i := range len(text) {
		words = append(words, []int{i, i + 1})
	}
	return text, words
}

// walkTwins visits the fields that two values have in common, each before those inside it.
func walkTwins(path string, a, b any, visit func(path string, a, b any, isLeaf bool)) {
	switch x := a.(type) {
	case map[string]any:
		if y, ok := b.(map[string]any); ok && slices.Equal(slices.Sorted(maps.Keys(x)), slices.Sorted(maps.Keys(y))) {
			visit(path, a, b, false)
			for name := range x {
				walkTwins(path+"."+name, x[name], y[name], visit)
			}
			return
		}
	case []any:
		if y, ok := b.([]any); ok && len(x) == len(y) {
			visit(path, a, b, false)
			for i := range x {
				walkTwins(path+"[]", x[i], y[i], visit)
			}
			return
		}
	}
	visit(path, a, b, true)
}

func (m *masks) learnValue(class string, first, again any, sparesAmounts bool) {
	isAmount := func(value any) bool {
		number, isNumber := value.(json.Number)
		return isNumber && !walltime.Is(number.String())
	}
	walkTwins(class, first, again, func(path string, a, b any, isLeaf bool) {
		m.filled[path] = m.filled[path] || a != nil
		if !isLeaf || format(a) == format(b) || sparesAmounts && isAmount(a) && isAmount(b) {
			return
		}
		if m.fields[path] == nil {
			m.fields[path] = wordMasks{}
		}
		m.fields[path].learn(a, b)
	})
}

// fieldBytes is the size of a binary number. Its bytes may agree by chance, so those around one that differs are masked too.
const fieldBytes = 8

func (w wordMasks) learn(a, b any) {
	x, words := wordsOf(a)
	y, others := wordsOf(b)
	if w[len(words)] == nil {
		w[len(words)] = make([]bool, len(words))
	}
	mask := w[len(words)]
	for i, at := range words {
		if len(others) == len(words) && x[at[0]:at[1]] == y[others[i][0]:others[i][1]] {
			continue
		}
		from, to := i, i+1
		if !utf8.ValidString(x) {
			from, to = max(0, i-fieldBytes/4), min(len(mask), i+1+fieldBytes/4)
		}
		for k := from; k < to; k++ {
			mask[k] = true
		}
	}
}

// apply keeps of a volatile value only the words that do not vary, and that it is not null.
func (m *masks) apply(path string, value any) any {
	if w := m.fields[path]; w != nil && value != nil && !m.isInitial(path, value) {
		return w.apply(value)
	}
	switch v := value.(type) {
	case map[string]any:
		masked := map[string]any{}
		for name := range v {
			masked[name] = m.apply(path+"."+name, v[name])
		}
		return masked
	case []any:
		masked := make([]any, len(v))
		for i := range v {
			masked[i] = m.apply(path+"[]", v[i])
		}
		return masked
	}
	return value
}

func (w wordMasks) apply(value any) opaque {
	text, words := wordsOf(value)
	mask := w[len(words)]
	if !slices.Contains(mask, false) || !slices.Contains(mask, true) {
		return volatile
	}
	var masked strings.Builder
	end := 0
	for i, at := range words {
		if mask[i] {
			masked.WriteString(text[end:at[0]] + volatile)
			end = at[1]
		}
	}
	return opaque(masked.String() + text[end:])
}

// valueOf returns the old or the new value of a record without what is volatile, or may be so for all that is known.
func (m *masks) valueOf(c evidence.Change, text *string) any {
	class := m.classOf(c)
	if !m.repeated[class] && text != nil && !c.Increments {
		return opaque(volatile)
	}
	return m.apply(class, decode(text))
}

// hidesAll reports whether nothing of a change's new value is compared.
func (m *masks) hidesAll(c evidence.Change) bool { return m.valueOf(c, c.New) == any(opaque(volatile)) }
