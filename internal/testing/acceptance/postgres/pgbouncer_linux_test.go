package postgres

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/testing/pinned"
)

// realClient is a client of a real PgBouncer.
type realClient struct {
	t *testing.T
	net.Conn
}

func (c realClient) send(m wire.Message) {
	_, err := c.Write(m.Bytes())
	require.NoError(c.t, err)
}

func (c realClient) hangUp() { require.NoError(c.t, c.Close()) }

func (c realClient) ask(request wire.Message) (reply string) {
	c.send(request)
	var unread []byte
	for buffer := make([]byte, 4096); ; {
		n, err := c.Read(buffer)
		require.NoError(c.t, err, reply)
		unread = append(unread, buffer[:n]...)
		for m, rest, ok := wire.Next(unread); ok; m, rest, ok = wire.Next(rest) {
			switch body := wire.Reader(m.Body); {
			case m.Type == wire.DataRow:
				reply = strings.Join(body.Values(), ",")
			case m.Type == wire.ErrorResponse:
				reply = "error " + m.Field(wire.FieldCode)
			case m.Type == wire.CommandComplete && reply == "":
				reply = body.Text()
			case m.Type == wire.ReadyForQuery:
				return reply
			}
			unread = rest
		}
	}
}

// unprivileged returns a command that does not run as root, which both servers refuse.
func unprivileged(folder, program string, args ...string) *exec.Cmd {
	const nobody = 65534
	cmd := exec.Command(program, args...)
	if cmd.Dir = folder; os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return cmd
}

// serve starts a server for the rest of the test, and waits for a line of its log.
func serve(t *testing.T, cmd *exec.Cmd, ready string, stop os.Signal) {
	log, err := cmd.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		require.NoError(t, cmd.Process.Signal(stop))
		_, err := io.Copy(io.Discard, log)
		require.NoError(t, err)
		t.Log(cmd.Path, "has ended:", cmd.Wait())
	})
	for lines := bufio.NewScanner(log); !strings.Contains(lines.Text(), ready); t.Log(lines.Text()) {
		require.True(t, lines.Scan(), "%s did not start", cmd.Path)
	}
}

func TestPgBouncerGivesTheTranscript(t *testing.T) {
	pinned.Only(t)
	folder, err := os.MkdirTemp("/tmp", "pgbouncer")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(folder)) })
	require.NoError(t, os.Chmod(folder, 0o777))
	programs := os.Getenv("LOCKSIM_POSTGRES")
	initdb := unprivileged(folder, filepath.Join(programs, "initdb"), "--no-sync", "--auth=trust", "--username=app", "data")
	out, err := initdb.CombinedOutput()
	require.NoError(t, err, "%s", out)
	postgres := unprivileged(folder, filepath.Join(programs, "postgres"), "-D", "data", "-k", folder, "--listen_addresses=", "--port=5432")
	serve(t, postgres, "ready to accept connections", syscall.SIGINT)
	settings := fmt.Sprintf("[databases]\npostgres = host=%s user=app\n[pgbouncer]\nunix_socket_dir = %[1]s\nlisten_port = 6432\n"+
		"auth_type = any\npool_mode = transaction\n", folder)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "pgbouncer.ini"), []byte(settings), 0o644))
	serve(t, unprivileged(folder, "pgbouncer", "pgbouncer.ini"), "process up", syscall.SIGTERM)

	connect := func() transcriptClient {
		conn, err := net.Dial("unix", filepath.Join(folder, ".s.PGSQL.6432"))
		require.NoError(t, err)
		c := realClient{t, conn}
		c.ask(wire.Startup(wire.Version3, "user", "app", "database", "postgres"))
		return c
	}
	require.Equal(t, "CREATE TABLE", connect().ask(wire.New(wire.Query, readFile(t, "topology.sql"))))
	want := transcript(t)
	require.Equal(t, want, play(want, connect))
}
