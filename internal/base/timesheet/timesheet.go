// Package timesheet adds up where the real time of a test goes. It is for the progress line, and no result may depend on it.
package timesheet

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// The accounts that every test has. A real database has one under its own name.
const (
	Boots   = "booting"
	Running = "running"
)

// Sheet is safe for concurrent use. The zero value is empty.
type Sheet struct {
	mu       sync.Mutex
	accounts map[string]time.Duration
}

// Add charges an account.
func (s *Sheet) Add(account string, spent time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accounts == nil {
		s.accounts = map[string]time.Duration{}
	}
	s.accounts[account] += spent
}

// AddRun adds the sheet of a finished run. The rest of its time goes to [Running].
func (s *Sheet) AddRun(run *Sheet, total time.Duration) {
	for account, spent := range run.accounts {
		s.Add(account, spent)
		total -= spent
	}
	s.Add(Running, max(0, total))
}

// Largest returns the account with the most time, and its percentage. The account is "" if the sheet is empty.
func (s *Sheet) Largest() (account string, percent int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var total, most time.Duration
	for _, name := range slices.Sorted(maps.Keys(s.accounts)) {
		spent := s.accounts[name]
		total += spent
		if spent > most {
			account, most = name, spent
		}
	}
	return account, int(100 * most / max(1, total))
}
