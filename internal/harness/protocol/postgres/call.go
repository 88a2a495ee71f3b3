package postgres

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/postgres/sqltext"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/models/redis"
)

// call is one request: the messages that the server answers with one ReadyForQuery.
type call struct {
	*evidence.Request
	client protocol.Client
	// opening is the type of its first message.
	opening byte
	// tokens holds the statements that it executes, and identity their full text.
	tokens   sqltext.Tokens
	identity string
	// written is the client's wall clock when the program made the call.
	written time.Duration
	// rejected means that its reply is to be replaced by an injected error.
	rejected bool

	// The remaining fields are what the server has reported so far.

	reads []rowReport
	// returnedRows and changedRows mean that there was at least one such row.
	returnedRows, changedRows bool
	// notOwner means that it unlocked an advisory lock that its session did not have.
	notOwner bool
}

func newCall(client protocol.Client, opening byte, from guest.Caller, connected evidence.Moment) *call {
	purpose := "prepare"
	switch opening {
	case 0:
		purpose = "connect"
	case wire.Terminate:
		purpose = "disconnect"
	}
	c := &call{client: client, opening: opening, Request: &evidence.Request{
		Server: machine, Service: machine, Text: purpose, Shape: purpose, Caller: from, Connected: connected,
	}}
	c.written = c.clientClock()
	return c
}

func (c *call) clientClock() time.Duration {
	return redis.Epoch + c.client.Process().Machine().Read(clock.Wall)
}

func (c *call) verb() string {
	verb, _, _ := strings.Cut(c.Shape, " ")
	return strings.ToUpper(verb)
}

func (c *call) add(s statement) {
	if c.identity != "" {
		c.tokens, c.identity = append(c.tokens, ";"), c.identity+"; "
	}
	c.tokens, c.identity = append(c.tokens, sqltext.Split(s.sql)...), c.identity+s.String()
	c.Shape, c.Text = c.tokens.String(), shorten(c.identity, 240)
}

// reject returns messages that make the real server fail in place of data, so
// that the transaction is aborted as after any other error.
func (c *call) reject(data []byte, complete bool) []byte {
	const invalid = "injected error"
	if c.opening == 0 || c.opening == wire.Terminate {
		return data
	}
	switch c.rejected = true; {
	case complete && c.tokens.EndsTransaction():
		return wire.New(wire.Query, "ROLLBACK").Bytes()
	case c.opening == wire.Query || c.opening == wire.FunctionCall:
		return wire.New(wire.Query, invalid).Bytes()
	}
	// After a failed Parse, the server skips all messages up to the Sync.
	return append(wire.New(wire.Parse, invalid, invalid, "\x00").Bytes(), data...)
}

// names reports whether the call's text has a table's name and each value of a row's key.
func (c *call) names(t *table, key string) bool {
	_, values, _ := strings.Cut(key, "/")
	absent := func(value string) bool { return !strings.Contains(c.identity, value) }
	return c.tokens.Has(t.Name) && !slices.ContainsFunc(strings.Split(values, ","), absent)
}

func (c *call) addKey(key string) {
	if !slices.Contains(c.Keys, key) {
		c.Keys = append(c.Keys, key)
	}
}

func (c *call) addEffect(e evidence.Effect) {
	c.addKey(e.Key)
	c.Effects = append(c.Effects, e)
}

// touch adds a Read of a key on which the call has no effect yet.
func (c *call) touch(key string) {
	if !slices.ContainsFunc(c.Effects, func(e evidence.Effect) bool { return e.Key == key }) {
		c.addEffect(evidence.Effect{Kind: evidence.Read, Key: key})
	}
}

// statement is SQL with the values of its parameters.
type statement struct {
	sql        string
	parameters []string
}

var placeholder = regexp.MustCompile(`\$\d+`)

func (s statement) String() string {
	return placeholder.ReplaceAllStringFunc(strings.Join(strings.Fields(s.sql), " "), func(name string) string {
		if n, err := strconv.Atoi(name[1:]); err == nil && 1 <= n && n <= len(s.parameters) {
			return display(s.parameters[n-1])
		}
		return name
	})
}

// display formats a value of unknown type. Short binary values appear as integers.
func display(value string) string {
	switch {
	case utf8.ValidString(value) && !strings.ContainsFunc(value, unicode.IsControl):
		return value
	case len(value) <= 8:
		padded := append(make([]byte, 8-len(value)), value...)
		return strconv.FormatInt(int64(binary.BigEndian.Uint64(padded)), 10)
	}
	return fmt.Sprintf(`\x%x`, value)
}

func shorten(text string, limit int) string {
	if utf8.RuneCountInString(text) <= limit {
		return text
	}
	return fmt.Sprintf("%.*s...", limit, text)
}
