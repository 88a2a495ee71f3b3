package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"locksim/internal/base/httpfile"
	"locksim/internal/base/testfile"
	"locksim/internal/harness"
	"locksim/internal/harness/process"
)

// maxRivals bounds the programs of --rival, each of which is raced against each.
const maxRivals = 8

// parseRivals reads the values of --rival, so that a mistake shows before anything is built.
func parseRivals(arguments []string) (rivals []testfile.Rival, err error) {
	if n := len(arguments); n > maxRivals {
		return nil, usage("--rival: %d programs: want at most %d, since each is raced against each", n, maxRivals)
	}
	for _, argument := range arguments {
		rival, err := parseRival(argument)
		if err != nil {
			return nil, err
		}
		if info, err := os.Stat(rival.Path(".")); err != nil || !info.IsDir() {
			return nil, usage("--rival %s: dir %s: want a folder", rival.Title(), rival.Dir)
		}
		rivals = append(rivals, rival)
	}
	return rivals, nil
}

// loadRivals adds some programs to a test, and gives every program its title.
func (t *programTest) loadRivals(ctx context.Context, rivals []testfile.Rival, test *harness.Test) error {
	seen := map[string]int{}
	title := func(text string) string {
		seen[text]++
		if seen[text] > 1 {
			return fmt.Sprintf("%s (%d)", text, seen[text])
		}
		return text
	}
	if len(rivals) > 0 {
		test.Program.Title = title(strings.Join(t.command.Flags().Args(), " "))
	}
	for _, rival := range rivals {
		program, err := t.loadRival(ctx, rival, test.Program.Env)
		if err != nil {
			return usage("--rival %s: %v", rival.Title(), err)
		}
		program.Title = title(rival.Title())
		test.Rivals = append(test.Rivals, program)
	}
	return nil
}

// parseRival reads a program or a command, or else a mapping as locksim.yaml has it.
func parseRival(argument string) (testfile.Rival, error) {
	if strings.HasPrefix(strings.TrimSpace(argument), "{") {
		rival, err := testfile.ParseRival(argument)
		if err != nil {
			return rival, usage("--rival %.80q: %v", argument, err)
		}
		return rival, nil
	}
	words, err := setupWords("--rival", argument)
	if err != nil || isSetupCommand(words) {
		return testfile.Rival{Command: words}, err
	}
	return testfile.Rival{Program: words[0], Args: words[1:]}, nil
}

// loadRival gives a rival the flags that are about the keys and the markers, and its own variables after those of the test.
func (t *programTest) loadRival(ctx context.Context, rival testfile.Rival, env []string) (process.Program, error) {
	options := t.running
	options.Env, options.Native, options.Command = slices.Concat(env, rival.Env), false, rival.Program == ""
	reader := httpfile.Reader{Env: options.Env, Environments: t.application.environments, Secrets: &t.secrets}
	for _, request := range rival.Requests {
		if _, err := os.Stat(rival.Path(request)); err == nil {
			request = rival.Path(request)
		}
		if err := reader.Read(request); err != nil {
			return process.Program{}, fmt.Errorf("request %.80q: %w", request, err)
		}
	}
	for _, note := range reader.Notes {
		t.warn("--rival %s: %s", rival.Title(), note)
	}
	words := slices.Concat(rival.Command, rival.Args)
	if needsSoloPool(words) {
		t.warn("Celery's prefork pool needs subprocesses, so %s is tested with --pool solo", rival.Title())
	}
	switch {
	case rival.Program != "":
		words = slices.Insert(words, 0, rival.Path(rival.Program))
	case rival.Dir != "":
		words = slices.Insert(words, 0, "sh", "-c", `cd -- "$0" && exec "$@"`, rival.Dir)
	}
	options.Args, options.Requests = argumentsOf(words), reader.Requests()
	return t.load(ctx, words[0], options)
}
