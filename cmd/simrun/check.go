package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"locksim/internal/base/escape"
	"locksim/internal/base/memlimit"
	"locksim/internal/base/textfile"
	"locksim/internal/simulator/linearizability"
	"locksim/logbook"
)

// checkCommand is one invocation of simrun check.
type checkCommand struct {
	*app
	pictures
	options  logbook.Options
	judging  logbook.CheckOptions
	incident int
	format   format
	// replay is the command line, quoted for a shell.
	replay string
	// files are the names of the inputs, escaped for display.
	files []string
}

// check returns the command that judges logs and traces.
func (a *app) check() *cobra.Command {
	c := &checkCommand{app: a, format: text}
	command := &cobra.Command{
		Use:   "check FILE...",
		Short: "Check logs or a trace for lock violations",
		Long: "Check logs or a trace for lock violations. It reads JSON, logfmt, CSV, TSV, Jepsen EDN and \"lock:\" marker lines, " +
			"plain or gzipped; - is standard input. docs/guide/check-logs.md says what to log.",
		Example: "  simrun check night.jsonl\n  simrun check logs/*.log --term 30s --clocks 50ms --html night.html\n" +
			"  kubectl logs -l app=worker --prefix --tail -1 | simrun check -",
		RunE: func(command *cobra.Command, paths []string) error {
			if command.Flags().Changed("incident") && c.incident < 1 {
				return usage("--incident %d: want 1 or more", c.incident)
			}
			c.replay = again(command)
			return c.run(paths)
		},
	}
	c.addFlags(command.Flags())
	return command
}

func (c *checkCommand) run(paths []string) error {
	if err := c.judging.Validate(); err != nil {
		return usage("%v", err)
	}
	if len(paths) == 0 {
		return usage("check: want a file, such as simrun check night.jsonl, or - for standard input")
	}
	var sources []logbook.Source
	for i, path := range paths {
		if slices.Contains(paths[:i], path) {
			continue // Overlapping globs must not double every record.
		}
		source := logbook.Source{Name: "stdin", Reader: c.in}
		if path != "-" {
			file, size, err := openLog(path)
			if err != nil {
				return usage("%v", err)
			}
			defer file.Close()
			source = logbook.Source{Name: path, Reader: &progressReader{Reader: file, bar: newBar(c.err, 100), size: size}}
		}
		sources, c.files = append(sources, source), append(c.files, escape.Line(source.Name))
	}
	first, err := textfile.NewReader(sources[0].Reader)
	if err != nil {
		return usage("%s: %v", c.files[0], err)
	}
	if isTrace(first) {
		return c.checkTrace(first)
	}
	sources[0].Reader = first
	return c.checkLog(sources)
}

// isTrace reports whether in starts with the header that --trace writes.
func isTrace(in *textfile.Reader) bool {
	header, _, _ := strings.Cut(strings.TrimSpace(in.Head()), "\n")
	return strings.Contains(header, `"format"`) && strings.Contains(header, `"locksim history"`)
}

func (c *checkCommand) checkTrace(trace io.Reader) error {
	if len(c.files) > 1 || c.interpretsLog() {
		return usage("%s is a simulator trace: check it alone, and without --term, --clocks, --again or --failed-release", c.files[0])
	}
	result, err := logbook.CheckTrace(trace)
	if errors.Is(err, linearizability.ErrDisagreement) {
		return failed("the simulator failed: %v", err)
	}
	if err != nil {
		return usage("%s: %v", c.files[0], err)
	}
	return c.present(&checkResult{Result: result})
}

// interpretsLog reports whether a flag answers a question that only a log leaves open.
func (c *checkCommand) interpretsLog() bool {
	o := &c.judging
	return o.Term > 0 || o.NeverExpires || o.Clocks > 0 || cmp.Or(o.FailedRelease, o.Again, o.Unreleased) != ""
}

// A log of more than longLog records is checked under a soft memory limit of bytesPerRecord each.
const longLog, bytesPerRecord = 500_000, 540

func (c *checkCommand) checkLog(sources []logbook.Source) error {
	log, err := logbook.ReadSources(c.options, sources...)
	if inLine, ok := errors.AsType[*logbook.Error](err); ok {
		return usage("%s: %v", c.files[inLine.Source], err)
	}
	if err != nil {
		return usage("%s: %v", c.title(), err)
	}
	if log.Lines > longLog {
		defer memlimit.Set(int64(log.Lines) * bytesPerRecord)()
	}
	result, err := log.Check(c.judging)
	if err != nil {
		return failed("the simulator failed: %v", err) // The options have been validated.
	}
	return c.present(&checkResult{Result: result, log: log})
}

func (c *checkCommand) title() string {
	if len(c.files) > 4 {
		return fmt.Sprintf("%s and %d more files", c.files[0], len(c.files)-1)
	}
	return strings.Join(c.files, ", ")
}

func openLog(path string) (*os.File, int64, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err == nil && info.IsDir() {
		err = fmt.Errorf("%s is a directory: want files, such as %s/*.log", path, strings.TrimSuffix(path, "/"))
	}
	if err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	return file, info.Size(), nil
}

// progressReader shows on a terminal how much of a file has been read.
type progressReader struct {
	io.Reader
	bar          *bar
	offset, size int64
}

func (r *progressReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.offset += int64(n)
	if err != nil {
		r.bar.clear()
	} else if r.offset < r.size {
		r.bar.show(int(100 * r.offset / r.size))
	}
	return n, err
}
