package protocol

import (
	"fmt"
	"strconv"
	"strings"

	"locksim/internal/harness/evidence"
)

// A pool is a semaphore that stores its free permits: as tokens in a list, or as a number that holders count down.

const poolPrefix = "pool="

// PoolOf returns the protocol option with which the keys of a family are pools of some size.
func PoolOf(family string, size int) string { return fmt.Sprintf("%s%d,%s", poolPrefix, size, family) }

// PoolSize returns the size that some protocol options give the pool in a key, or 0 if that is none.
func PoolSize(options []string, key string) int {
	for _, option := range options {
		rest, isPool := strings.CutPrefix(option, poolPrefix)
		if !isPool {
			continue
		}
		number, family, _ := strings.Cut(rest, ",")
		if size, err := strconv.Atoi(number); err == nil && family == evidence.Family(key) {
			return size
		}
	}
	return 0
}
