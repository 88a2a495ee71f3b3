package main

import (
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"locksim/internal/harness/explore"
)

// searchFlags are the flags of simrun test for its time and its random search.
type searchFlags struct {
	time  time.Duration
	seed  uint64
	cases string
}

func (s *searchFlags) flags(f *pflag.FlagSet) {
	f.DurationVar(&s.time, "for", 0,
		"test for `DURATION`, such as 5m: the planned experiments, then a random search; it is inconclusive if the former do not finish")
	f.Uint64Var(&s.seed, "seed", 1, "draw the cases of the random search from the seed `N`")
	f.StringVar(&s.cases, "cases", "", "run only a `RANGE` of the random search's cases, such as 17 or 1-500, or 1- with --for")
}

// search returns nil if the flags ask for none.
func (s *searchFlags) search(f *pflag.FlagSet) (*explore.Search, error) {
	search := &explore.Search{Seed: s.seed, From: 1, To: explore.LastCase, Only: f.Changed("cases")}
	switch {
	case f.Changed("for") && s.time <= 0:
		return nil, usage("--for %v: want a positive duration, such as 90s or 5m", s.time)
	case !search.Only && s.time == 0:
		return nil, nil
	case !search.Only:
		return search, nil
	}
	from, to, isRange := strings.Cut(s.cases, "-")
	if !isRange {
		to = from
	} else if to == "" && s.time > 0 {
		to = strconv.Itoa(explore.LastCase)
	}
	first, badFirst := strconv.Atoi(from)
	last, badLast := strconv.Atoi(to)
	if badFirst != nil || badLast != nil || first < 1 || last < first || last > explore.LastCase {
		return nil, usage("--cases %q: want a number or a range within 1-%d, such as 17 or 1-500, or 1- with --for", s.cases, explore.LastCase)
	}
	search.From, search.To = first, last
	return search, nil
}
