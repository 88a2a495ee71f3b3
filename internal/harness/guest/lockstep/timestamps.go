package lockstep

import (
	"bytes"
	"regexp"
)

// timestamp matches the time of day in a log line or an HTTP response, with the date before it.
var timestamp = regexp.MustCompile(
	`(\d{4}[-/]\d\d[-/]\d\d[T ]|\w{3} \d\d?, \d{4} |\w{3}, \d\d \w{3} \d{4} )?\d\d?:\d\d:\d\d([.,]\d+)?(\pZ[AP]M)?`)

// withoutTimestamps returns a request with question marks in place of each timestamp. A response keeps the length that it states.
func withoutTimestamps(r request) *request {
	r.Data = timestamp.ReplaceAllFunc(r.Data, func(text []byte) []byte {
		if r.Op == "write" {
			return bytes.Repeat([]byte("?"), len(text))
		}
		return []byte("??:??:??")
	})
	return &r
}
