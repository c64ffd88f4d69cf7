package failover

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A process is an entry of this host's process list.
type process struct {
	pid  int
	name string   // as in /proc/PID/comm
	args []string // its command line, if the caller needs it
}

// listProcesses returns all processes except zombies. Command lines are optional, because reading them may swap
// processes in.
func listProcesses(withArguments bool) ([]process, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}

	var all []process
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}

		p, err := readProcess(pid, withArguments)
		switch {
		case err == nil:
			all = append(all, p)
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, unix.ESRCH), errors.Is(err, fs.ErrPermission):
			// The process has ended, or is hidden from us.
		default:
			return nil, err
		}
	}

	return all, nil
}

// readProcess reads a process's name, and optionally its arguments, from /proc. It returns unix.ESRCH for a zombie.
func readProcess(pid int, withArguments bool) (process, error) {
	folder := "/proc/" + strconv.Itoa(pid)
	text, err := os.ReadFile(folder + "/stat")
	if err != nil {
		return process{}, err
	}

	// The file reads "PID (NAME) STATE ...", where NAME may have brackets too. The states Z and X mean zombie and dead.
	_, rest, _ := strings.Cut(string(text), "(")
	name, state, found := strings.CutLast(rest, ") ")
	if !found || strings.HasPrefix(state, "Z") || strings.HasPrefix(state, "X") {
		return process{}, unix.ESRCH
	}

	p := process{pid: pid, name: name}
	if withArguments {
		text, err = os.ReadFile(folder + "/cmdline")
		if len(text) > 0 {
			p.args = strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")
		}
	}

	return p, err
}

const (
	minScanPause = 20 * time.Millisecond // limits the CPU that short-lived processes cost us
	maxAwaited   = 256                   // each takes a file descriptor; the next scan notices the others
)

// awaitExit returns when one of the processes has exited, at the deadline, or when ctx ends. Without pidfds, as before
// Linux 5.3, it waits for the deadline.
func awaitExit(ctx context.Context, pids []int, deadline time.Time) {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()

	for _, pid := range pids[:min(len(pids), maxAwaited)] {
		fd, err := unix.PidfdOpen(pid, 0)
		if errors.Is(err, unix.ESRCH) {
			// The process has already exited.
			cancel()
		}
		if err != nil {
			// The deadline still ends the wait.
			continue
		}

		// PidfdOpen could do this with PIDFD_NONBLOCK, but only since Linux 5.10.
		_ = unix.SetNonblock(fd, true)
		file := os.NewFile(uintptr(fd), "pidfd")
		defer file.Close()

		go func() {
			conn, err := file.SyscallConn()
			if err != nil {
				return
			}

			// Read blocks until the process exits. It fails when the file is closed.
			if err := conn.Read(hasExited); err == nil {
				cancel()
			}
		}()
	}

	time.Sleep(minScanPause)
	<-ctx.Done()
}

func hasExited(pidfd uintptr) bool {
	n, _ := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, 0)
	return n > 0
}
