package lockstep

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// clockTick is the unit of the times in /proc, on every architecture that Go supports.
const clockTick = 10 * time.Millisecond

// activity is what a real process and its descendants are doing.
type activity struct {
	cpu time.Duration
	// runnable means that one of them has a processor, or waits for one.
	runnable bool
}

// activityOf reads proc_pid_stat(5). A process that it cannot see, as on macOS, counts as one that waits for something real.
func activityOf(pid int) (sum activity) {
	const state, userTime, systemTime = 0, 11, 12 // These count from the end of the command's name.
	stat := readProc(pid, "stat")
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(fields) <= systemTime {
		return sum
	}
	sum.runnable = fields[state] == "R"
	for _, ticks := range numbersIn(fields[userTime : systemTime+1]) {
		sum.cpu += time.Duration(ticks) * clockTick
	}
	for _, child := range numbersIn(strings.Fields(readProc(pid, fmt.Sprintf("task/%d/children", pid)))) {
		below := activityOf(child)
		sum.cpu, sum.runnable = sum.cpu+below.cpu, sum.runnable || below.runnable
	}
	return sum
}

// readProc returns a file about a process, or "" if the process has ended or the kernel lacks that file.
func readProc(pid int, name string) string {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	if err != nil {
		return ""
	}
	return string(text)
}

func numbersIn(words []string) (numbers []int) {
	for _, word := range words {
		if n, err := strconv.Atoi(word); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}
