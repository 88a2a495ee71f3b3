package httpfile

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/base/secret"
)

// A dynamic variable, such as {{$guid}}, becomes a placeholder when it is read, and a value when it is sent.

const (
	// defaultRandomLimit is that of JetBrains' {{$randomInt}}.
	defaultRandomLimit = "1000"
	// maxRandomLength keeps a request with many random texts within memory.
	maxRandomLength = 256
	letters         = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	isoLayout       = "YYYY-MM-DDTHH:mm:ss.SSS[Z]"
	wantDynamic     = "want $caller, $guid, $uuid, $randomInt, $timestamp, $isoTimestamp, $datetime, $localDatetime, " +
		"$dotenv, $processEnv, or $random.uuid, .integer, .email, .alphabetic, .alphanumeric or .hexadecimal"
)

var (
	dynamicWord = regexp.MustCompile(`"[^"]*"|'[^']*'|[^\s(),]+`)
	alphabets   = map[string]string{
		"$random.alphabetic": letters, "$random.alphanumeric": letters + "0123456789_", "$random.hexadecimal": "0123456789abcdef",
	}
)

// dynamic returns the placeholder of a variable that begins with $.
func (s *source) dynamic(text string) (string, error) {
	words := dynamicWord.FindAllString(text, -1)
	value, err := s.placeholderFor(words[0], words[1:])
	if err == nil {
		_, err = (&Session{Caller: 1}).fill(value, time.Time{}, unchanged) // Bad arguments are refused now, with their line.
	}
	if err != nil {
		return "", fmt.Errorf("{{%.60s}} %w", text, err)
	}
	return value, nil
}

func (s *source) placeholderFor(name string, args []string) (string, error) {
	s.draws++
	random := func(kind string, args ...string) string {
		return newPlaceholder(kind, append([]string{strconv.Itoa(s.draws)}, args...)...)
	}
	switch isInteger := name == "$randomInt" || name == "$random.integer"; {
	case name == "$caller" && len(args) == 0:
		return Caller, nil
	case name == "$guid" || name == "$uuid" || name == "$random.uuid":
		return random("uuid", args...), nil
	case isInteger && len(args) == 0:
		return random("integer", "0", defaultRandomLimit), nil
	case isInteger:
		return random("integer", args...), nil
	case alphabets[name] != "":
		return random("text", append([]string{alphabets[name]}, args...)...), nil
	case name == "$random.email" && len(args) == 0:
		return random("text", letters[:26], "12") + "@example.com", nil
	case name == "$timestamp":
		return newPlaceholder("time", append([]string{"X"}, args...)...), nil
	case name == "$isoTimestamp":
		return newPlaceholder("time", append([]string{isoLayout}, args...)...), nil
	case (name == "$datetime" || name == "$localDatetime") && len(args) > 0:
		layout := strings.Trim(args[0], `"'`)
		if args[0] == "iso8601" && name == "$datetime" {
			layout = isoLayout
		} else if args[0] == "iso8601" {
			layout = "YYYY-MM-DDTHH:mm:ssZ"
		}
		return newPlaceholder("time", append([]string{layout}, args[1:]...)...), nil
	case (name == "$dotenv" || name == "$processEnv") && len(args) == 1:
		return s.fromEnv(args[0])
	case name == "$callerEnv" && len(args) == 1 && strings.Contains(args[0], "#"):
		return s.fromCallersEnv(args[0])
	case strings.HasPrefix(name, "$env.") && len(args) == 0:
		return s.fromEnv(strings.TrimPrefix(name, "$env."))
	}
	return "", fmt.Errorf("%w: %s", errUndefined, wantDynamic)
}

// fromEnv takes a variable from the environment of the program, so that a test does not depend on who runs it.
func (s *source) fromEnv(name string) (string, error) {
	if value, found := s.envValue(name); found {
		s.keepSecret(name, value)
		return literal(value), nil
	}
	return "", errors.New("is not set: want it in --env or --env-file")
}

// keepSecret hides the value of a file's variable if its name is that of a credential.
func (s *source) keepSecret(name, value string) {
	if s.path != "" && secret.IsName(name) {
		s.Secrets.Add(value)
	}
}

func (s *source) envValue(name string) (string, bool) {
	for _, pair := range slices.Backward(s.Env) {
		if value, found := strings.CutPrefix(pair, name+"="); found {
			return value, true
		}
	}
	return "", false
}

