package sqldb

import (
	"cmp"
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
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/sqldb/sqltext"
	"locksim/internal/harness/protocol/sqldb/stepped"
	"locksim/internal/simulator/database"
)

// Call is one request: what the server answers as a whole.
type Call struct {
	*evidence.Request
	client protocol.Client
	server *Server
	// Tokens holds the statements that it executes, and identity their full text.
	Tokens   sqltext.Tokens
	identity string
	// next is the argument of [Call.ShowNext] until its statement is added.
	next string
	// written is the client's wall clock when the program made the call.
	written time.Duration
	// Rejected means that its reply is an injected error.
	Rejected bool
	// RejectedAs is the kind of that error.
	RejectedAs fault.Mode
	// lacksSetting means that its session lacks a SET that its client had sent on a connection which has broken.
	lacksSetting bool
	// HasTimeout means that the server has run it under a statement timeout, and HasLockTimeout under one for each wait.
	HasTimeout, HasLockTimeout bool
	// Background means that a driver sends it to watch the server. It crosses the network, but is no request of the program.
	Background bool
	// Repeats is the earlier call whose reply the server has only sent again, or nil.
	Repeats *Call
	// Played is the recorded call whose answer it gets without being executed, or nil. playedParts counts what it has got of that.
	Played      *database.Statement
	playedParts int
	// statement is its record in a building run, or nil.
	statement *database.Statement
	// User is the one that a login is for.
	User string
	// Ranked replaces [sqltext.Tokens.RankedOperands] for a product whose tokens do not show what is compared as text.
	Ranked func(column string) []sqltext.Operand
	// Zoned is like Tokens, for a product in whose tokens the server's time in UTC is that of the session. It may be nil.
	Zoned sqltext.Tokens
	// Zone is the time zone of its session, or "" if the product does not tell.
	Zone string
	// Tries means that it asks for a named lock without waiting, although its tokens do not say so.
	Tries bool
	// Detail is for the product.
	Detail any

	// The remaining fields are what the server has reported so far.

	reads  []Report
	grants []Grant
	seams  []stepped.Seam
	// consulted caches the result of sources.
	consulted sqltext.Tokens
	// ReturnedRows and changedRows mean that there was at least one such row.
	ReturnedRows, changedRows bool
	// ResultRows counts the returned ones, if the product is [Scanning].
	ResultRows int
	// HasLongValues means that their types let a few of them fill a socket's buffers.
	HasLongValues bool
	// replacedRows counts those that it has updated or deleted.
	replacedRows int
	// changedTables holds the tables of its changes, and of those whose deferred triggers it has run.
	changedTables []*Table
	// changed holds its changes in order, whether or not they get committed.
	changed []change
	// commits holds those that it has committed, whichever call has made them.
	commits []change
	// precedesError means that a later call of its transaction has got an injected error.
	precedesError bool
	// obstacles is set when it first waits for a row, or has ended if it never waits.
	obstacles *obstacles
	// transaction holds the calls of its transaction, up to itself. It is set when it has ended.
	transaction []*Call
	// batch is set when it has ended.
	batch lockBatch
	// LacksSnapshot means that a real server may read the parts of its result at different times.
	LacksSnapshot bool
	// UnlocksMisses means that it keeps no lock on the rows and gaps that it passes. It is set only with [Call.SearchesRivalsBatch].
	UnlocksMisses bool
	// Seeks holds the values that it looks for without a snapshot or a unique key. A rival may move one to a row that it has passed.
	Seeks Row
	// Joined holds the tables that it reads, and that its Tokens do not name.
	Joined []*Table
	// ShowsOrder means that its result tells which of several rows is first, although its tokens do not say so.
	ShowsOrder bool
	// NewestBy is the only column by which it picks the last row, if its tokens do not say so.
	NewestBy string
	// UsesCalendar means that it goes by a part of a date, although its tokens do not say so.
	UsesCalendar bool
	// NotOwner means that it released a named lock that its session did not have.
	NotOwner bool
}

// Disconnect is the purpose of the call with which a client says goodbye.
const Disconnect = "disconnect"

// NewCall begins a call. Its purpose describes it unless it gets a statement.
func (c *Conn) NewCall(purpose string, from guest.Caller) *Call {
	name := c.server.product.Name
	call := &Call{client: c.client, server: c.server, Request: &evidence.Request{
		Server: name, Service: name, Text: purpose, Shape: purpose, Caller: from, Connected: c.opened,
		Farewell: purpose == Disconnect,
	}}
	call.written = call.clientClock()
	return call
}

func (c *Call) clientClock() time.Duration {
	return protocol.Epoch + c.client.Process().Machine().Read(clock.Wall)
}

