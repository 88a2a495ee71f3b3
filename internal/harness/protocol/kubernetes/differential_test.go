package kubernetes_test

import (
	"cmp"
	"fmt"
	"slices"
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
			log = simulate(t, func(p *guesttest.Process) { replies = playSequence(simulatedServer(p), "s-", requests) })
			return replies, log
		},
		Real: func(requests []string) []string {
			played++
			return playSequence(real, fmt.Sprint("s", played, "-"), requests)
		},
	}
}

// playSequence sends requests like those of the transcript. In them, ~ is a new prefix, $first and $last are the
// resource versions in the first and the last reply that had one, and $uid is the last UID.
func playSequence(send server, prefix string, requests []string) (replies []string) {
	var first, last, uid string
	var versions []string
	for _, request := range requests {
		words := strings.SplitN(strings.NewReplacer("~", prefix, "$first", first, "$last", last, "$uid", uid).Replace(request)+" ", " ", 3)
		status, response := send(words[0], leases+words[1], words[2])
		object := gjson.Parse(response)
		detail := object.Get("reason").Str
		if version := object.Get("metadata.resourceVersion").Str; version != "" {
			first, last, uid, versions = cmp.Or(first, version), version, object.Get("metadata.uid").Str, append(versions, version)
			content := object.Get("{spec,metadata.labels,metadata.annotations,metadata.finalizers}|@ugly").Raw
			detail = fmt.Sprintf("v%d %s", slices.Index(versions, version)+1, content)
		}
		replies = append(replies, strings.TrimSpace(status+" "+detail))
	}
	return replies
}
