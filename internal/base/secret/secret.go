// Package secret finds the credentials in recorded requests, and hides them in what a test reports.
package secret

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	// shortest is the length below which a value cannot be told from a count or a flag, even beside its name.
	shortest = 3
	// cutLength is how much of a secret is recognized next to an ellipsis. Timelines keep six characters of a long value.
	cutLength = 4
	// mixedLength is the length from which letters with digits or symbols are no word of a report.
	mixedLength = 6
	// uniqueLength is the length from which any text is taken not to appear by chance.
	uniqueLength = 12
)

// Set holds secrets. The zero value is empty. Once it is filled, several goroutines may use it.
type Set struct {
	// Respell returns one more form in which a report can show a value. It may be nil.
	Respell func(value string) string
	values  []string
	// masks holds what replaces each value. They are numbered, so that two keys or outcomes that differ still do.
	masks map[string]string
	// spellings holds those of the distinctive values, by their first cutLength bytes.
	spellings map[string][]spelling
}

type spelling struct{ text, mask string }

// Values returns what has been added, in order.
func (s *Set) Values() []string { return s.values }

var (
	mixed = regexp.MustCompile(`\pL.*[^\pL ._/-]|[^\pL ._/-].*\pL`)
	// piece matches a part that a program may use alone, such as the ID in a signed cookie.
	piece   = regexp.MustCompile(`[\w-]{16,}`)
	address = regexp.MustCompile(`^(https?://[\w.:-]+|/)[a-z/_-]*(v\d/?)?$`)
)

func isDistinctive(value string) bool {
	return len(value) >= uniqueLength || len(value) >= mixedLength && mixed.MatchString(value)
}

// Add adds values. One that could be an ordinary word or number is hidden only where it follows a name such as password.
func (s *Set) Add(values ...string) {
	if s.masks == nil {
		s.masks, s.spellings = map[string]string{}, map[string][]spelling{}
	}
	for _, value := range values {
		plain := unescaped(value)
		if len(value) < shortest || s.masks[value] != "" || strings.Contains(value, "{{") || address.MatchString(plain) {
			continue
		}
		s.values = append(s.values, value)
		s.masks[value] = fmt.Sprintf("[hidden-%d]", len(s.values))
		if !isDistinctive(plain) {
			continue
		}
		texts := spellingsOf(value, plain)
		if s.Respell != nil && len(s.Respell(plain)) >= uniqueLength {
			texts = append(texts, s.Respell(plain))
		}
		for _, text := range texts {
			s.spellings[text[:cutLength]] = append(s.spellings[text[:cutLength]], spelling{text, s.masks[value]})
		}
	}
}

func unescaped(value string) string {
	if plain, err := url.PathUnescape(value); err == nil {
		return plain
	}
	return value
}

func spellingsOf(value, plain string) []string {
	inJSON, _ := json.Marshal(plain) // A string always has an encoding.
	quoted, inQuery, inHTML := strconv.Quote(plain), url.QueryEscape(plain), html.EscapeString(plain)
	namedQuotes := strings.ReplaceAll(inHTML, "&#34;", "&quot;")
	all := []string{value, plain, unescaped(strings.ReplaceAll(value, "+", " ")), hex.EncodeToString([]byte(plain)),
		inQuery, url.PathEscape(plain), asJavaScript.Replace(inQuery), strings.ReplaceAll(inQuery, "+", "%20"),
		inHTML, namedQuotes, strings.ReplaceAll(namedQuotes, "&#39;", "&#x27;"),
		string(inJSON[1 : len(inJSON)-1]), quoted[1 : len(quoted)-1], strings.ReplaceAll(plain, "/", `\/`),
		strings.ReplaceAll(plain, "'", "''"), strings.ReplaceAll(plain, "'", `\'`), strings.ReplaceAll(plain, "'", `'"'"'`)}
	all = append(all, piece.FindAllString(plain, -1)...)
	slices.Sort(all)
	return slices.Compact(all)
}

// asJavaScript turns Go's encoding of a query into that of encodeURIComponent.
var asJavaScript = strings.NewReplacer("+", "%20", "%21", "!", "%27", "'", "%28", "(", "%29", ")", "%2A", "*")

// tail matches the rest of a word whose beginning was cut off.
var tail = regexp.MustCompile(`(?:…|\.\.\.)"?([\w+/-]{8,})`)

// Text returns a text without the secrets.
func (s *Set) Text(text string) string {
	if len(s.values) == 0 {
		return text
	}
	var hidden strings.Builder
	for at := 0; at < len(text); {
		length, mask := s.match(text, at)
		if length == 0 {
			length, mask = 1, text[at:at+1]
		}
		hidden.WriteString(mask)
		at += length
	}
	text = tail.ReplaceAllStringFunc(hidden.String(), func(match string) string {
		rest := tail.FindStringSubmatch(match)[1]
		if i := slices.IndexFunc(s.values, func(value string) bool { return strings.Contains(value, rest) }); i >= 0 {
			return strings.TrimSuffix(match, rest) + s.masks[s.values[i]]
		}
		return match
	})
	for _, at := range slices.Backward(namedValues(text)) {
		if mask := s.masks[text[at[0]:at[1]]]; mask != "" {
			text = text[:at[0]] + mask + text[at[1]:]
		}
	}
	return text
}

// match returns the length of the longest secret, or beginning of one, at a position.
func (s *Set) match(text string, at int) (length int, mask string) {
	rest := text[at:]
	startsWord := at == 0 || !isAlphanumeric(text[at-1]) || at >= len("%20") && text[at-len("%20")] == '%'
	for _, known := range s.spellings[rest[:min(cutLength, len(rest))]] {
		n := 0
		for n < min(len(rest), len(known.text)) && rest[n] == known.text[n] {
			n++
		}
		after := strings.TrimLeft(rest[n:], "\"'`")
		isCut := strings.HasPrefix(after, "…") || strings.HasPrefix(after, "...")
		isWhole, endsWord := n == len(known.text), n == len(rest) || !isAlphanumeric(rest[n])
		isSecret := n >= uniqueLength && (isWhole || isCut || startsWord && endsWord) || startsWord && (isCut || isWhole && endsWord)
		if isSecret && (n > length || n == length && s.masks[rest[:n]] == known.mask) {
			length, mask = n, known.mask
		}
	}
	return length, mask
}

func isAlphanumeric(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
}
