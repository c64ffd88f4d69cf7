// Package namespace identifies the network namespace of a thread, and runs functions on a thread that may change
// namespaces.
package namespace

import (
	"errors"
	"fmt"
	"runtime"

	"golang.org/x/sys/unix"
)

// Cookie returns the ID of the calling thread's network namespace (SO_NETNS_COOKIE). Unlike an inode number, which is
// reused at once, a cookie is unique until the next boot. Where the kernel lacks the option, as before Linux 5.14,
// Cookie derives an ID that serves as well. It needs no privileges.
func Cookie() (uint64, error) {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, fmt.Errorf("open a socket for the network namespace's cookie: %w", err)
	}
	defer unix.Close(fd)

	cookie, err := unix.GetsockoptUint64(fd, unix.SOL_SOCKET, unix.SO_NETNS_COOKIE)
	if errors.Is(err, unix.ENOPROTOOPT) {
		cookie, err = derivedCookie()
	}
	if err != nil {
		return 0, fmt.Errorf("read the network namespace's cookie: %w", err)
	}

	return cookie, nil
}

// OnOwnThread runs f on an operating system thread that ends when f returns, so f may change the thread's namespaces.
// It returns f's error, or an error if f calls runtime.Goexit.
//
// It never uses the main thread. That thread can't end, so it would keep a namespace alive for the life of the process,
// and /proc/PID would show that namespace as the process's.
func OnOwnThread(f func() error) error {
	done := make(chan error, 1)
	go func() {
		err := errors.New("the function ended its goroutine")
		defer func() { done <- err }() // also after runtime.Goexit, as t.FailNow does it

		runtime.LockOSThread()
		if unix.Gettid() == unix.Getpid() {
			err = OnOwnThread(f) // the main thread stays locked, so the call gets another thread
			runtime.UnlockOSThread()
			return
		}

		err = f() // never unlocked: the runtime ends the thread with the goroutine
	}()

	return <-done
}
