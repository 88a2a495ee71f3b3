package dialect

import (
	"slices"
	"strings"
	"unicode"

	"locksim/internal/harness/protocol/sqldb/sqltext"
)

// Ranked returns [sqltext.Tokens.RankedOperands] for a statement with some literals as its parameters. Most calls never need it,
// so it reads the statement on its first use.
func Ranked(sql string, parameters []string) func(column string) []sqltext.Operand {
	var words sqltext.Tokens
	var texts []string
	return func(column string) []sqltext.Operand {
		if words == nil {
			words, texts = withoutNumericComparisons(Fill(sql, parameters))
		}
		operands := words.RankedOperands(column, func(position int) string { return strings.Trim(texts[position], `'"`) })
		for i, operand := range operands {
			if len(operand.Path) > 0 { // It has the form $.a.b.
				operands[i].Path = strings.Split(strings.ReplaceAll(operand.Path[0], `"`, ""), ".")[1:]
			}
		}
		return operands
	}
}

// withoutNumericComparisons returns the word and the text of each token. It turns a comparison with a number into an equality,
// since MySQL then converts the other operand.
func withoutNumericComparisons(sql string) (words sqltext.Tokens, texts []string) {
	for _, t := range lex(sql) {
		words, texts = append(words, t.word), append(texts, sql[t.from:t.to])
	}
	for i, text := range texts {
		if words[i] != value || !unicode.IsDigit(rune(text[0])) {
			continue
		}
		for _, step := range []int{-1, 1} {
			for j := i + step; 0 <= j && j < len(words) && slices.Contains([]string{"<", ">", "="}, texts[j]); j += step {
				words[j] = "="
			}
		}
	}
	return words, texts
}
