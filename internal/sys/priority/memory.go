package priority

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// LockMemory keeps the pages that this process uses in RAM, or ends that. It locks a page only when
// it is first used, because Go reserves far more than it needs. Memory that Go frees still returns
// to the kernel.
func LockMemory(lock bool) error {
	if !lock {
		return os.NewSyscallError("munlockall", unix.Munlockall())
	}

	if err := checkUnlimited(); err != nil {
		return err
	}

	return os.NewSyscallError("mlockall", unix.Mlockall(unix.MCL_CURRENT|unix.MCL_FUTURE|unix.MCL_ONFAULT))
}

// checkUnlimited returns an error if RLIMIT_MEMLOCK binds this process, which would crash once its
// heap reached the limit. It tries to lock more than that, as addresses without memory.
func checkUnlimited() error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit); err != nil || limit.Cur == unix.RLIM_INFINITY {
		return os.NewSyscallError("getrlimit", err)
	}

	probe, err := unix.Mmap(-1, 0, int(limit.Cur)+os.Getpagesize(), unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_LOCKED)
	if err != nil {
		return fmt.Errorf("the process may lock only %d KiB: it needs CAP_IPC_LOCK, or LimitMEMLOCK=infinity", limit.Cur>>10)
	}

	return unix.Munmap(probe)
}
