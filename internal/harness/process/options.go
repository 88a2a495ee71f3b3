package process

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/evidence"
)

// Options say how a program is run and how its requests are interpreted.
type Options struct {
	Args []string
	// Env holds NAME=value pairs. A later one replaces an earlier one.
	Env []string
	// Lock selects the keys of the lock. If it is empty, the markers do.
	Lock evidence.Patterns
	// Data selects the data that the lock protects. If it is empty, that is
	// whatever the program writes while it holds the lock.
	Data evidence.Patterns
	// Ignored selects data that is exempt from every check.
	Ignored evidence.Patterns
	// Helpers selects keys that are neither lock nor data.
	Helpers evidence.Patterns
	// Voters names the independent servers of a lock that needs a majority.
	Voters []string
	// Protocol holds the protocol options that are on, such as "cluster".
	Protocol []string
	// Unmarked means that the program logs no markers, so that its holds are
	// inferred from its requests for the keys in Lock.
	Unmarked bool
	// Careful ends a process as soon as its lease is over by its own clock.
	Careful bool
	// Native selects the native runtime, whatever the path is. It may then be a command in PATH.
	Native bool
	// Init means that the program runs under an init process, and not as PID 1.
	Init bool
	// Pace is the number of futile attempts after which a process is slowed down, or 0 for never.
	Pace int
}

// Judges reports whether the user leaves writes to a key to be checked.
func (o *Options) Judges(key string) bool {
	return !o.Ignored.MatchData(key) && (len(o.Data) == 0 || o.Data.MatchData(key))
}

func (o *Options) lists() map[string]*[]string {
	return map[string]*[]string{
		"arg": &o.Args, "env": &o.Env, "protocol": &o.Protocol, "voter": &o.Voters,
		"lock": (*[]string)(&o.Lock), "data": (*[]string)(&o.Data), "helper": (*[]string)(&o.Helpers),
		"ignore-data": (*[]string)(&o.Ignored),
	}
}

func (o *Options) switches() map[string]*bool {
	return map[string]*bool{"unmarked": &o.Unmarked, "careful": &o.Careful, "native": &o.Native, "init": &o.Init}
}

// formatName writes the options as a URL query behind the path, so that the
// whole is one word of a script.
func formatName(path string, o Options) string {
	query := url.Values{}
	for name, list := range o.lists() {
		query[name] = *list
	}
	for name, on := range o.switches() {
		if *on {
			query.Set(name, "true")
		}
	}
	if o.Pace > 0 {
		query.Set("pace", strconv.Itoa(o.Pace))
	}
	encoded := query.Encode()
	if encoded == "" && !strings.ContainsAny(path, "?;# \t\n") {
		return path
	}
	return strings.ReplaceAll(url.PathEscape(path), "%2F", "/") + "?" + encoded
}

// ParseName splits the name of a program in a script, such as
// "./worker?arg=-v&env=TTL=5s", into its path and its options.
func ParseName(name string) (path string, o Options, err error) {
	path, encoded, found := strings.Cut(name, "?")
	if !found {
		return name, o, nil
	}
	query, err := url.ParseQuery(encoded)
	if err == nil {
		path, err = url.PathUnescape(path)
	}
	if err != nil {
		return "", o, fmt.Errorf("program %s: %w", name, err)
	}
	for _, key := range slices.Sorted(maps.Keys(query)) {
		if list, ok := o.lists()[key]; ok {
			*list = query[key]
		} else if on, ok := o.switches()[key]; ok {
			*on = query.Get(key) != "false"
		} else if key == "pace" {
			if o.Pace, err = strconv.Atoi(query.Get(key)); err != nil || o.Pace < 0 {
				return "", o, fmt.Errorf("program %s: pace=%q: want a number of attempts, or 0 for none", path, query.Get(key))
			}
		} else {
			known := slices.Concat(slices.Sorted(maps.Keys(o.lists())), slices.Sorted(maps.Keys(o.switches())), []string{"pace"})
			return "", o, fmt.Errorf("program %s: no option %q: want one of %s", path, key, strings.Join(known, ", "))
		}
	}
	return path, o, nil
}
