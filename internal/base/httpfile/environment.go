package httpfile

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"locksim/internal/base/textfile"
)

const sharedEnvironment = "$shared"

var (
	// environmentFiles are JetBrains' files of variables. The later one wins.
	environmentFiles = []string{"http-client.env.json", "http-client.private.env.json"}
	// localEnvironments are preferred in this order, since the service runs with a developer's settings.
	localEnvironments = []string{"local", "localhost", "dev", "development", "test"}
)

// fromEnvironment looks for a variable that a .http file does not define itself.
func (s *source) fromEnvironment(name string) (string, error) {
	if s.environment == nil && s.path != "" {
		if err := s.readEnvironment(); err != nil {
			return "", fmt.Errorf("{{%.60s}}: %w", name, err)
		}
	}
	value, found := s.environment[name]
	if !found {
		return "", fmt.Errorf("{{%.60s}} %w: want a line such as @name = value, or %s. %s", name, errUndefined, Caller, howToUseResponse)
	}
	s.definitions[name] = []*definition{{value: value}} // It may refer to other variables.
	return s.valueOf(name, s.definitions[name][0])
}

func (s *source) readEnvironment() error {
	all := map[string]map[string]string{}
	for _, name := range environmentFiles {
		text, err := textfile.ReadFile(s.beside(name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		if !gjson.Valid(text) || !gjson.Parse(text).IsObject() {
			return fmt.Errorf(`%s is malformed: want JSON such as {"dev": {"host": "localhost"}}`, name)
		}
		for environment, variables := range gjson.Parse(text).Map() {
			if all[environment] == nil {
				all[environment] = map[string]string{}
			}
			for variable, value := range variables.Map() {
				all[environment][variable] = value.String()
			}
		}
	}
	s.environment = map[string]string{}
	maps.Copy(s.environment, all[sharedEnvironment])
	delete(all, sharedEnvironment)
	names := slices.Sorted(maps.Keys(all))
	if i := slices.IndexFunc(localEnvironments, func(name string) bool { return all[name] != nil }); i >= 0 {
		names = localEnvironments[i : i+1]
	}
	if len(names) > 1 {
		return fmt.Errorf("%s has the environments %.200s: want one named local, or a line such as @name = value",
			environmentFiles[0], strings.Join(names, ", "))
	}
	for _, name := range names {
		s.note("variables come from the environment %.60q of %s", name, environmentFiles[0])
		maps.Copy(s.environment, all[name])
	}
	return nil
}
