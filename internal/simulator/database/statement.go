package database

import (
	"encoding/json"
	"fmt"
	"strings"
)

// Kind is what a statement does, as far as its text tells. A call with several has the last kind in this list.
type Kind uint8

// The kinds of statement.
const (
	// Plain statements set up a session, frame a transaction, or have an answer that must be new, such as the time or an ID.
	Plain Kind = iota
	Query
	// Insert adds rows, and fails if they exist. Upsert does not fail.
	Insert
	Upsert
	Update
	Delete
	Truncate
	// Drop removes a part of the schema, and Define changes it in any other way.
	Drop
	Define
	// Lock takes or releases a lock, or is in a transaction that has locked rows.
	Lock
)

// Statement is a call of a program, with the server's answer.
type Statement struct {
	Shape string `json:"shape"`
	Kind  Kind   `json:"kind"`
	// Output holds what the server has sent for each part of the call, and Reply is that in a few words.
	Output [][]byte `json:"output"`
	Reply  string   `json:"reply"`
	// InTransaction means that it has left one open.
	InTransaction bool `json:"in_transaction,omitempty"`
	// AtExit means that it comes after the program's work, and not before.
	AtExit bool `json:"at_exit,omitempty"`

	// Sent is the number of the moment at which it was sent.
	Sent int `json:"-"`
	// Table is the one whose rows it changes, or "".
	Table string `json:"-"`
	// FetchesID means that it asks for the key that the last insert has generated.
	FetchesID bool `json:"-"`
}

// FormatStartUp returns the [Setup.StartUp] that plays some statements back.
func FormatStartUp(statements []*Statement) string {
	var text strings.Builder
	for _, s := range statements {
		if err := json.NewEncoder(&text).Encode(s); err != nil {
			panic(err) // Every statement has an encoding.
		}
	}
	return text.String()
}

// ParseStartUp reverses [FormatStartUp].
func ParseStartUp(text string) (statements []*Statement, err error) {
	for decoder := json.NewDecoder(strings.NewReader(text)); decoder.More(); {
		s := &Statement{}
		if err := decoder.Decode(s); err != nil {
			return nil, fmt.Errorf("start-up: %w: want it as simrun test saved it", err)
		}
		statements = append(statements, s)
	}
	return statements, nil
}
