//go:build !(linux && amd64)

package native

import (
	"context"
	"fmt"
	"runtime"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/guest/lockstep"
)

// Load fails on this system.
func Load(_ context.Context, path string) (guest.Runtime, error) {
	return nil, fmt.Errorf("%s cannot run on %s/%s: want Linux on amd64, such as in WSL or a container", path, runtime.GOOS, runtime.GOARCH)
}

// LoadInterpreter fails on this system.
func LoadInterpreter(ctx context.Context, n lockstep.Native) (guest.Runtime, error) {
	return Load(ctx, "the native runtime")
}
