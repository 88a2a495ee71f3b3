package httpfile

import (
	"regexp"
	"slices"
)

var (
	// labelledValue matches a plain value behind its JSON names if it has any, and behind the punctuation that opens it.
	labelledValue = regexp.MustCompile(`((?:"[\w$]+": ?\{?)+"?|[(,]\s*'?|[\t\n])(\w[\w@.-]{0,63})`)
	alphanumerics = regexp.MustCompile(`[[:alnum:]]+`)
)

// peerReach is how many bytes around a value are searched for its peers.
const peerReach = 4096

// PeersIn guesses which values of some seed data could stand in its place, the nearest first. They have the same punctuation, within
// and before them, as the values of one column do in an INSERT, a COPY or JSON.
func (f Field) PeersIn(data string) (peers []string) {
	offsets := f.OffsetsIn(data)
	if len(offsets) == 0 {
		return nil
	}
	matches := labelledValue.FindAllStringSubmatch(data[max(0, offsets[0]-peerReach):min(len(data), offsets[0]+peerReach)], -1)
	own := slices.IndexFunc(matches, func(m []string) bool { return m[2] == f.Value })
	shapeOf := func(m []string) string { return m[1] + alphanumerics.ReplaceAllString(m[2], "x") }
	for distance := 1; own >= 0 && distance < len(matches); distance++ {
		for _, i := range []int{own + distance, own - distance} {
			isAlike := 0 <= i && i < len(matches) && shapeOf(matches[i]) == shapeOf(matches[own])
			if isAlike && matches[i][2] != f.Value && !slices.Contains(peers, matches[i][2]) {
				peers = append(peers, matches[i][2])
			}
		}
	}
	return peers
}
