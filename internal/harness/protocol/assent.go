package protocol

import (
	"fmt"
	"strings"

	"locksim/internal/harness/evidence"
)

// AssentOption returns the protocol option with which a request gets another [evidence.Request.Reply], and has no effect.
// A protocol that cannot give that reply ignores it.
func AssentOption(r *evidence.Request, reply string) string {
	return fmt.Sprintf("assent=%s/%d/%s", r.Client, r.Number, reply)
}

// Assent returns the reply that such an option gives a request, which has to have been through [Client.Sending].
func Assent(client Client, r *evidence.Request) (reply string, found bool) {
	for _, option := range client.Options() {
		if strings.HasPrefix(option, "assent=") {
			return strings.CutPrefix(option, AssentOption(r, ""))
		}
	}
	return "", false
}
