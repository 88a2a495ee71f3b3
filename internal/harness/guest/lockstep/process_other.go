//go:build !unix

package lockstep

import (
	"errors"
	"os"
	"os/exec"
)

// The bootstraps need inherited file descriptors and fork.
const platformSupported = false

func startConfined(*exec.Cmd) error          { return errors.ErrUnsupported }
func killGroup(*os.Process)                  {}
func brokeConfinement(*os.ProcessState) bool { return false }
