//go:build !(linux && amd64)

package native

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
)

// Load fails on this system.
func Load(_ context.Context, path string) (guest.Runtime, error) {
	return nil, fmt.Errorf("%s cannot run on %s/%s: want Linux on amd64, such as in WSL or a container", path, runtime.GOOS, runtime.GOARCH)
}

// LoadExecutable fails on this system.
func LoadExecutable(ctx context.Context, name, _ string) (guest.Runtime, error) {
	return Load(ctx, name)
}

// LoadGo fails on this system.
func LoadGo(ctx context.Context, _, _ string) (guest.Runtime, error) {
	return Load(ctx, "the native runtime")
}

// LoadInterpreter fails on this system.
func LoadInterpreter(ctx context.Context, n lockstep.Native) (guest.Runtime, error) {
	_, err := Load(ctx, "the native runtime")
	return nil, errors.Join(err, os.RemoveAll(n.Bootstrap))
}
