package main

import (
	"path/filepath"
	"slices"
	"strings"
)

// needsSoloPool reports whether a command starts a Celery worker with its default pool, whose subprocesses are not simulated.
func needsSoloPool(command []string) bool {
	at := slices.IndexFunc(command, func(word string) bool { return filepath.Base(word) == "celery" })
	namesPool := func(word string) bool {
		return strings.HasPrefix(word, "-P") || word == "--pool" || strings.HasPrefix(word, "--pool=")
	}
	return at >= 0 && slices.Contains(command[at:], "worker") && !slices.ContainsFunc(command[at:], namesPool)
}

// programArguments returns the arguments of the tested program.
func (t *programTest) programArguments() []string {
	command := t.command.Flags().Args()
	if needsSoloPool(command) {
		return slices.Concat(command[1:], []string{"--pool", "solo"})
	}
	return command[1:]
}
