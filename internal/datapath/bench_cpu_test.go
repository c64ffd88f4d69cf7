//go:build bench

package datapath

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// pinToCPU keeps the calling thread, which the rig has locked or will lock, on the given CPUs.
func pinToCPU(t *testing.T, cpus ...int) {
	t.Helper()
	var set unix.CPUSet
	for _, cpu := range cpus {
		set.Set(cpu)
	}
	must.NoError(t, unix.SchedSetaffinity(0, &set))
}

// threadTime returns the CPU time that the calling thread spends in f. Go's signals wait meanwhile: one would end
// BPF_PROG_TEST_RUN, and the library would start all its repeats again.
func threadTime(t *testing.T, f func()) time.Duration {
	t.Helper()

	var blocked, before unix.Sigset_t
	blocked.Val[0] = 1<<(unix.SIGURG-1) | 1<<(unix.SIGCHLD-1)
	must.NoError(t, unix.PthreadSigmask(unix.SIG_BLOCK, &blocked, &before))
	defer func() { must.NoError(t, unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil)) }()

	var begin, end unix.Timespec
	must.NoError(t, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &begin))
	f()
	must.NoError(t, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &end))

	return time.Duration(end.Nano() - begin.Nano())
}
