// Package priority raises the scheduling priority of this process, and locks its memory.
//
// A priority applies to all threads. Any thread of a Go program may run the timers, poll the
// sockets or hold up the garbage collector, so one urgent thread would still wait for the others.
package priority

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// A Level is a scheduling priority. The zero value is the one that the process was started with.
type Level struct {
	Nice     int // -20 to 0
	RealTime int // of SCHED_RR, 1 to 99; if it is not 0, Nice does not count
}

var (
	mu       sync.RWMutex    // Set writes, so that no thread changes its level during Start
	original *unix.SchedAttr // nil until the first Set
)

// Set applies a level to all threads, and new threads inherit the level. Set never goes below the level that the
// process was started with.
func Set(l Level) error {
	mu.Lock()
	defer mu.Unlock()

	if original == nil {
		attr, err := unix.SchedGetAttr(0, 0)
		if err != nil {
			return os.NewSyscallError("sched_getattr", err)
		}
		original = attr
	}

	attr := l.over(original)
	for done, more := map[string]bool{}, true; more; { // a thread may start another before it has its level
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}

		more = false
		for _, thread := range threads {
			if done[thread.Name()] {
				continue
			}

			done[thread.Name()] = true
			more = true

			id, _ := strconv.Atoi(thread.Name()) // the kernel lists only numbers
			if err := unix.SchedSetAttr(id, &attr, 0); err != nil && !errors.Is(err, unix.ESRCH) {
				return os.NewSyscallError("sched_setattr", err)
			}
		}
	}

	return nil
}

// over returns the more urgent of l and base.
func (l Level) over(base *unix.SchedAttr) unix.SchedAttr {
	switch {
	case l.RealTime > int(base.Priority):
		return unix.SchedAttr{Policy: unix.SCHED_RR, Priority: uint32(l.RealTime)}
	case base.Priority == 0 && l.Nice < min(0, int(base.Nice)):
		return unix.SchedAttr{Policy: unix.SCHED_NORMAL, Nice: int32(l.Nice)}
	}

	return unix.SchedAttr{Policy: base.Policy, Flags: base.Flags, Nice: base.Nice, Priority: base.Priority}
}

// Start calls start, which starts a child process. The child does not inherit a level that Set has raised.
func Start(start func() error) error {
	mu.RLock()
	defer mu.RUnlock()

	if original == nil {
		return start()
	}

	runtime.LockOSThread() // the runtime then starts no threads from this one, which the flag would reset too
	defer runtime.UnlockOSThread()

	attr, err := unix.SchedGetAttr(0, 0)
	if err == nil && (attr.Priority > original.Priority || attr.Nice < original.Nice) {
		reset := *attr
		reset.Flags |= unix.SCHED_FLAG_RESET_ON_FORK
		if err := unix.SchedSetAttr(0, &reset, 0); err != nil {
			return fmt.Errorf("reset the priority for a child: %w", err)
		}
		defer unix.SchedSetAttr(0, attr, 0) //nolint:errcheck // without CAP_SYS_NICE the flag stays, and new threads start at normal priority
	}

	return start()
}
