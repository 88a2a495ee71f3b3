package fault

import (
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
)

// operand is what follows the name of a kind: usually one word.
type operand struct {
	usage string
	// timing marks the operand that holds the duration, and optional one that may be omitted.
	timing, optional bool
	// parse reads the operand into the parser's action. format returns "" to omit it.
	parse  func(*parser)
	format func(Action) string
}

// reserved holds the characters that no machine's name can have.
const reserved = "|>,#"

func target(usage, wanted string) operand {
	return operand{
		usage:  usage,
		parse:  func(p *parser) { p.action.Target = p.name(wanted) },
		format: func(a Action) string { return a.Target },
	}
}

func peer(usage, wanted string) operand {
	return operand{
		usage:  usage,
		parse:  func(p *parser) { p.action.Peer = p.name(wanted) },
		format: func(a Action) string { return a.Peer },
	}
}

func (p *parser) name(wanted string) string {
	word := p.next()
	if word == "" || strings.ContainsAny(word, reserved) {
		p.fail(wanted)
	}
	return word
}

// pair is two machines, as in c1>r3.
func pair(usage string) operand {
	return operand{
		usage: usage,
		parse: func(p *parser) {
			a := &p.action
			a.Target, a.Peer, _ = strings.Cut(p.next(), ">")
			if a.Target == "" || a.Peer == "" || strings.ContainsAny(a.Target+a.Peer, reserved) {
				p.fail("two machines such as c1>r3")
			}
		},
		format: func(a Action) string { return a.Target + ">" + a.Peer },
	}
}

// sides is two lists of machines with a separator between them, as in c1|r4,r5.
func sides(separator string) operand {
	invalid := func(name string) bool { return name == "" || strings.ContainsAny(name, reserved) }
	return operand{
		usage: "A,B" + separator + "C,D",
		parse: func(p *parser) {
			a := &p.action
			a.Target, a.Peer, _ = strings.Cut(p.next(), separator)
			if slices.ContainsFunc(a.Targets(), invalid) || slices.ContainsFunc(a.Peers(), invalid) {
				p.fail("two sides such as c1" + separator + "r4,r5")
			}
		},
		format: func(a Action) string { return a.Target + separator + a.Peer },
	}
}

var (
	pauseMode = mode(GC, EventLoop, MainThread, OtherThreads, Suspend)
	crashMode = mode(ProcessCrash, PowerLoss, Shutdown)
)

// optionalMode is a last word that may be omitted.
func optionalMode(modes ...Mode) operand {
	names := mode(modes...).usage
	return operand{
		usage:    "[" + names + "]",
		optional: true,
		parse: func(p *parser) {
			if p.atEnd() {
				return
			}
			if p.action.Mode = Mode(p.next()); !slices.Contains(modes, p.action.Mode) {
				p.fail(strings.ReplaceAll(names, "|", ", ") + ", or the end of the line")
			}
		},
		format: func(a Action) string { return string(a.Mode) },
	}
}

func mode(modes ...Mode) operand {
	var names []string
	for _, m := range modes {
		names = append(names, string(m))
	}
	last := len(names) - 1
	return operand{
		usage: strings.Join(names, "|"),
		parse: func(p *parser) {
			if p.action.Mode = Mode(p.next()); !slices.Contains(modes, p.action.Mode) {
				p.fail(strings.Join(names[:last], ", ") + " or " + names[last])
			}
		},
		format: func(a Action) string { return string(a.Mode) },
	}
}

func duration(usage, example string) operand {
	wanted := "a duration such as " + example
	return operand{
		usage:  usage,
		timing: true,
		parse:  func(p *parser) { p.action.Duration = p.duration(wanted) },
		format: func(a Action) string { return a.Duration.String() },
	}
}

func optionalDuration(usage string) operand {
	return operand{usage: "[" + usage + "]", timing: true, optional: true, parse: (*parser).optionalDuration, format: formatOptional}
}

