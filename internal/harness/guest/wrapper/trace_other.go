//go:build !(linux && amd64)

package wrapper

import (
	"context"
	"errors"
	"os/exec"
)

func trace(context.Context, *exec.Cmd, string, Conditions) ([]Command, error) {
	return nil, errors.New("wrappers can be followed only on Linux on amd64")
}
