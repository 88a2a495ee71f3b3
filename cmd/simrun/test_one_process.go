package main

import (
	"path/filepath"
	"slices"
	"strings"
)

// celeryPool reports whether a command starts a Celery worker, and returns the pool that it names, or "".
func celeryPool(command []string) (pool string, isWorker bool) {
	at := slices.IndexFunc(command, func(word string) bool { return filepath.Base(word) == "celery" })
	if at < 0 {
		return "", false
	}
	for i, word := range command[at+1:] {
		if option := command[at+i]; option == "-P" || option == "--pool" {
			pool = word
		} else if value, found := strings.CutPrefix(word, "--pool="); found {
			pool = value
		} else if value, found := strings.CutPrefix(word, "-P"); found {
			pool = value
		}
	}
	return pool, slices.Contains(command[at:], "worker")
}

// needsSoloPool reports whether a command starts a Celery worker with its default pool, prefork. Unlike
// the master of a web server, its parent process takes the jobs itself, so no child can stand for it.
func needsSoloPool(command []string) bool {
	pool, isWorker := celeryPool(command)
	return isWorker && (pool == "" || pool == "prefork" || pool == "processes")
}

// reloads reports whether a command starts Django's development server, which would serve from a subprocess and watch the sources.
func reloads(command []string) bool {
	at := slices.Index(command, "runserver")
	isDjango := at > 0 && slices.Contains([]string{"manage.py", "django-admin", "django"}, filepath.Base(command[at-1]))
	return isDjango && !slices.Contains(command, "--noreload")
}

// argumentsOf returns the arguments of a command. Of several pools, Celery takes the last.
func argumentsOf(command []string) []string {
	if needsSoloPool(command) {
		return slices.Concat(command[1:], []string{"--pool", "solo"})
	}
	if reloads(command) {
		return slices.Concat(command[1:], []string{"--noreload"})
	}
	return command[1:]
}
