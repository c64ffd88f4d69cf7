package links

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/need"
)

// Apart is for TestMain: it runs all tests of a package in a network namespace of their own, with
// one address on lo. Within would not do for code that opens its sockets in other goroutines. It
// returns the exit status. Without root, it skips the package.
func Apart(m *testing.M, address string) int {
	const inside = "DROVER_TEST_APART"
	if os.Getenv(inside) != "" {
		return leftover.Tests(m)
	}

	need.Root(need.All(m))
	need.Programs(need.All(m), "ip")

	runtime.LockOSThread() // Pdeathsig goes by the thread
	const setUp = `ip link set lo up && ip address add "$0" dev lo && exec "$@"`
	cmd := exec.Command("sh", append([]string{"-c", setUp, address}, os.Args...)...)
	cmd.Env = append(os.Environ(), inside+"=1", "NO_PROXY=*")
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}

	err := cmd.Run()
	if err == nil {
		return 0
	}

	if _, ran := errors.AsType[*exec.ExitError](err); !ran {
		fmt.Fprintln(os.Stderr, "make a network namespace:", err)
	}

	return 1
}
