package outcome

import (
	"maps"
	"slices"
	"strings"
)

// A listing depends on keys that it does not name, and that need not exist yet.

// learnFolders files each written place under the folders above it, and under "" for a scan of everything.
func (s *Spec) learnFolders() {
	s.folders = map[string][]string{}
	for _, place := range slices.Sorted(maps.Keys(s.written)) {
		for i, letter := range place {
			if i == 0 && !IsExternal(place) || i > 0 && letter == '/' {
				s.folders[place[:i]] = append(s.folders[place[:i]], place)
			}
		}
	}
}

// placesOf returns the place of an access, and for a read the written ones that it may list.
func (s *Spec) placesOf(a Access) []string {
	if a.Writes {
		return []string{a.Place}
	}
	folder, _, _ := strings.Cut(a.Place, "?")
	return append(slices.Clip(s.folders[strings.TrimSuffix(folder, "/")]), a.Place)
}
