package postgres

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/protocol/postgres/wire"
)

// This file carries from one pooled backend to the next what PgBouncer carries: a few settings, and since
// version 1.21 the statements that a client has prepared by protocol. All else stays with the backend.

//go:embed pooled.sql
var pooledScript string

// trackedParameters are the settings that follow a client.
var trackedParameters = []string{"client_encoding", "DateStyle", "TimeZone", "standard_conforming_strings", "application_name"}

// sessionState is that of a backend, or what a client of the pooler takes its session to have.
type sessionState struct {
	// login is its startup message.
	login      []byte
	parameters map[string]string
	// statements holds the Parse messages by name.
	statements map[string][]byte
}

// awaited is a Parse or a Close that the backend has not confirmed yet.
type awaited struct {
	kind byte
	name string
	// hidden means that the client has not sent it.
	hidden bool
}

// ReportGrants implements sqldb.Poolable.
func (db *instance) ReportGrants() error {
	_, err := db.query(pooledScript)
	return err
}

// client returns the state of the client that has borrowed the backend, or nil.
func (d *driver) client() *sessionState {
	if d.Borrower() == nil {
		return nil
	}
	i := slices.IndexFunc(d.db.drivers, func(other *driver) bool { return other.Session == d.Borrower() })
	return &d.db.drivers[i].state
}

// forward queues a client's messages. A pooled backend first gets the statements that they use, unless it has them.
func (d *driver) forward(data []byte) {
	client := d.client()
	if client == nil {
		if d.state.login == nil {
			d.state.login = data
		}
		d.lazyBackend.Send(data)
		return
	}
	if d.settingsFor(client) != "" { // That query will discard the unnamed statement.
		delete(d.state.statements, "")
	}
	for m, rest, ok := wire.Next(data); ok; m, rest, ok = wire.Next(rest) {
		switch body := wire.Reader(m.Body); m.Type {
		case wire.Parse:
			name := body.Text()
			client.statements[name] = m.Bytes()
			d.prepare(name, m.Bytes(), false)
			continue
		case wire.Bind:
			body.Text() // This is the portal.
			d.provide(client, body.Text())
		case wire.Describe:
			if string(body.Take(1)) == ofStatement {
				d.provide(client, body.Text())
			}
		case wire.Close:
			if kind, name := string(body.Take(1)), body.Text(); kind == ofStatement {
				delete(client.statements, name)
				delete(d.state.statements, name)
			}
			d.awaited = append(d.awaited, awaited{kind: wire.Close})
		case wire.Query: // It discards the unnamed statement.
			delete(d.state.statements, "")
		}
		d.lazyBackend.Send(m.Bytes())
	}
}

// ofStatement begins a Describe or a Close that is not about a portal.
const ofStatement = "S"

// provide makes a name stand for the client's statement, or for none if it has none.
func (d *driver) provide(client *sessionState, name string) {
	switch parse := client.statements[name]; {
	case parse == nil:
		d.closeStatement(name)
	case !bytes.Equal(parse, d.state.statements[name]):
		d.prepare(name, parse, true)
	}
}

func (d *driver) prepare(name string, parse []byte, hidden bool) {
	d.closeStatement(name) // Another client may have used the name.
	d.lazyBackend.Send(parse)
	d.state.statements[name], d.awaited = parse, append(d.awaited, awaited{wire.Parse, name, hidden})
}

func (d *driver) closeStatement(name string) {
	d.lazyBackend.Send(wire.New(wire.Close, ofStatement+name).Bytes())
	delete(d.state.statements, name)
	d.awaited = append(d.awaited, awaited{wire.Close, name, true})
}

// track notes what a backend's message says about its state, and reports whether that is not for the client.
func (d *driver) track(m wire.Message) (hidden bool) {
	client := d.client()
	switch body := wire.Reader(m.Body); {
	case m.Type == wire.ParameterStatus:
		name, value := body.Text(), body.Text()
		if d.state.parameters[name] = value; client != nil {
			client.parameters[name] = value
		}
	case client == nil:
	case (m.Type == wire.ParseComplete || m.Type == wire.CloseComplete) && len(d.awaited) > 0:
		hidden, d.awaited = d.awaited[0].hidden, d.awaited[1:]
	case m.Type == wire.CommandComplete:
		if tag := body.Text(); strings.HasPrefix(tag, "DEALLOCATE") || tag == "DISCARD ALL" {
			clear(d.state.statements)
		}
	case m.Type == wire.ReadyForQuery: // The backend has skipped the rest after an error.
		for _, skipped := range d.awaited {
			if delete(d.state.statements, skipped.name); skipped.kind == wire.Parse && !skipped.hidden {
				delete(client.statements, skipped.name)
			}
		}
		d.awaited = nil
	}
	return hidden
}

// adoptClient logs a new pooled backend in, and gives it the settings of the client that has borrowed it.
func (d *driver) adoptClient(wall, monotonic time.Duration) error {
	client := d.client()
	if client == nil || len(d.input) == 0 {
		return nil
	}
	if d.state.login == nil {
		d.state.login = client.login
		if err := d.runUnseen(client.login, wall, monotonic); err != nil {
			return err
		}
	}
	if settings := d.settingsFor(client); settings != "" {
		return d.runUnseen(wire.New(wire.Query, settings).Bytes(), wall, monotonic)
	}
	return nil
}

// settingsFor returns the statements that give the backend a client's settings.
func (d *driver) settingsFor(client *sessionState) (settings string) {
	for _, name := range trackedParameters {
		if value := client.parameters[name]; value != d.state.parameters[name] {
			settings += fmt.Sprintf("SET %s = %s;", name, literal(value))
		}
	}
	return settings
}

// runUnseen lets the backend answer the pooler's own request, ahead of the client's.
func (d *driver) runUnseen(request []byte, wall, monotonic time.Duration) error {
	queued := d.input
	d.input = request
	turn, err := d.run(wall, monotonic, 0)
	d.input = queued
	if _, idle := firstRowIfIdle(turn.Output); err != nil || !idle {
		return errors.Join(fmt.Errorf("the pooler's connection was not set up: %q", turn.Output), err)
	}
	for m, rest, ok := wire.Next(turn.Output); ok; m, rest, ok = wire.Next(rest) {
		if body := wire.Reader(m.Body); m.Type == wire.ParameterStatus {
			name, value := body.Text(), body.Text()
			d.state.parameters[name] = value
		}
	}
	return nil
}