// fromCallersEnv returns a placeholder with the value for each caller of a variable whose name has # for their number.
func (s *source) fromCallersEnv(pattern string) (string, error) {
	args := []string{pattern}
	for {
		value, found := s.envValue(nameFor(pattern, len(args)))
		if !found {
			return newPlaceholder("each", args...), nil
		}
		s.keepSecret(nameFor(pattern, len(args)), value)
		args = append(args, value)
	}
}

func nameFor(pattern string, caller int) string {
	return strings.Replace(pattern, "#", strconv.Itoa(caller), 1)
}

// randomValue returns a value that depends only on a seed and on the number of the draw, which is the first argument.
func randomValue(seed uint64, kind string, args []string) (string, error) {
	if len(args) == 0 {
		return "", errors.New("lacks its number")
	}
	draw, err := strconv.ParseUint(args[0], 10, 64)
	if err != nil {
		return "", err
	}
	random := rand.New(rand.NewPCG(seed, draw))
	args = args[1:]
	switch {
	case kind == "uuid" && len(args) == 0:
		high, low := random.Uint64(), random.Uint64()
		return fmt.Sprintf("%08x-%04x-4%03x-%04x-%012x", high>>32, high>>16&0xffff, high&0xfff, 0x8000|low>>50, low&(1<<48-1)), nil
	case kind == "integer" && len(args) == 2:
		from, fromErr := strconv.ParseInt(args[0], 10, 64)
		to, toErr := strconv.ParseInt(args[1], 10, 64)
		if fromErr == nil && toErr == nil && from < to {
			return strconv.FormatInt(from+int64(random.Uint64N(uint64(to-from))), 10), nil
		}
	case kind == "text" && len(args) == 2 && args[0] != "":
		if length, err := strconv.Atoi(args[1]); err == nil && length > 0 && length <= maxRandomLength {
			text := make([]byte, length)
			for i := range text {
				text[i] = args[0][random.IntN(len(args[0]))]
			}
			return string(text), nil
		}
	}
	return "", fmt.Errorf("has bad arguments: want none for a UUID, a minimum below a maximum for an integer, "+
		"and a length of 1 to %d for a text", maxRandomLength)
}

var (
	timeUnits = map[string]time.Duration{
		"w": 7 * 24 * time.Hour, "d": 24 * time.Hour, "h": time.Hour, "m": time.Minute, "s": time.Second, "ms": time.Millisecond,
	}
	// layoutPart matches literal text in brackets, or a field of Day.js, whose layouts VS Code uses.
	layoutPart = regexp.MustCompile(`\[[^\]]*\]|Y+|M+|D+|d+|H+|h+|m+|s+|S+|Z+|[AaXxy]`)
	goLayouts  = map[string]string{
		"YYYY": "2006", "YY": "06", "MMMM": "January", "MMM": "Jan", "MM": "01", "M": "1", "DD": "02", "D": "2",
		"dddd": "Monday", "ddd": "Mon",
		"HH": "15", "hh": "03", "h": "3", "mm": "04", "m": "4", "ss": "05", "s": "5", "A": "PM", "a": "pm",
		"Z": "-07:00", "ZZ": "-0700",
	}
)

// timeValue takes a layout, and perhaps an offset such as "-3", "h".
func timeValue(now time.Time, args []string) (value string, err error) {
	errOffset := errors.New("has a bad offset: want a number and one of y, M, w, d, h, m, s and ms, such as -3 h")
	if len(args) != 1 && len(args) != 3 {
		return "", errOffset
	}
	if len(args) == 3 {
		count, err := strconv.Atoi(args[1])
		unit, months := timeUnits[args[2]], map[string]int{"y": 12, "M": 1}[args[2]]
		offset := time.Duration(count) * unit
		if err != nil || unit == 0 && months == 0 || unit != 0 && offset/unit != time.Duration(count) {
			return "", errOffset
		}
		now = now.AddDate(0, count*months, 0).Add(offset)
	}
	if args[0] == "rfc1123" {
		return now.Format(http.TimeFormat), nil
	}
	value = layoutPart.ReplaceAllStringFunc(args[0], func(part string) string {
		switch {
		case part[0] == '[':
			return part[1 : len(part)-1]
		case part == "X":
			return strconv.FormatInt(now.Unix(), 10)
		case part == "x":
			return strconv.FormatInt(now.UnixMilli(), 10)
		case part == "SSS":
			return now.Format(".000")[1:]
		case goLayouts[part] == "":
			err = fmt.Errorf("has the unknown field %s: want rfc1123, iso8601 or a layout such as \"YYYY-MM-DD HH:mm:ss\"", part)
		}
		return now.Format(goLayouts[part])
	})
	return value, err
}
