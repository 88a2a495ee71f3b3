package experiment

import (
	"errors"
	"fmt"
)

// MaxShards is the most shards that a search can be split into.
const MaxShards = 32

// Shard is number No, from 1, of Of shards. The zero value is the whole search. It is the value of
// a flag, and shard files store it as JSON.
type Shard struct{ No, Of int }

// IsWhole reports whether the search is not split.
func (s Shard) IsWhole() bool { return s.Of == 0 }

// IsValid reports whether s is one of at most MaxShards shards.
func (s Shard) IsValid() bool { return 1 <= s.No && s.No <= s.Of && s.Of <= MaxShards }

// Owns reports whether a numbered piece of work belongs to the shard. Shards of different releases
// are merged, so this must not change.
func (s Shard) Owns(piece int) bool { return s.IsWhole() || piece%s.Of == s.No-1 }

// String returns "3/16", or "" for the whole search.
func (s Shard) String() string {
	if s.IsWhole() {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.No, s.Of)
}

// Set reads "3/16".
func (s *Shard) Set(text string) error {
	var read Shard
	if _, err := fmt.Sscanf(text, "%d/%d", &read.No, &read.Of); err != nil || !read.IsValid() || read.String() != text {
		return errors.New("want " + ShardForm())
	}
	*s = read
	return nil
}

// ShardForm describes the text of a shard, for a message.
func ShardForm() string { return fmt.Sprintf("a shard such as 3/16, of at most %d shards", MaxShards) }

// Type is the flag's placeholder in the help.
func (*Shard) Type() string { return "I/N" }
