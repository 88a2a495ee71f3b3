package search

import (
	"slices"
	"time"

	"locksim/internal/experiment"
)

// Profile is what can go wrong at worst where a lock is to run: the assumptions under
// which the question "is it safe?" is asked.
type Profile struct {
	// Name is how the command line calls it.
	Name string
	// limits holds, for each class that is allowed, how much of it one machine may get in one run.
	limits limitsByClass
}

type limitsByClass = map[*experiment.Class]time.Duration

// Long is a limit for what has none: longer than any term.
const Long = experiment.Unlimited

// The profiles. docs/reference/faults.md lists the faults of each.
var (
	// Everyday has no pause or delay over half a second, and no drift over 200 parts per million.
	// Connections break and clients crash. What breaks here is a bug of the lock.
	Everyday = newProfile(experiment.Everyday)
	// Pauses: clients or their machines are paused, or a message is late, for any time.
	Pauses = newProfile(experiment.Pauses)
	// Clocks: a clock jumps, or runs 10 % off.
	Clocks = newProfile(experiment.Clocks)
	// Crashes: servers crash and come back, at once or late, or are replaced.
	Crashes = newProfile(experiment.Crashes)
	// Cuts: machines cannot reach each other, or a server hangs.
	Cuts = newProfile(experiment.Cuts)
	// Anything is all of it.
	Anything = newProfile(experiment.Anything)
)

func newProfile(p experiment.Profile) Profile {
	limits := limitsByClass{}
	for _, class := range experiment.Classes() {
		if limit := p.SearchLimit(class); limit > 0 {
			limits[class] = limit
		}
	}
	return Profile{string(p), limits}
}

// Profiles are those that have a name.
func Profiles() []Profile {
	var list []Profile
	for _, p := range experiment.Profiles() {
		list = append(list, newProfile(p))
	}
	return list
}

// Named is the profile called name.
func Named(name string) (Profile, error) {
	p, err := experiment.ParseProfile(name)
	if err != nil {
		return Profile{}, err
	}
	return newProfile(p), nil
}

// Breaks are the dangers that do harm where no more goes wrong than p allows, or keep everybody from the
// lock, but for what every lock with a term suffers from. What two of them come to together was not tried.
func (t *Table) Breaks(p Profile) []Answer {
	everybody := common(t)
	return slices.DeleteFunc(slices.Clone(t.Answers), func(a Answer) bool {
		class := a.class()
		if class == experiment.AcquirePause {
			if a.Risk { // it woke with a lock that was over, and did nothing
				return true
			}
			class = experiment.Pause
		}
		most, allowed := p.limits[class]
		if class != experiment.Contention && !allowed || a.Partitioned && p.limits[experiment.Partition] == 0 {
			return true
		}
		least := a.Two.Size
		if !a.Two.Yes || a.Data.Yes && a.Data.Size < least {
			least = a.Data.Size
		}
		harms := a.Harmful() && (!a.Sized || least <= most) && !slices.Contains(everybody, a.Name)
		return !harms && !(a.Starves && (!a.Sized || most == Long)) // how little of it starves somebody is not known
	})
}