func (p *parser) optionalDuration() {
	if !p.atEnd() {
		p.action.Duration = p.duration("a duration such as 12s, or the end of the line")
	}
}

func formatOptional(a Action) string {
	if a.Duration == 0 {
		return ""
	}
	return a.Duration.String()
}

// downtime is an optional duration, which may name the wall clock unless it is zero.
var downtime = operand{
	usage:    "[FOR [wall]]",
	timing:   true,
	optional: true,
	parse: func(p *parser) {
		if p.optionalDuration(); p.action.Duration == 0 || p.atEnd() {
			return
		}
		if p.action.Wall = true; p.next() != "wall" {
			p.fail("wall, or the end of the line")
		}
	},
	format: func(a Action) string {
		if a.Wall && a.Duration > 0 {
			return a.Duration.String() + " wall"
		}
		return formatOptional(a)
	},
}

// errorSpan is an optional duration, behind which the kind of error may follow unless it is zero.
var errorSpan = operand{
	usage:    "[FOR [loading|internal|denied|timeout|deadlock|lock-wait|alike]]",
	timing:   true,
	optional: true,
	parse: func(p *parser) {
		if p.optionalDuration(); p.action.Duration > 0 {
			optionalMode(Loading, Internal, Denied, Timeout, Deadlock, LockWait, Alike).parse(p)
		}
	},
	format: func(a Action) string { return strings.TrimSpace(formatOptional(a) + " " + string(a.Mode)) },
}

// step is a clock jump.
var step = operand{
	usage:  "±BY",
	timing: true,
	parse: func(p *parser) {
		by, err := time.ParseDuration(p.next())
		if p.action.Duration = by; err != nil || !hasSign(p.word) || by.Abs() > MaxStep {
			p.fail("a signed duration such as +11s or -4.2s, at most 100000h")
		}
	},
	format: func(a Action) string { return FormatStep(a.Duration) },
}

// FormatStep returns the text of a clock jump, which always has a sign.
func FormatStep(by time.Duration) string {
	if by < 0 {
		return by.String()
	}
	return "+" + by.String()
}

func hasSign(word string) bool { return strings.HasPrefix(word, "+") || strings.HasPrefix(word, "-") }

// rate is a drift, with a decimal fraction down to a billionth.
var rate = operand{
	usage: "±BY%|ppm|ppb",
	parse: func(p *parser) {
		word := p.next()
		for _, unit := range rateUnits {
			if number, ok := strings.CutSuffix(word, unit.name); ok && hasSign(number) {
				if ppb, whole := scale(number, unit.ppb); whole && MinRate <= ppb && ppb <= MaxRate {
					p.action.Rate = ppb
					return
				}
			}
		}
		p.fail("a signed rate such as +10%, -200ppm or +5ppb, from -90% to +900%")
	},
	format: func(a Action) string { return FormatRate(a.Rate) },
}

var rateUnits = [...]struct {
	name string
	ppb  int64
}{{"%", Percent}, {"ppm", 1000}, {"ppb", 1}}

// scale multiplies a decimal number by a factor, and reports whether the product is whole.
func scale(number string, factor int64) (int64, bool) {
	if strings.Trim(number, "+-.0123456789") != "" { // an exponent, or 1/3
		return 0, false
	}
	r, ok := new(big.Rat).SetString(number)
	if !ok {
		return 0, false
	}
	r.Mul(r, big.NewRat(factor, 1))
	return r.Num().Int64(), r.IsInt() && r.Num().IsInt64()
}

// RateInUnit expresses a drift in the greatest unit in which it is whole.
func RateInUnit(ppb int64) (amount int64, unit string) {
	i := 0
	for ppb%rateUnits[i].ppb != 0 {
		i++
	}
	return ppb / rateUnits[i].ppb, rateUnits[i].name
}

// FormatRate returns the text of a drift, which always has a sign.
func FormatRate(ppb int64) string {
	amount, unit := RateInUnit(ppb)
	text := strconv.FormatInt(amount, 10) + unit
	if amount < 0 {
		return text
	}
	return "+" + text
}