func (c *Call) verb() string {
	verb, _, _ := strings.Cut(c.Shape, " ")
	return strings.ToUpper(verb)
}

// Add adds a statement. Filled is its SQL with the values in place of the parameters.
func (c *Call) Add(sql, filled string) { c.AddTokens(c.server.product.Split(sql), filled) }

// AddTokens is Add for a statement that has been split already.
func (c *Call) AddTokens(tokens sqltext.Tokens, filled string) {
	shown := withoutColumns(cmp.Or(c.next, filled))
	if c.identity != "" {
		c.Tokens, c.identity, shown = append(c.Tokens, ";"), c.identity+"; ", c.Excerpt+"; "+shown
	}
	c.Excerpt, c.next = Shorten(shown, maxText), ""
	c.Tokens, c.identity = append(c.Tokens, tokens...), c.identity+filled
	c.consulted = nil
	c.Shape, c.Text = c.Tokens.String(), Shorten(c.identity, maxText)
	if c.server.hasPeers { // One line may send the same statement to each database.
		c.Shape += " @" + c.Server
	}
}

// maxText is how many characters of its statements a call keeps.
const maxText = 240

// ShowNext gives a more readable text to the statement that is added next.
func (c *Call) ShowNext(filled string) { c.next = filled }

var plainColumns = regexp.MustCompile(`^(?i)(SELECT [^,()';]+,)[^()';]*?( FROM )`)

// withoutColumns cuts the list of columns from a long query. ORMs name each one, which leaves no room for the condition and FOR UPDATE.
func withoutColumns(sql string) string {
	if len(sql) <= maxText {
		return sql
	}
	return plainColumns.ReplaceAllString(sql, "$1 ...$2")
}

// ReturnRow keeps the first row of the result as the reply.
func (c *Call) ReturnRow(values []string) {
	if !c.ReturnedRows {
		c.Reply, c.ReturnedRows = listValues(values), true
	}
}

// ShowRow keeps a more readable form of that row.
func (c *Call) ShowRow(values []string) { c.Items = listValues(values) }

func listValues(values []string) string {
	for i, value := range values {
		values[i] = Display(value)
	}
	return Shorten(strings.Join(values, ", "), 60)
}

// Fail keeps an error as the reply.
func (c *Call) Fail(message string) {
	c.Reply, c.Items, c.Failed = "ERROR "+Shorten(message, 80), "", true
}

// ClassBadValue begins the SQLSTATE of a data exception.
const ClassBadValue = "22"

// RowsRead returns the keys of the rows of a table that the call has read.
func (c *Call) RowsRead(t *Table) (keys []string) {
	for _, read := range c.reads {
		if read.table == t {
			keys = append(keys, read.key)
		}
	}
	return keys
}

// ReadsIndirectly reports whether the call names a view or a routine that queries a table.
func (c *Call) ReadsIndirectly(t *Table) bool { return c.Tokens.Has(t.readers...) }

// names reports whether the call's text has a table's name and each value of a row's key.
func (c *Call) names(t *Table, key string) bool {
	_, values, _ := strings.Cut(key, "/")
	absent := func(value string) bool { return !strings.Contains(c.identity, value) }
	return c.Tokens.Has(t.Name) && !slices.ContainsFunc(strings.Split(values, ","), absent)
}

func (c *Call) addKey(key string) {
	if !slices.Contains(c.Keys, key) {
		c.Keys = append(c.Keys, key)
	}
}

func (c *Call) addEffect(e evidence.Effect) {
	c.addKey(e.Key)
	c.Effects = append(c.Effects, e)
}

// touch adds a Read of a key on which the call has no effect yet.
func (c *Call) touch(key string) {
	if !slices.ContainsFunc(c.Effects, func(e evidence.Effect) bool { return e.Key == key }) {
		c.addEffect(evidence.Effect{Kind: evidence.Read, Key: key})
	}
}

// Display formats a value of unknown type. Short binary values appear as integers.
func Display(value string) string {
	switch {
	case utf8.ValidString(value) && !strings.ContainsFunc(value, unicode.IsControl):
		return value
	case len(value) <= 8:
		padded := append(make([]byte, 8-len(value)), value...)
		return strconv.FormatInt(int64(binary.BigEndian.Uint64(padded)), 10)
	}
	return fmt.Sprintf(`\x%x`, value)
}

// Shorten cuts a text after some characters.
func Shorten(text string, limit int) string {
	if utf8.RuneCountInString(text) <= limit {
		return text
	}
	return fmt.Sprintf("%.*s...", limit, text)
}
