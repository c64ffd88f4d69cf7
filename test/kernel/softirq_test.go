//go:build kernel61

package kernel

import (
	"errors"
	"runtime"
	"strings"
	"testing"
	"unsafe"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// preferSoftIRQs makes ksoftirqd run before any process, until the test ends. A kernel that is
// short of time leaves packets to that thread, and the next step could then overtake a packet.
func preferSoftIRQs(t *testing.T) {
	t.Helper()

	all, err := procfs.AllProcs()
	must.NoError(t, err)

	for _, p := range all {
		if name, err := p.Comm(); err == nil && strings.HasPrefix(name, "ksoftirqd/") {
			must.NoError(t, unix.SchedSetAttr(p.PID, &unix.SchedAttr{Policy: unix.SCHED_FIFO, Priority: 1}, 0))
			t.Cleanup(func() { must.NoError(t, unix.SchedSetAttr(p.PID, &unix.SchedAttr{Policy: unix.SCHED_NORMAL}, 0)) })
		}
	}
}

// onThisCPU calls f without moving to another CPU. With preferSoftIRQs, the packets that f sends
// are handled when it returns.
func onThisCPU(f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	var cpu uint32
	if _, _, errno := unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&cpu)), 0, 0); errno != 0 {
		return errno
	}

	var one, all unix.CPUSet
	one.Set(int(cpu))
	all.Fill()

	return errors.Join(unix.SchedSetaffinity(0, &one), f(), unix.SchedSetaffinity(0, &all))
}
