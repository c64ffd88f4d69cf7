package pins

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A queue tracks, for a waiting process, whether a lock is changing hands.
type queue struct {
	taken  time.Time // when the lock was last taken: the folder's modification time
	holder *holder   // its holder since then; nil: not looked up yet
	since  time.Time // when it last changed hands
}

// isStuck reports whether one process has held the folder's lock longer than timeout. Each process
// that takes the lock sets the folder's modification time, which shows that the lock is changing
// hands. Earlier versions of Drover don't, so isStuck also checks in /proc/locks that the holder is
// still the same.
func (q *queue) isStuck(folder *os.File, now time.Time, timeout time.Duration) bool {
	info, err := folder.Stat()
	if err != nil {
		return false
	}

	if !info.ModTime().Equal(q.taken) {
		*q = queue{taken: info.ModTime(), since: now}
		return false
	}

	if q.holder != nil && now.Sub(q.since) < timeout {
		return false
	}

	is := holderOf(info)
	if q.holder != nil && *q.holder == is {
		return true
	}

	if q.holder != nil {
		q.since = now
	}

	q.holder = &is
	return false
}

// A holder is the PID of the process that holds a lock, or 0 if that process is not visible from here.
type holder int

// String returns the process ID and command.
func (h holder) String() string {
	if h == 0 {
		return "a process outside of this container"
	}

	const longest = 100
	command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", int(h))) // it may have ended
	command = bytes.ReplaceAll(bytes.TrimRight(command, "\x00"), []byte{0}, []byte{' '})

	return fmt.Sprintf("process %d (%q)", int(h), command[:min(len(command), longest)])
}

// holderOf finds the holder of a folder's lock in /proc/locks (proc_locks(5)). Field 5 is the PID and field 6 is
// MAJOR:MINOR:INODE. Waiting processes have an arrow in field 2.
func holderOf(folder os.FileInfo) holder {
	stat, ok := folder.Sys().(*syscall.Stat_t)
	if !ok {
		return 0
	}
	locks, _ := os.ReadFile("/proc/locks") // on an error the holder is unknown
	return parseHolder(string(locks), fmt.Sprintf("%02x:%02x:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev), stat.Ino))
}

func parseHolder(locks, file string) holder {
	for line := range strings.Lines(locks) {
		fields := strings.Fields(line)
		if len(fields) > 5 && fields[1] == "FLOCK" && fields[5] == file {
			pid, _ := strconv.Atoi(fields[4])
			return holder(pid)
		}
	}

	return 0
}
