package main

import (
	"slices"

	"locksim/internal/base/httpfile"
)

// maxRaced bounds the operations of --race, whose pairs grow with the square of their number.
const maxRaced = 12

// requestList is the HTTP requests of a test, as texts of templates.
type requestList struct {
	texts []string
	// prelude is the number of them that come before those of --race, or 0 if there are none of those.
	prelude int
}

// readRequests reads those of --request, and then those of --race.
func (t *programTest) readRequests(env []string) (*requestList, error) {
	a := &t.application
	if a.wire != nil {
		return a.wire, nil
	}
	reader := httpfile.Reader{Env: env}
	read := func(flag string, arguments []string) error {
		for _, argument := range arguments {
			if err := reader.Read(argument); err != nil {
				return usage("%s %.80q: %v", flag, argument, err)
			}
			for _, note := range reader.Notes {
				t.warn("%s %.80q: %s", flag, argument, note)
			}
			reader.Notes = nil
		}
		return nil
	}
	if err := read("--request", a.requests); err != nil {
		return nil, err
	}
	list := &requestList{}
	if len(a.races) > 0 {
		list.prelude = len(reader.Requests())
	}
	if err := read("--race", a.races); err != nil {
		return nil, err
	}
	if list.texts = reader.Requests(); len(a.races) > 0 {
		if err := list.separateRaced(); err != nil {
			return nil, err
		}
	}
	a.wire = list
	return list, nil
}

// separateRaced makes the requests after the prelude independent operations, each once. If they begin with some whose
// responses the others use, as a file does with its login, those join the prelude.
func (l *requestList) separateRaced() error {
	for httpfile.ParseTemplate(l.texts[l.prelude]).Used {
		l.prelude++
	}
	texts := slices.Clip(l.texts[:l.prelude])
	for _, text := range l.texts[l.prelude:] {
		operation := httpfile.ParseTemplate(text)
		if operation.Used {
			return usage("--race: a later request uses the response to %.80s: want that one first, or as a --request", operation.Title())
		}
		if operation.Login = false; !slices.Contains(texts[l.prelude:], operation.String()) {
			texts = append(texts, operation.String())
		}
	}
	if l.texts = texts; len(texts)-l.prelude > maxRaced {
		return usage("--race: %d requests: want at most %d, since each is raced against each", len(texts)-l.prelude, maxRaced)
	}
	return nil
}
