package pins

import (
	"time"

	"golang.org/x/sys/unix"
)

// WaitForPrograms waits until no packet is still running through a replaced program. Programs run in RCU read-side
// sections, and membarrier(2) waits for the sections in progress. Kernels with nohz_full CPUs refuse that call, so it
// sleeps there.
func WaitForPrograms() {
	const cmdGlobal = 1 // MEMBARRIER_CMD_GLOBAL of linux/membarrier.h
	if _, _, errno := unix.Syscall(unix.SYS_MEMBARRIER, cmdGlobal, 0, 0); errno != 0 {
		time.Sleep(100 * time.Millisecond) // a packet takes microseconds
	}
}
