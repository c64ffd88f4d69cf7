package privsep

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"runtime"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A User is a user ID and a group ID.
type User struct{ UID, GID int }

// Nobody needs no entry in /etc/passwd.
var Nobody = User{65534, 65534}

// LookupUser returns the user of a name or a number. A number without an account is its own group.
func LookupUser(name string) (User, error) {
	u, err := user.Lookup(name)
	if err != nil {
		u, err = user.LookupId(name)
	}
	if err != nil {
		u = &user.User{Uid: name, Gid: name}
	}

	uid, badUser := strconv.ParseUint(u.Uid, 10, 31)
	gid, badGroup := strconv.ParseUint(u.Gid, 10, 31)
	if errors.Join(badUser, badGroup) != nil {
		return User{}, fmt.Errorf("%q: expected the name or number of a user", name)
	}

	return User{int(uid), int(gid)}, nil
}

// deathSignal is the signal that our parent wants us to get when it ends. Only the first thread has it.
var deathSignal = func() (signal int32) {
	_, _, _ = unix.RawSyscall(unix.SYS_PRCTL, unix.PR_GET_PDEATHSIG, uintptr(unsafe.Pointer(&signal)), 0)
	return signal
}()

// Drop drops all capabilities for good, and changes from root to the user. Root keeps its ID where
// the kernel offers no other: without CAP_SETUID, or in a user namespace with one user. The warning
// says what is left, after the process's name.
func Drop(to User) (warning string, _ error) {
	if os.Geteuid() == 0 {
		for _, err := range []error{syscall.Setgroups(nil), syscall.Setgid(to.GID), syscall.Setuid(to.UID)} {
			if err != nil && !errors.Is(err, unix.EPERM) && !errors.Is(err, unix.EINVAL) {
				return "", fmt.Errorf("become user %d: %w", to.UID, err)
			}
		}
	}

	if os.Geteuid() == 0 {
		warning = "keeps user ID 0, so it can open root's files: allow CAP_SETUID, CAP_SETGID and a second user ID"
	}

	header := &unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	none := &[2]unix.CapUserData{}
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(header)), uintptr(unsafe.Pointer(none)), 0)
	switch errno {
	case unix.ENOTSUP: // with cgo, only the change of user drops them
		if unix.Capget(header, &none[0]) != nil || none[0].Permitted|none[1].Permitted != 0 {
			warning = "keeps its capabilities: build Drover with CGO_ENABLED=0"
		}
		errno = noNewPrivilegesWithCgo()
	case 0:
		_, _, errno = syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0, 0)
	}

	if errno != 0 {
		return "", fmt.Errorf("drop privileges: %w", errno)
	}

	// The user's other processes must not read our keys. And the change of user has cleared the signal.
	return warning, errors.Join(unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0), unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(deathSignal), 0, 0, 0))
}

// noNewPrivilegesWithCgo sets no_new_privs in all threads. The kernel copies it along with a filter
// that allows everything.
func noNewPrivilegesWithCgo() syscall.Errno {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) // seccomp fails without it
	filter := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}}
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(filter)))

	return errno
}
