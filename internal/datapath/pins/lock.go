package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// LockWait is how long one command may hold a lock before waiting commands give up. Loading the data path takes seconds
// on a slow machine.
const LockWait = 30 * time.Second

// ErrLocked means that waiting for the lock timed out, because another command is changing the same data
// path.
var ErrLocked = errors.New("another drover or ipvsadm is changing the data path")

// LockFolder locks a folder exclusively. It uses flock(2) on the folder itself, because a BPF file system holds no
// regular files. The kernel releases the lock when the process ends.
//
// It waits its turn however long the queue is, and gives up only if a single holder keeps the lock longer than timeout.
// A timeout of 0 does not wait.
//
// It returns ErrLocked on a timeout, fs.ErrNotExist if the folder is or gets removed, and an error if other users could
// lock the folder too.
func LockFolder(path string, timeout time.Duration) (unlock func(), err error) {
	if err := RefuseShared(path); err != nil {
		return nil, err
	}
	return lockAnyFolder(path, timeout)
}

// lockAnyFolder locks a folder exclusively with flock(2), without checking that other users can't
// lock it too. Waiting and errors are as for LockFolder.
func lockAnyFolder(path string, timeout time.Duration) (unlock func(), err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	defer func() {
		if err != nil {
			file.Close()
		}
	}()

	if err := flock(file, timeout); err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}

	if !isAt(file, path) {
		return nil, fmt.Errorf("lock %s: %w", path, fs.ErrNotExist)
	}

	now := time.Now()
	_ = os.Chtimes(path, now, now) // shows waiting processes that the queue is moving
	return func() { file.Close() }, nil
}

func flock(file *os.File, timeout time.Duration) error {
	err := tryLock(file, unix.LOCK_EX|unix.LOCK_NB)
	if !errors.Is(err, unix.EWOULDBLOCK) {
		return err
	}

	if timeout == 0 {
		return ErrLocked
	}

	// Block in the kernel, whose queue is fair: polling would take the lock from processes that have waited longer. A
	// blocked flock(2) can't be cancelled, so it runs in its own goroutine. That keeps the file open until the call
	// returns, and a lock that comes too late is released.
	got := make(chan error, 1)
	go func() { got <- tryLock(file, unix.LOCK_EX) }()
	ticker := time.NewTicker(timeout / 10)
	defer ticker.Stop()

	q := queue{since: time.Now()}
	for {
		select {
		case err := <-got:
			return err
		case <-ticker.C: // its time is stale if this process was suspended
			if q.isStuck(file, time.Now(), timeout) {
				return fmt.Errorf("%w: %s has held the lock for more than %v", ErrLocked, q.holder, timeout)
			}
		}
	}
}

// tryLock calls flock(2), and retries if a signal interrupts it.
func tryLock(file *os.File, how int) error {
	raw, err := file.SyscallConn()
	if err != nil {
		return err
	}

	controlErr := raw.Control(func(fd uintptr) {
		for err = unix.EINTR; errors.Is(err, unix.EINTR); {
			err = unix.Flock(int(fd), how)
		}
	})

	return errors.Join(controlErr, err)
}

// isAt reports whether path still names the open folder. The previous holder of the lock may have removed it.
func isAt(file *os.File, path string) bool {
	opened, err := file.Stat()
	if err != nil {
		return false
	}
	named, err := os.Stat(path)
	return err == nil && os.SameFile(opened, named)
}
