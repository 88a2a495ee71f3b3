package main

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"locksim/internal/base/outfile"
	"locksim/report"
)

// report is the command that writes REPORT.md, the pages behind it, and the pictures of all.
func (a *app) report() *cobra.Command {
	check := false
	c := &cobra.Command{
		Use:    "report",
		Short:  "Regenerate REPORT.md, docs/runs and docs/pictures",
		Hidden: true,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usage("report %s: only --check may follow report", args[0])
			}
			return nil
		},
		RunE: func(c *cobra.Command, _ []string) error {
			byHand, err := pagesByHand()
			if err != nil {
				return usage("report has to run in the root of the repository: %v", err)
			}
			points, err := a.points(0)
			if err != nil {
				return err
			}
			names, tables, err := a.compareLocks(c.Context())
			if err := cmp.Or(err, interrupted(c.Context().Err())); err != nil {
				return err
			}
			files, err := report.Pages(points, report.LocksMarkdown(names, tables), byHand)
			if err != nil {
				return failed("%v", err)
			}
			stale, err := renew(files, check)
			if err != nil {
				return failed("%v", err)
			}
			if check && len(stale) > 0 {
				return &exit{exitUnexpected, "stale: " + strings.Join(stale, ", ") + "\nRegenerate them with simrun report and review the diff."}
			}
			return held(points)
		},
	}
	c.Flags().BoolVar(&check, "check", false, "write nothing; fail and list the files that are out of date")
	return c
}

// pagesByHand is the text of all pages that people write. They may show any run.
func pagesByHand() (string, error) {
	paths := []string{"README.md"}
	for _, pattern := range []string{"docs/guide/*.md", "docs/reference/*.md"} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			return "", err
		}
		paths = append(paths, found...)
	}
	var all strings.Builder
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}
		all.Write(text)
	}
	return all.String(), nil
}

// renew makes the files on disk, in the folders that have nothing else too, those that are
// wanted, by their paths. It returns which were not. With check it changes none of them.
func renew(wanted map[string]string, check bool) (stale []string, err error) {
	paths := slices.Collect(maps.Keys(wanted))
	for _, pattern := range []string{"docs/runs/*", "docs/pictures/*"} {
		old, err := filepath.Glob(pattern)
		if err != nil {
			return nil, err
		}
		paths = append(paths, old...)
	}
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		text, keep := wanted[path]
		old, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return stale, err
		}
		if keep && err == nil && string(old) == text {
			continue
		}
		stale = append(stale, path)
		switch {
		case check:
			err = nil
		case keep:
			err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), outfile.Write(path, []byte(text)))
		default:
			err = os.Remove(path)
		}
		if err != nil {
			return stale, err
		}
	}
	return stale, nil
}
