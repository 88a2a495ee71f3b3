package dump

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Databases holds the settings of each database that some scripts create, connect to or alter, with their values.
type Databases map[string]map[string]string

var (
	namesDatabase = regexp.MustCompile(`(?i)^(?:CREATE\s+DATABASE|\\c(?:onnect)?(?:\s+-\S+)*)\s+(` + name + `)`)
	// alters matches a database, a setting and its value.
	alters = regexp.MustCompile(`(?is)^ALTER\s+(?:(?:ROLE|USER)\s+` + name + `\s+IN\s+)?DATABASE\s+(` + name + `)\s+` +
		`SET\s+"?([\w.]+)"?\s*(?:=|TO\b)?\s*(.*?)\s*;?$`)
	connectionString = regexp.MustCompile(`^dbname='?([^']*)'?$`)
)

// builtIn holds the databases from which a script may create the others.
var builtIn = []string{"postgres", "template0", "template1"}

// note is for each statement and each command of psql.
func (all Databases) note(text string) {
	if match := alters.FindStringSubmatch(text); match != nil {
		all.settingsOf(unquote(match[1]))[strings.ToLower(match[2])] = match[3]
	} else if match := namesDatabase.FindStringSubmatch(text); match != nil && !slices.Contains(builtIn, unquote(match[1])) {
		all.settingsOf(unquote(match[1]))
	}
}

func (all Databases) settingsOf(database string) map[string]string {
	if all[database] == nil {
		all[database] = map[string]string{}
	}
	return all[database]
}

func unquote(database string) string {
	return strings.ToLower(connectionString.ReplaceAllString(strings.Trim(database, `"`), "$1"))
}

// Unshared returns the names of the settings in which the databases differ, sorted.
func (all Databases) Unshared() []string {
	unshared := map[string]bool{}
	for _, settings := range all {
		for setting, value := range settings {
			for _, others := range all {
				if others[setting] != value {
					unshared[setting] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(unshared))
}
