package protocol

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

const vacatePrefix = "vacates="

// Vacating returns the protocol option with which the requests of some shape, origin or imprint release a lock by writing to its key.
func Vacating(code string) string { return vacatePrefix + code }

// Vacates reports whether a request is one of those.
func Vacates(client Client, r *evidence.Request) bool {
	return slices.ContainsFunc(client.Options(), func(option string) bool {
		code, found := strings.CutPrefix(option, vacatePrefix)
		return found && (code == r.Shape || code == r.Origin() || code == r.Imprint())
	})
}
