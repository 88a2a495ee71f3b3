package postgres

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// runPgDump returns the database as SQL. pg_dump connects to a relay, because its backend runs only when it is given turns.
func (db *instance) runPgDump() (string, error) {
	binaries, folder := db.server.Folders()
	listener, err := net.Listen("unix", filepath.Join(folder, ".s.PGSQL.5433"))
	if err != nil {
		return "", err
	}
	relayed := make(chan error, 1)
	go func() { relayed <- db.relay(listener) }()

	var messages strings.Builder
	cmd := exec.Command(filepath.Join(binaries, "pg_dump"), "--host", folder, "--port=5433", "--username=postgres",
		"--no-owner", "--no-acl", "postgres")
	cmd.Env, cmd.Stderr = []string{"PATH=" + os.Getenv("PATH")}, &messages
	script, err := cmd.Output()
	if err = errors.Join(err, listener.Close(), <-relayed); err != nil {
		return "", fmt.Errorf("%s, which keeps the tables that a program creates: %w %.500s", cmd.Path, err, &messages)
	}
	return string(script), nil
}

func (db *instance) relay(listener net.Listener) error {
	client, err := listener.Accept()
	if errors.Is(err, net.ErrClosed) {
		return nil // pg_dump has failed, and says why.
	} else if err != nil {
		return err
	}
	defer client.Close()
	backend, err := db.server.Connect(0)
	if err != nil {
		return err
	}
	for buffer := make([]byte, 1<<16); ; {
		n, err := client.Read(buffer)
		if backend.Send(buffer[:n]); err == io.EOF {
			err = backend.Hangup()
		}
		if err != nil {
			return err
		}
		turn, err := backend.Run(db.wall, 0)
		if err != nil || turn.Exited && len(turn.Output) == 0 {
			return err
		}
		if _, err := client.Write(turn.Output); err != nil || turn.Exited {
			return err
		}
	}
}
