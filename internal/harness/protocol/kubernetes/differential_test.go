package kubernetes_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"locksim/internal/harness/evidence"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

const casesFile = "testdata/cases.txt"

func TestModelMatchesRecordedCases(t *testing.T) { differential(t, nil).Replay(t, casesFile) }

func differential(t *testing.T, real server) wiretest.Differential {
	played := 0
	return wiretest.Differential{
		Model: func(requests []string) (replies []string, log *evidence.Log) {
			log = refined(t, func(p *guesttest.Process) { replies = playSequence(simulatedServer(t, p), "seq0-", requests) })
			return replies, log
		},
		Real: func(requests []string) []string {
			played++
			return playSequence(real, fmt.Sprint("seq", played, "-"), requests)
		},
	}
}

// playSequence sends requests like those of the transcript. In them, ~ is a new prefix, $first and $last are the
// resource versions in the first and the last reply that had one, and $uid is the last UID.
func playSequence(send server, prefix string, requests []string) (replies []string) {
	var first, last, uid string
	var seen versions
	for _, request := range requests {
		request = strings.NewReplacer("~", prefix, "$first", first, "$last", last, "$uid", uid).Replace(request)
		status, contentType, body := send.ask(request)
		if version := gjson.Get(body, "metadata.resourceVersion").Str; version != "" {
			first, last, uid = cmp.Or(first, version), version, gjson.Get(body, "metadata.uid").Str
		}
		replies = append(replies, strings.ReplaceAll(seen.normalize(status, contentType, body), prefix, "~"))
	}
	return replies
}
