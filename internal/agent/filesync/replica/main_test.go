package replica

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// TestMain runs the tests in a mount namespace of their own. Without root, the tests that mount skip.
func TestMain(m *testing.M) {
	var err error
	flag.Parse()

	switch {
	case os.Geteuid() != 0:
		m.Run()
	case os.Getenv(apart) == "":
		err = restartApart()
	case testing.Short():
		err = runInMemory(m)
	default:
		m.Run()
	}

	if err != nil {
		fmt.Fprintln(os.Stderr, "set up mounts:", err)
		os.Exit(1)
	}
}

const apart = "DROVER_TEST_OWN_MOUNTS"

func restartApart() error {
	runtime.LockOSThread() // the new program gets this thread's namespace
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return err
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""); err != nil {
		return err
	}

	return unix.Exec("/proc/self/exe", os.Args, append(os.Environ(), apart+"=1"))
}

// runInMemory puts the temporary files on a tmpfs. On a disk, the tests mostly wait for fsync.
func runInMemory(m *testing.M) error {
	folder, err := os.MkdirTemp("", "replica")
	if err != nil {
		return err
	}

	err = errors.Join(unix.Mount("tmpfs", folder, "tmpfs", 0, ""), os.Setenv("TMPDIR", folder))
	if err == nil {
		m.Run()
		err = unix.Unmount(folder, unix.MNT_DETACH)
	}

	return errors.Join(err, os.Remove(folder))
}

// mount mounts an empty file system of 1 MiB at a folder, until the test ends.
func mount(t *testing.T, folder string) (unmount func()) {
	need.Root(t)

	must.NoError(t, os.MkdirAll(folder, 0o755))
	must.NoError(t, unix.Mount("tmpfs", folder, "tmpfs", 0, "size=1m"))
	unmount = sync.OnceFunc(func() { must.NoError(t, unix.Unmount(folder, unix.MNT_DETACH)) })
	t.Cleanup(unmount)
	return unmount
}
