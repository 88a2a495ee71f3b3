package consul_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"locksim/internal/harness/evidence"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

const casesFile = "testdata/cases.txt"

func TestModelMatchesRecordedCases(t *testing.T) { differential(t, "").Replay(t, casesFile) }

func TestRealServerMatchesModel(t *testing.T) {
	d := differential(t, startConsul(t))
	d.Record(t, casesFile, *update)
	d.Explore(t, 80)
}

func differential(t *testing.T, port string) wiretest.Differential {
	played := 0
	return wiretest.Differential{
		Unrelated: []string{"stale read", "missing Consul key", "an earlier run"},
		Model: func(requests []string) (replies []string, log *evidence.Log) {
			log = simulate(t, "", func(p *guesttest.Process) { replies = play(dial(t, p, "n2"), "root", requests) })
			return replies, log
		},
		Real: func(requests []string) []string {
			dial, hangUp := wiretest.Dialer(t, "tcp", "127.0.0.1:"+port)
			defer hangUp()
			played++
			return play(newClient(t, dial()), fmt.Sprint("root", played), requests)
		},
	}
}

var (
	modifyIndex = regexp.MustCompile(`,"ModifyIndex":(\d+)`)
	errorText   = regexp.MustCompile(`,"What":"(\\.|[^"])*"`)
)

// play sends requests whose paths are below /v1/. In them, ~ is a new name, $1 the first session, and $index the last
// ModifyIndex that was read. The text of an error does not count.
func play(c *client, root string, requests []string) (replies []string) {
	r := &recorder{client: c, names: map[string]string{"0": "0"}}
	c.newSession("") // The last changes of keys and of sessions then have different indexes, as after any earlier sequence.
	c.call("PUT /v1/kv/" + root)
	const unknownSession = "00000000-0000-0000-0000-000000000000"
	index, sessions := "0", []string{}
	for _, request := range requests {
		ids := append(sessions, unknownSession, unknownSession, unknownSession)
		values := strings.NewReplacer("~", root, "$index", index, "$1", ids[0], "$2", ids[1], "$3", ids[2])
		c.call(values.Replace(strings.Replace(request, " ", " /v1/", 1)))
		if strings.HasPrefix(request, "PUT txn") { // For a write that changes nothing, Consul 1.7 reports one that it does not store.
			c.body = modifyIndex.ReplaceAllString(c.body, "")
		}
		if match := modifyIndex.FindStringSubmatch(c.body); match != nil {
			index = match[1]
		}
		if c.status != http.StatusOK && c.status != http.StatusConflict {
			c.body = ""
		} else if strings.Contains(request, "session/create") {
			sessions = append(sessions, sessionID.FindString(c.body))
		}
		c.body = strings.ReplaceAll(errorText.ReplaceAllString(c.body, ""), root, "~")
		r.text.Reset()
		r.note("")
		replies = append(replies, strings.TrimSpace(r.text.String()))
	}
	return replies
}
