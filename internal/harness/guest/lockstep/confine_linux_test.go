package lockstep

import (
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDeathSignalEndsACommandUnderNohup(t *testing.T) {
	signal.Ignore(syscall.SIGHUP)
	defer signal.Reset(syscall.SIGHUP)
	command := exec.Command("cat")
	input, err := command.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, startTied(command))
	require.NoError(t, command.Process.Signal(command.SysProcAttr.Pdeathsig))
	require.NoError(t, input.Close())
	require.ErrorContains(t, command.Wait(), "signal")
}
