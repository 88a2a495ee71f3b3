package web

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"io"

	"locksim/scenarios"
	"locksim/tell"
)

// Locks is the front page of a site: every lock against everything that can go wrong.
type Locks struct {
	Tables []Table
	// Scenarios are those that have a page.
	Scenarios []*scenarios.Scenario
}

// Table is what breaks each lock, for who protects one thing: "work" or "data".
type Table struct {
	For, About string
	Columns    []string
	Rows       []Row
}

// Row is one lock. Enough: it is good enough for what the table is about.
type Row struct {
	Name, Term string
	Enough     bool
	Cells      []Cell
}

// Cell is what becomes of a lock under one kind of fault. Danger is where its page shows that;
// empty where nothing breaks.
type Cell struct{ Text, Danger string }

// Class is how a cell is coloured. Its text says the same.
func (c Cell) Class() string {
	switch {
	case c.Danger != "" && c.Text[0] >= '0' && c.Text[0] <= '9':
		return "some"
	case c.Danger != "":
		return "no"
	case c.Text == "✓":
		return "yes"
	}
	return ""
}

// Question is a point of the argument with its runs.
type Question struct {
	scenarios.Point
	Runs []*scenarios.Scenario
}

// Points are the questions that have runs.
func (l *Locks) Points() []Question {
	var list []Question
	for _, p := range scenarios.Points() {
		q := Question{Point: p}
		for _, s := range l.Scenarios {
			if s.Point == p.ID {
				q.Runs = append(q.Runs, s)
			}
		}
		if len(q.Runs) > 0 {
			list = append(list, q)
		}
	}
	return list
}

// Write writes the page.
func (l *Locks) Write(w io.Writer) error { return render(w, "locks", l) }

// Drawn is a run with all that its settings can show, one moved at a time.
type Drawn struct {
	*Live
	Controls []control
	answers  map[string]string
}

// Draw draws a run beforehand under each setting: ask makes the run with one of them changed.
func Draw(l *Live, ask func(name, value string) *Live) (*Drawn, error) {
	d := &Drawn{l, nil, map[string]string{}}
	for _, c := range controls(l.Scenario) {
		c.stop()
		if c.Words == nil && c.Stops == nil {
			continue // it can be anything
		}
		d.Controls = append(d.Controls, c)
		for _, word := range c.Words {
			if err := d.draw(c.Name+"="+word, ask(c.Name, word)); err != nil {
				return nil, err
			}
		}
		for _, size := range c.Stops {
			if err := d.draw(c.Name+"="+tell.Brief(size), ask(c.Name, size.String())); err != nil {
				return nil, err
			}
		}
	}
	return d, nil
}

// draw keeps the answer of l under a setting as the page's script asks for it.
func (d *Drawn) draw(setting string, l *Live) error {
	answer, _, err := l.Parts()
	d.answers[setting] = answer
	return err
}

// Packed is all answers, as the page's script reads them.
func (d *Drawn) Packed() (string, error) {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return "", err
	}
	if err := json.NewEncoder(w).Encode(d.answers); err != nil {
		return "", err
	}
	err = w.Close()
	return base64.StdEncoding.EncodeToString(packed.Bytes()), err
}

// Write writes the page.
func (d *Drawn) Write(w io.Writer) error { return render(w, "drawn", d) }
