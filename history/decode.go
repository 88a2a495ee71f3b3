package history

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

const (
	formatName    = "locksim history"
	formatVersion = 1
	// maxLine is the size limit of a line of a trace, in bytes.
	maxLine = 16 << 20
)

// Decode reads a trace that Encode wrote, in this or an earlier release. A header without a version
// means version 1. An error names the line, counted from 1.
func Decode(r io.Reader) (*History, error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	var h *History
	number := 1
	for ; lines.Scan(); number++ {
		var err error
		switch line := bytes.TrimSpace(bytes.TrimPrefix(lines.Bytes(), []byte("\ufeff"))); {
		case len(line) == 0:
		case h == nil:
			h, err = decodeHeader(line)
		default:
			err = h.decodeEvent(line)
		}
		if err != nil {
			return nil, fmt.Errorf("history: line %d: %w", number, err)
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, fmt.Errorf("history: line %d: the line is too long: want one event per line, of at most %d MiB", number, maxLine>>20)
	case err != nil:
		return nil, fmt.Errorf("history: line %d: %w", number, err)
	}
	if h == nil {
		return nil, errors.New("history: line 1: no header: the file is empty")
	}
	return h, nil
}

func decodeHeader(line []byte) (*History, error) {
	header := struct {
		Format  string        `json:"format"`
		Version int           `json:"version"`
		Stopped string        `json:"stopped"`
		End     time.Duration `json:"end_ns"`
	}{Version: 1}
	if err := json.Unmarshal(line, &header); err != nil {
		return nil, fmt.Errorf("want one JSON object: %w", err)
	}
	if header.Format != formatName || header.Version != formatVersion {
		return nil, fmt.Errorf("format %q version %d: want %q version %d", header.Format, header.Version, formatName, formatVersion)
	}
	h := &History{End: header.End}
	return h, parseWord("stop", stops, header.Stopped, &h.Stopped)
}

func (h *History) decodeEvent(line []byte) error {
	var stored struct {
		Event
		Kind    string `json:"kind"`
		Verb    string `json:"verb"`
		Outcome string `json:"outcome"`
	}
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&stored); err != nil {
		return fmt.Errorf("want one JSON object: %w", err)
	}
	if rest := line[decoder.InputOffset():]; len(rest) > 0 {
		return fmt.Errorf("want one JSON object, and nothing after it: %.60q", rest)
	}
	e := &stored.Event
	err := cmp.Or(
		parseWord("kind", kinds, stored.Kind, &e.Kind),
		parseWord("verb", verbs, stored.Verb, &e.Verb),
		parseWord("outcome", outcomes, stored.Outcome, &e.Outcome),
		h.validateNext(e),
	)
	if err == nil {
		h.Add(*e)
	}
	return err
}

// validateNext checks that e can be the next event of h.
func (h *History) validateNext(e *Event) error {
	var earliest time.Duration
	if n := len(h.Events); n > 0 {
		earliest = h.Events[n-1].At
	}
	switch {
	case e.Kind == 0:
		return fmt.Errorf("no kind: want one of %s", strings.Join(kinds[1:], ", "))
	case e.At < earliest:
		return fmt.Errorf("at_ns %d: want %d or more, since events are in order of time", e.At, earliest)
	case min(e.Op, e.Grant, e.Decided, e.Permits) < 0:
		return fmt.Errorf("op %d, grant %d, decided %d, permits %d: want 0 or more", e.Op, e.Grant, e.Decided, e.Permits)
	case min(e.Because, e.Set) < 0 || int(max(e.Because, e.Set)) > len(h.Events):
		return fmt.Errorf("because %d, set %d: want the position of an earlier event", e.Because, e.Set)
	}
	return nil
}

// parseWord sets value to the index of word. The empty word is zero.
func parseWord[E ~uint8](name string, words []string, word string, value *E) error {
	index := slices.Index(words, word)
	if index < 0 {
		return fmt.Errorf("%s %q: want one of %s", name, word, strings.Join(words[1:], ", "))
	}
	*value = E(index)
	return nil
}
