package node

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// takesValue holds the options of Node.js whose value may be the next word, apart from those in [preloads].
var takesValue = []string{
	"-C", "--conditions", "--disable-warning", "--dns-result-order", "--icu-data-dir", "--max-http-header-size", "--title",
	"--unhandled-rejections", "--loader", "--experimental-loader",
}

// preloads is what the command line has Node.js load before the script. The bootstrap does that for each process.
type preloads struct {
	Require          []string `json:"require"`
	Import           []string `json:"import"`
	EnvFiles         []string `json:"envFiles"`
	OptionalEnvFiles []string `json:"optionalEnvFiles"`
}

// commandLine is the part of Node's command line that precedes the program's arguments.
type commandLine struct {
	preloads
	options []string
	script  string
	// length is the number of its words.
	length int
}

func parseLine(words []string) (line commandLine, err error) {
	lists := map[string]*[]string{
		"-r": &line.Require, "--require": &line.Require, "--import": &line.Import,
		"--env-file": &line.EnvFiles, "--env-file-if-exists": &line.OptionalEnvFiles,
	}
	for line.length < len(words) {
		word := words[line.length]
		line.length++
		name, value, hasValue := strings.Cut(word, "=")
		if !hasValue && (lists[name] != nil || slices.Contains(takesValue, name)) && line.length < len(words) {
			value, hasValue = words[line.length], true
			line.length++
		}
		switch {
		case !strings.HasPrefix(word, "-"):
			line.script = word
			return line, nil
		case slices.Contains([]string{"-e", "--eval", "-p", "--print", "--run", "--test", "--watch"}, name):
			return line, fmt.Errorf("node %s is not supported: want a script", name)
		case lists[name] != nil:
			*lists[name] = append(*lists[name], value)
		case hasValue && name != "-C":
			line.options = append(line.options, name+"="+value)
		case hasValue:
			line.options = append(line.options, name, value)
		case word != "--":
			line.options = append(line.options, word)
		}
	}
	return line, errors.New("the command names no Node.js program: want a script")
}
