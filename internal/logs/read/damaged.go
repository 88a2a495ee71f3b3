package read

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"locksim/internal/base/marker"
	"locksim/internal/logs/logfile"
	"locksim/internal/logs/logtime"
)

var (
	errUnidentified   = errors.New("it may have been a lock record")
	errMixedEncodings = fmt.Errorf("the file mixes UTF-16 with another encoding, and %w", errUnidentified)

	// misdecodedAcquire is part of "acquire" in UTF-16 read as ASCII, and the reverse at both alignments.
	misdecodedAcquire = stems{"c\x00q\x00u", "\u6361\u7571", "\u7163\u6975"}

	// lockFragment matches a piece of a lock record in any syntax.
	lockFragment = regexp.MustCompile(`(\bf\\?["']?\s*[:=]|:f )\s*\\?["':]?(acq|ext|rel|read|write|exit)|` +
		`\btype\\?["']?\s*[:=]\s*\\?["']?(invoke|ok|fail)\b|` +
		`^"?(event|op|action)"?: ['"](?i:lock[._ ]?acquired)['"],?$`)
	lockWord = regexp.MustCompile(`(?i)\b(acquired?|extend|released?|invoke|write)\b`)
)

// damage returns an error if a record that yielded no entry looks like the remains of one.
func (v view) damage() error {
	if misdecodedAcquire.occurIn(v.Text) {
		return errMixedEncodings
	}
	isObject := v.Format == logfile.JSON || v.Format == logfile.EDN
	isRow := v.Format == logfile.CSV || v.Format == logfile.TSV
	text := v.Text
	if isObject && v.Err == nil {
		text = v.Prefix
	}
	misaligned := isRow && (v.Err != nil || len(v.candidates[messageField]) == 0)
	if hasLockFragment(text) || misaligned && lockWord.MatchString(text) || v.Err != nil && marker.Mentioned(text) {
		return fmt.Errorf("damaged lock record %.80q: %w (--skip-damaged reads on without it)",
			v.Text, cmp.Or(v.Err, errors.New("its fields cannot be decoded")))
	}
	if isObject && v.Err != nil && v.Wrapper == nil && (v.Prefix == "" || strings.Contains(text, `"time"`)) {
		return fmt.Errorf("%w, and %w", v.Err, errUnidentified)
	}
	if isRow && len(v.candidates[verbField])+len(v.candidates[messageField]) == 0 && logtime.OccursIn(v.get(timeField)) {
		return fmt.Errorf("the row is incomplete, and %w", errUnidentified)
	}
	return nil
}

// isLoneField reports whether text is an indented line that may be one field of an object.
func isLoneField(text string) bool {
	key, _, found := strings.Cut(text, ": ")
	return found && strings.HasPrefix(key, " ") && !strings.Contains(strings.TrimLeft(key, " "), " ")
}

// hasLockFragment spares most unrelated lines the regular expression.
func hasLockFragment(text string) bool {
	for _, hint := range []string{`f"`, `f'`, `f\`, "f=", "f:", ":f ", "type", "cquired"} {
		if strings.Contains(text, hint) {
			return lockFragment.MatchString(text)
		}
	}
	return false
}
