package experiment

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// Profile names the faults that a lock is assumed to face.
//
// The two commands read a profile differently, and both readings are released. A search injects
// only the profile's own classes, and its Everyday has mild forms of other classes. "simrun test"
// adds the Everyday classes to every profile, because its rules depend on them.
type Profile string

// The profiles.
const (
	Everyday Profile = "everyday"
	Pauses   Profile = "pauses"
	Clocks   Profile = "clocks"
	Crashes  Profile = "crashes"
	Cuts     Profile = "cuts"
	Anything Profile = "anything"
)

// Unlimited is the size of a fault that may last for any time.
const Unlimited = time.Duration(math.MaxInt64)

// Profiles returns all profiles.
func Profiles() []Profile { return []Profile{Everyday, Pauses, Clocks, Crashes, Cuts, Anything} }

// ProfileNames lists the profiles for a message.
func ProfileNames() string {
	var names []string
	for _, p := range Profiles() {
		names = append(names, string(p))
	}
	return strings.Join(names, ", ")
}

// ParseProfile returns the profile with a name.
func ParseProfile(name string) (Profile, error) {
	if !slices.Contains(Profiles(), Profile(name)) {
		return "", fmt.Errorf("no profile %q: want one of %s", name, ProfileNames())
	}
	return Profile(name), nil
}

func (p Profile) includes(c *Class) bool { return p == Anything || p == c.Profile }

// SearchLimit returns how much of a class a search may inject into one machine in one run, or zero for none.
func (p Profile) SearchLimit(c *Class) time.Duration {
	switch {
	case c.Break.ID == "" || c.Break.TableOnly:
		return 0
	case p.includes(c):
		return cmp.Or(c.Max, Unlimited)
	case p == Everyday:
		return c.Mild
	}
	return 0
}

// AllowsInTest reports whether "simrun test" injects a class.
func (p Profile) AllowsInTest(c *Class) bool {
	return c.Test.ID != "" && (p.includes(c) || c.Profile == Everyday)
}
