//go:build unix

package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFilesAreWrittenAfterTheReaderHasLeft(t *testing.T) {
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	defer writer.Close()
	require.NoError(t, reader.Close())
	page := filepath.Join(t.TempDir(), "page.html")
	command := exec.CommandContext(t.Context(), "simrun", "run", "gc-pause", "--format", "json", "--html", page)
	command.Stdout, command.Stderr = writer, writer
	require.NoError(t, command.Run())
	require.FileExists(t, page)
}

func TestFailedOutputIsReportedAfterTheFilesAreWritten(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page.html")
	full := &canceling{then: func() error { return errors.New("the disk is full") }}
	code, said := call(t.Context(), full, "run", "gc-pause", "--format", "json", "--html", page)
	require.Equal(t, exitFailed, code)
	require.Equal(t, "simrun: writing the output: the disk is full\n", said)
	require.FileExists(t, page)
}
