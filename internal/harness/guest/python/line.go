package python

import (
	"errors"
	"fmt"
	"strings"
)

// commandLine is the part of Python's command line that precedes the program's arguments.
type commandLine struct {
	options []string
	// mode is -m if target is a module, -c if it is code, and "" if it is a script.
	mode, target string
	// length is the number of its words.
	length int
}

// parseLine reads options as Python does: several may share a word, and the last may have its value there too.
func parseLine(words []string) (line commandLine, err error) {
	for line.length < len(words) {
		word := words[line.length]
		line.length++
		if !strings.HasPrefix(word, "-") {
			line.target = word
			return line, nil
		}
		for letters := word[1:]; letters != ""; {
			option, value := "-"+letters[:1], letters[1:]
			letters = value
			if strings.Contains("mcWX", option[1:]) {
				if letters = ""; value == "" && line.length < len(words) {
					value = words[line.length]
					line.length++
				}
			}
			switch option {
			case "-m", "-c":
				if line.mode, line.target = option, value; value == "" {
					return line, fmt.Errorf("python %s: want a value", option)
				}
				return line, nil
			case "-W", "-X":
				line.options = append(line.options, option, value)
			case "-b", "-B", "-O", "-q", "-s", "-S", "-u":
				line.options = append(line.options, option)
			case "-I": // The bootstrap needs its own variables, and the user's are not inherited anyway.
				line.options = append(line.options, "-s")
			case "-E", "-P":
			default:
				return line, fmt.Errorf("python %s is not supported: want the options -b, -B, -E, -I, -O, -P, -q, -s, -S, -u, -W or -X", word)
			}
		}
	}
	return line, errors.New("the command names no Python program: want a script, -m MODULE or -c CODE")
}
