// Package spelling finds the word that a user meant. It uses no library, because a new import in
// the public packages would break the build of every module whose go.sum lacks it.
package spelling

import "slices"

// Distance returns the Levenshtein distance between two words, in bytes.
func Distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0]++
		for j := range len(b) {
			if a[i] != b[j] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}

// Nearest returns the first of the words that is most like typed. There must be at least one.
func Nearest(typed string, words []string) string {
	return slices.MinFunc(words, func(a, b string) int { return Distance(typed, a) - Distance(typed, b) })
}
