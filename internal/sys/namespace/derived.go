package namespace

import (
	"errors"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// derivedCookie returns an ID for the calling thread's network namespace on a kernel without SO_NETNS_COOKIE.
//
// The kernel opens an rtnetlink socket for each new namespace and keeps it for the namespace's life. The inode numbers
// of sockets come from a 32-bit counter, so a later namespace gets another one. To repeat an ID, the counter must wrap
// and stop on the same value, in a namespace that also reuses the old one's inode number.
func derivedCookie() (uint64, error) {
	var own unix.Stat_t
	if err := unix.Stat("/proc/thread-self/ns/net", &own); err != nil {
		return 0, &os.PathError{Op: "stat", Path: "/proc/thread-self/ns/net", Err: err}
	}

	for range 5 { // the list can skip a line while other sockets close
		list, err := os.ReadFile("/proc/thread-self/net/netlink")
		if err != nil {
			return 0, err
		}

		if socket, ok := kernelSocket(string(list)); ok {
			// Bit 52 sets the ID apart from the kernel's cookies, and JavaScript still reads it exactly.
			return 1<<52 | own.Ino%(1<<20)<<32 | socket, nil
		}
	}

	return 0, errors.New("/proc/net/netlink does not list the kernel's routing socket")
}

// kernelSocket returns the inode number of the socket in /proc/net/netlink that has protocol 0 (NETLINK_ROUTE) and
// port 0 (the kernel).
func kernelSocket(list string) (inode uint64, ok bool) {
	for line := range strings.Lines(list) {
		// sk Eth Pid Groups Rmem Wmem Dump Locks Drops Inode
		if f := strings.Fields(line); len(f) >= 10 && f[1] == "0" && f[2] == "0" {
			inode, err := strconv.ParseUint(f[9], 10, 32)
			return inode, err == nil && inode != 0
		}
	}

	return 0, false
}
