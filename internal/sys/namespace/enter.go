package namespace

import (
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// Folder is where ip netns keeps the named network namespaces.
const Folder = "/run/netns"

// IsIn reports whether the calling thread is in the network namespace at path.
func IsIn(path string) bool { return sameFile(path, "/proc/thread-self/ns/net") }

// Enter moves this process to the network namespace at path. It returns nil if the process is there
// already. Otherwise it starts the program again with the same PID, arguments and environment,
// because setns(2) moves only one thread.
func Enter(path string) error {
	if IsIn(path) {
		return nil
	}

	program, err := exec.LookPath(os.Args[0]) // this path keeps the name of the process
	if err != nil || !sameFile(program, "/proc/self/exe") {
		if program, err = os.Executable(); err != nil {
			return err
		}
	}

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	return OnOwnThread(func() error {
		if err := unix.Setns(int(file.Fd()), unix.CLONE_NEWNET); err != nil {
			return os.NewSyscallError("setns", err)
		}
		return os.NewSyscallError("exec", syscall.Exec(program, os.Args, os.Environ()))
	})
}

func sameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}
