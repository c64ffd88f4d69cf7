package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// errMountsRefused says that pins can be neither made nor found, because this process is in a mount
// namespace of its own (as under `ip netns exec`) and may not enter the initial one.
var errMountsRefused = errors.New("may not enter the initial mount namespace")

const (
	initialMounts = "/proc/1/ns/mnt"
	// initialMountsInode is the inode of the initial mount namespace since Linux 6.18 (MNT_NS_INIT_INO in
	// linux/nsfs.h). It identifies that namespace even if we may not inspect process 1.
	initialMountsInode = 0xEFFFFFF8
)

// RunFolder returns the folder for everything that Drover keeps until the next boot. DROVER_RUN overrides it, so that
// tests don't touch a real installation.
func RunFolder() string {
	if run := os.Getenv("DROVER_RUN"); run != "" {
		return run
	}
	return "/run/drover"
}

// Root is where the BPF file system is mounted.
func Root() string { return filepath.Join(RunFolder(), "bpf") }

// InInitialMounts runs f in the initial mount namespace and the caller's network namespace, possibly on another thread.
// All access to pins must happen in such an f, because a mount made inside `ip netns exec` is hidden from other
// processes and ends with the command.
//
// If the initial namespace can't be entered, f runs in the current one, provided that the BPF file system is mounted
// there. Otherwise the error is errMountsRefused. Call CheckPrivileges first: it explains missing privileges better.
func InInitialMounts(f func() error) error { return inMounts(initialMounts, f) }

// inMounts runs the function do in the mount namespace at the given path, possibly on another thread. If that namespace
// can't be entered, it uses the current one, provided that the BPF file system is mounted there.
func inMounts(namespace string, do func() error) error {
	f := func() error {
		if err := restrictPins(); err != nil {
			return err
		}
		return do()
	}

	target, err := namespaceInode(namespace)
	own, ownErr := namespaceInode("/proc/thread-self/ns/mnt")
	switch {
	case ownErr != nil:
		return ownErr
	case err == nil && own == target, err != nil && own == initialMountsInode:
		return f()
	case err != nil:
		return withoutMounts(err, f)
	}

	var refused error
	err = onOwnThread(func() error {
		if refused = enterMounts(namespace); refused != nil {
			return nil
		}
		return f()
	})

	if refused != nil {
		return withoutMounts(refused, f)
	}

	return err
}

// enterMounts moves the calling thread into a mount namespace. The thread must be locked, and discarded afterwards.
func enterMounts(namespace string) error {
	file, err := os.Open(namespace)
	if err != nil {
		return err
	}
	defer file.Close()

	// A thread that shares its working directory with others may not change its mounts.
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return fmt.Errorf("unshare the working directory: %w", err)
	}

	return unix.Setns(int(file.Fd()), unix.CLONE_NEWNS)
}

// withoutMounts is the fallback for when the initial mount namespace can't be entered. It runs f in
// the current one if the BPF file system is mounted there, as in a lab. Otherwise it returns
// errMountsRefused, with the error "why" as the cause.
func withoutMounts(why error, f func() error) error {
	if Mounted() {
		return f()
	}
	return fmt.Errorf("%w (%w), and what is pinned in this one ends with the command: "+
		"first, outside of `ip netns exec`, mkdir -p %[3]s && mount -t bpf -o mode=0700 bpf %[3]s",
		errMountsRefused, why, Root())
}

func namespaceInode(path string) (uint64, error) {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil {
		return 0, fmt.Errorf("look at %s: %w", path, err)
	}
	return stat.Ino, nil
}

// Mount mounts the BPF file system for the pins, unless it is mounted. Loading the data path does that too, but a lab
// must call Mount before it enters its namespaces. If the initial mount namespace can't be entered, it mounts in the
// caller's own, which commands started from there inherit.
func Mount() error {
	err := InInitialMounts(mountPins)
	if errors.Is(err, errMountsRefused) {
		return mountPins()
	}
	return err
}

// mountPins mounts the BPF file system in the current mount namespace.
func mountPins() error {
	if Mounted() {
		return nil
	}

	root := Root()
	unlock, err := lockMounts()
	if err != nil {
		return err
	}
	defer unlock()

	if Mounted() {
		return nil
	}

	if err := os.Mkdir(root, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("make the pin folder: %w", err)
	}

	const flags = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	if err := unix.Mount("bpf", root, "bpf", flags, "mode=0700"); err != nil {
		return fmt.Errorf("mount a BPF file system at %s: %w", root, err)
	}

	return nil
}

// busyTimeout is how long Unmount waits for other processes to leave the mount.
const busyTimeout = 10 * time.Second

// Unmount undoes Mount, unless any network namespace still has pins or a Hold. It also removes the run folder if that
// is empty.
func Unmount() error {
	err := InInitialMounts(unmountPins)

	// Another process that only looks for pins keeps the mount busy for a moment, and takes no lock.
	for deadline := time.Now().Add(busyTimeout); errors.Is(err, unix.EBUSY) && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
		err = InInitialMounts(unmountPins)
	}
	if errors.Is(err, errMountsRefused) {
		return nil // not mounted here
	}

	return err
}

func unmountPins() error {
	if !Mounted() {
		return nil
	}

	unlock, err := lockMounts()
	if err != nil {
		return err
	}
	defer unlock()

	if used, err := pinFolders(); pinsHeld() || err != nil || len(used) > 0 {
		return err
	}

	if err := unix.Unmount(Root(), 0); err != nil {
		return fmt.Errorf("unmount %s: %w", Root(), err)
	}

	for _, path := range []string{Root(), StateFolder(), RunFolder()} {
		_ = os.Remove(path) // unless something else is in it
	}

	return nil
}

// Mounted reports whether a BPF file system is at the pin root, in the caller's mount namespace.
func Mounted() bool {
	var stat unix.Statfs_t
	return unix.Statfs(Root(), &stat) == nil && stat.Type == unix.BPF_FS_MAGIC
}

// pinFolders returns the names of the pin folders of all kinds. It skips the files that the BPF file system creates
// itself.
func pinFolders() ([]string, error) {
	entries, err := os.ReadDir(Root())
	if err != nil {
		return nil, fmt.Errorf("list the pin folders: %w", err)
	}

	var names []string
	for _, entry := range entries {
		if entry.IsDir() {
			names = append(names, entry.Name())
		}
	}

	return names, nil
}
