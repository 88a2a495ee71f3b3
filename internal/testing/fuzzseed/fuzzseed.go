// Package fuzzseed gives fuzz tests a reproducible corpus, since go test -fuzz cannot be seeded.
package fuzzseed

import (
	"cmp"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Add adds the samples to the corpus of f, followed by LOCKSIM_MUTATIONS mutants of them (100 by
// default). The mutants are the same on every run.
func Add(f *testing.F, samples ...string) {
	count, err := strconv.Atoi(cmp.Or(os.Getenv("LOCKSIM_MUTATIONS"), "100"))
	if err != nil {
		f.Fatalf("LOCKSIM_MUTATIONS: %v", err)
	}
	for _, sample := range samples {
		f.Add(sample)
	}
	r := rand.New(rand.NewPCG(1, 1))
	for range count {
		text := samples[r.IntN(len(samples))]
		for range 1 + r.IntN(3) {
			text = mutate(r, text, samples[r.IntN(len(samples))])
		}
		f.Add(text)
	}
}

func mutate(r *rand.Rand, text, donor string) string {
	const syntax = "{}[]()\"'\\:,;=#$&*!|-. \t\n\r\x00\xff0123456789"
	from, to := span(r, text)
	switch r.IntN(4) {
	case 0:
		return text[:from] + text[to:]
	case 1:
		return text[:to] + text[from:]
	case 2:
		start, end := span(r, donor)
		return text[:from] + donor[start:end] + text[to:]
	}
	return text[:from] + syntax[r.IntN(len(syntax)):][:1] + text[min(from+1, len(text)):]
}

func span(r *rand.Rand, text string) (from, to int) {
	from = r.IntN(len(text) + 1)
	return from, min(len(text), from+r.IntN(1<<r.IntN(9)))
}
