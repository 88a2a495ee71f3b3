package lockstep

import (
	"fmt"
	"os"
)

// costlyBoot is the amount of code, in bytes, above which evaluating it for each process costs more than the native
// runtime's slower requests. The choice must repeat, so it cannot rest on a measured time.
// Express with Mongoose loads 4.4 MiB, and its test takes half the CPU time with forks.
const costlyBoot = 4 << 20

// BootIsCostly implements [guest.Rebooting].
func (x *Program) BootIsCostly() bool { return !x.forks && x.reuse && x.loaded.Load() > costlyBoot }

// noteLoaded records how much an interpreter has read by the time its program first listens. Only Linux tells.
func (x *Program) noteLoaded(interpreter *os.Process) {
	if x.loaded.Load() > 0 {
		return
	}
	var read int64
	if counters, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", interpreter.Pid)); err == nil {
		if _, err := fmt.Sscanf(string(counters), "rchar: %d", &read); err == nil {
			x.loaded.CompareAndSwap(0, read)
		}
	}
}
