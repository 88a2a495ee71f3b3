package wrapper

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Timeout is what timeout(1) does to a command that runs for too long.
type Timeout struct {
	// After is when it sends Signal, and KillAfter how much later SIGKILL follows. Zero means never.
	After, KillAfter time.Duration
	Signal           string
	preservesStatus  bool
}

// Terminates reports whether its signal is SIGTERM.
func (t Timeout) Terminates() bool {
	return slices.Contains([]string{"TERM", "SIGTERM", "15"}, strings.ToUpper(t.Signal))
}

// Status is what the wrapper sees of a command that has got the signal, and has then exited with some status.
func (t Timeout) Status(own int) int {
	const timedOut = 124
	if t.preservesStatus {
		return own
	}
	return timedOut
}

var (
	// valuedOption matches -k and -s in all their forms, with the letter and any attached value.
	valuedOption = regexp.MustCompile(`^(?:--(k)ill-after=?|--(s)ignal=?|-([ks]))(.*)$`)
	// interval allows few enough digits that no number of days overflows a Duration.
	interval = regexp.MustCompile(`^(\d{1,5}(?:\.\d*)?|\.\d+)([smhd]?)$`)
	units    = map[string]time.Duration{"": time.Second, "s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour}
)

// parseTimeout reads the arguments of timeout(1). Observing it would take as long as its limit.
func parseTimeout(args []string) (t Timeout, err error) {
	values := map[string]string{"k": "0", "s": "TERM"}
	for ; len(args) > 1 && strings.HasPrefix(args[0], "-"); args = args[1:] {
		switch match := valuedOption.FindStringSubmatch(args[0]); {
		case match != nil:
			if match[4] == "" {
				args = args[1:]
			}
			values[cmp.Or(match[1:4]...)] = cmp.Or(match[4], args[0])
		case args[0] == "--preserve-status":
			t.preservesStatus = true
		case !slices.Contains([]string{"--", "--foreground", "--verbose", "-v"}, args[0]):
			return t, fmt.Errorf("the option %s of timeout is not simulated", args[0])
		}
	}
	if len(args) < 2 { // It starts no command.
		return t, nil
	}
	t.Signal = values["s"]
	if t.KillAfter, err = parseInterval(values["k"]); err != nil {
		return t, err
	}
	t.After, err = parseInterval(args[0])
	return t, err
}

func parseInterval(text string) (time.Duration, error) {
	match := interval.FindStringSubmatch(text)
	if match == nil {
		return 0, fmt.Errorf("it passes %q to timeout: want up to five digits and a unit, such as 90s or 2d", text)
	}
	number, err := strconv.ParseFloat(match[1], 64)
	return time.Duration(number * float64(units[match[2]])), err
}
