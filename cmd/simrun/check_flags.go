package main

import (
	"errors"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // --timezone must work on Windows and in minimal containers.

	"github.com/spf13/pflag"

	"locksim/logbook"
)

func (c *checkCommand) addFlags(f *pflag.FlagSet) {
	f.SortFlags = false
	f.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "ttl" || name == "ttl-unit" {
			name = strings.Replace(name, "ttl", "term", 1)
		}
		return pflag.NormalizedName(name)
	})
	f.Var(&parsedFlag{syntax: "duration|none", parse: c.setTerm}, "term",
		"the TTL where the log gives none, such as 30s, or none if the lock never expires; also --ttl")
	f.DurationVar(&c.judging.Clocks, "clocks", 0, "the greatest skew between the clocks that the times come from")
	f.Var(choiceFlag("held|unknown", func(word string) { c.judging.FailedRelease = word }), "failed-release",
		"whether a failed release left the lock held, or may have freed it")
	f.Var(choiceFlag("counts|once", func(word string) { c.judging.Again = word }), "again",
		"whether each re-entrant acquire needs its own release, or one release is enough")
	f.Var(choiceFlag("held|expired", func(word string) { c.judging.Unreleased = word }), "unreleased",
		"whether a holder that logs nothing more still acts as one after its TTL (the default), or has stopped")
	f.Var(&parsedFlag{syntax: "ANOMALY", parse: c.allow, repeats: true}, "allow",
		"pass despite a kind of anomaly, such as missing-acquire; may be repeated")
	f.IntVar(&c.incident, "incident", 0, "show incident number `N` instead of the first")
	f.Var(pairsFlag("FIELD=NAME", &c.options.Fields), "field", "read a field under another name, such as process=pod; may be repeated")
	f.Var(pairsFlag("NAME=MEANING", &c.options.Events), "event",
		"say what an event or message means, such as promoted=acquired; may be repeated")
	f.Var(&parsedFlag{syntax: "PATTERN", parse: c.capture, repeats: true}, "capture",
		"take fields from the text of each line, such as '[{process}]'; may be repeated")
	f.BoolVar(&c.options.MarkerRemarks, "marker-remarks", false,
		"text after the lock name of a marker is a remark, unless it reads like an error")
	f.Var(unitFlag("s|ms|us|ns|d", &c.options.TimeUnit), "time-unit", "the unit of times that are bare numbers; d is a spreadsheet's date")
	f.Var(unitFlag("s|ms|us|ns", &c.options.TermUnit), "term-unit", "the unit of TTLs that are bare numbers; also --ttl-unit")
	f.StringVar(&c.options.TimeLayout, "time-layout", "", "the format of times as a Go `LAYOUT`, such as '02/01/2006 15:04:05'")
	f.Var(&parsedFlag{syntax: "ZONE", parse: c.setZone}, "timezone", "the time zone of times without one, such as Europe/Berlin")
	f.Var(choiceFlag("time|line", func(word string) { c.options.Order = logbook.Order(word) }), "order",
		"what to trust where the times of a process go backwards")
	f.BoolVar(&c.options.DropDuplicates, "drop-duplicates", false, "read records that are equal in time and content only once")
	f.BoolVar(&c.options.SkipDamaged, "skip-damaged", false, "read on after a damaged lock record; the result cannot be a pass")
	f.Var(&c.format, "format", "text or json")
	c.pictures.flags(f)
}

// errFlagSyntax is never shown: flagError describes what the flag accepts.
var errFlagSyntax = errors.New("invalid value")

func (c *checkCommand) setTerm(value string) error {
	ttl, err := time.ParseDuration(value)
	if value != "none" && (err != nil || ttl <= 0) {
		return errFlagSyntax
	}
	c.judging.Term, c.judging.NeverExpires = ttl, value == "none"
	return nil
}

func (c *checkCommand) setZone(name string) (err error) {
	c.options.Zone, err = time.LoadLocation(name)
	return err
}

func (c *checkCommand) allow(list string) error {
	c.judging.Allow = append(c.judging.Allow, strings.Split(list, ",")...)
	return nil
}

// capture takes a pattern or a list of them. A comma is part of a pattern if a space follows it, if it
// joins two placeholders, or if either side has none.
func (c *checkCommand) capture(list string) error {
	c.options.Captures = append(c.options.Captures, splitList(list, func(item, rest string) bool {
		joins := strings.HasPrefix(rest, " ") || strings.HasSuffix(item, "}") && strings.HasPrefix(rest, "{")
		return !joins && strings.Contains(item, "{") && strings.Contains(rest, "{")
	})...)
	return nil
}

// splitList splits at the commas for which separates holds.
func splitList(list string, separates func(item, rest string) bool) (items []string) {
	start := 0
	for i := range len(list) {
		if list[i] == ',' && separates(list[start:i], list[i+1:]) {
			items, start = append(items, list[start:i]), i+1
		}
	}
	return append(items, list[start:])
}

// parsedFlag is a flag that remembers its text, so that a replay command can repeat it.
type parsedFlag struct {
	syntax string
	// uses holds the value of each use, or only of the last unless the flag repeats.
	uses    []string
	parse   func(string) error
	repeats bool
}

func (f *parsedFlag) String() string { return strings.Join(f.uses, ",") }
func (f *parsedFlag) Type() string   { return f.syntax }

func (f *parsedFlag) Set(value string) error {
	if !f.repeats {
		f.uses = nil
	}
	f.uses = append(f.uses, value)
	return f.parse(value)
}

// choiceFlag accepts one of the words that choices separates with "|".
func choiceFlag(choices string, set func(string)) *parsedFlag {
	return &parsedFlag{syntax: choices, parse: func(word string) error {
		if !slices.Contains(strings.Split(choices, "|"), word) {
			return errFlagSyntax
		}
		set(word)
		return nil
	}}
}

func unitFlag(choices string, unit *time.Duration) *parsedFlag {
	units := map[string]time.Duration{
		"s": time.Second, "ms": time.Millisecond, "us": time.Microsecond, "ns": time.Nanosecond, "d": 24 * time.Hour,
	}
	return choiceFlag(choices, func(word string) { *unit = units[word] })
}

// pairsFlag collects KEY=VALUE pairs. A comma after a value begins another pair, and any other is part of a key.
func pairsFlag(syntax string, pairs *map[string]string) *parsedFlag {
	return &parsedFlag{syntax: syntax, repeats: true, parse: func(list string) error {
		if *pairs == nil {
			*pairs = map[string]string{}
		}
		for _, pair := range splitList(list, func(item, _ string) bool { return strings.Contains(item, "=") }) {
			key, value, ok := strings.Cut(pair, "=")
			if !ok {
				return errFlagSyntax
			}
			(*pairs)[key] = value
		}
		return nil
	}}
}
