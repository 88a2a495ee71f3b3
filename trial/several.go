package trial

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	span    = regexp.MustCompile(`^(.*?)(\d+)\.\.(.*?)(\d+)$`)
	stagger = regexp.MustCompile(`^until ([^;+ ]+)\+([^;+ ]+)`)
)

// mostClients is how many a line can stand for.
const mostClients = 1000

// Span are the names that "c1..c5" stands for; a name that is no span is itself. There
// are none where the last comes before the first, or far behind it.
func Span(name string) []string {
	m := span.FindStringSubmatch(name)
	if !strings.Contains(name, "..") {
		return []string{name}
	}
	if m == nil {
		return nil
	}
	first, err1 := strconv.Atoi(m[2])
	last, err2 := strconv.Atoi(m[4])
	if m[1] != m[3] || err1 != nil || err2 != nil || last-first >= mostClients {
		return nil
	}
	var names []string
	for i := range last - first + 1 {
		names = append(names, m[1]+strconv.Itoa(first+i))
	}
	return names
}

// clients are those of one line: "c1..c5: until 1s+20ms; try" are five, each of which
// begins 20 ms after the one before it.
func clients(name, script string) ([]Client, error) {
	names := Span(name)
	if len(names) == 0 {
		return nil, fmt.Errorf("client %.200s: want a span such as c1..c5, of at most %d", name, mostClients)
	}
	var list []Client
	for i, name := range names {
		text := script
		if m := stagger.FindStringSubmatch(script); m != nil {
			first, err1 := time.ParseDuration(m[1])
			step, err2 := time.ParseDuration(m[2])
			if err1 != nil || err2 != nil {
				return nil, fmt.Errorf("client %.200s: %.200q: want two durations, such as until 1s+20ms", name, m[0])
			}
			text = fmt.Sprintf("until %s", staggered(first, step, i)) + script[len(m[0]):]
		}
		parsed, err := ParseScript(text)
		if err != nil {
			return nil, fmt.Errorf("client %.200s: %w", name, err)
		}
		list = append(list, Client{Name: name, Script: parsed})
	}
	return list, nil
}

// staggered returns first + n*step. It saturates, as timers do.
func staggered(first, step time.Duration, n int) time.Duration {
	sum := big.NewInt(int64(step))
	sum.Mul(sum, big.NewInt(int64(n))).Add(sum, big.NewInt(int64(first)))
	if !sum.IsInt64() {
		return time.Duration(sum.Sign()) * math.MaxInt64
	}
	return time.Duration(sum.Int64())
}
