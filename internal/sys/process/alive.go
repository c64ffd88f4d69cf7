package process

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// Start returns the start time of a process, in clock ticks since boot. That time distinguishes the process from a
// later one with the same PID. The error wraps fs.ErrNotExist if there is no such process.
func Start(pid int) (uint64, error) {
	start, _, err := readStat(pid)
	return start, err
}

// Alive reports whether the process with this PID and start time (see Start) is still running. A zombie does not count.
func Alive(pid int, start uint64) bool {
	is, status, err := readStat(pid)
	return err == nil && is == start && status != "Z" && status != "X"
}

// readStat reads fields 22 and 3 of /proc/PID/stat (proc(5)): start time and state.
func readStat(pid int) (start uint64, status string, err error) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return 0, "", err
	}

	// The second field is the name in parentheses, which may contain spaces and parentheses: parse from the last ")".
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	if len(fields) < 20 {
		return 0, "", fmt.Errorf("read /proc/%d/stat: %d fields", pid, len(fields))
	}

	start, err = strconv.ParseUint(fields[19], 10, 64)
	return start, fields[0], err
}
