package redistap

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Version is a release of Redis: major, minor and patch. The zero Version is none in particular.
type Version [3]int

// OldestVersion is the first release that can be simulated.
var OldestVersion = Version{6, 0}

// ParseVersion reads a version such as 7, 7.2 or 7.2.4.
func ParseVersion(text string) (v Version, err error) {
	invalid := fmt.Errorf("want a release of Redis from %v on, such as 7.2", OldestVersion)
	for i, part := range strings.SplitN(text, ".", len(v)) {
		n, err := strconv.ParseUint(part, 10, 16)
		if err != nil {
			return Version{}, invalid
		}
		v[i] = int(n)
	}
	if v.Before(OldestVersion) {
		return Version{}, invalid
	}
	return v, nil
}

// Before reports whether v is older than another version.
func (v Version) Before(other Version) bool {
	return cmp.Or(v[0]-other[0], v[1]-other[1], v[2]-other[2]) < 0
}

// Full returns all three numbers, as a server reports them.
func (v Version) Full() string { return fmt.Sprintf("%d.%d.%d", v[0], v[1], v[2]) }

func (v Version) String() string { return strings.TrimSuffix(v.Full(), ".0") }

// Feature is a command, or a command with options, and the release that introduced it.
type Feature struct {
	Name  string
	Since Version
}
