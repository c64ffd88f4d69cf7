package namespace

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/need"
)

// TestDerivedCookie: an ID stays the same while sockets open, and no later namespace gets it.
func TestDerivedCookie(t *testing.T) {
	need.Root(t)

	seen := map[uint64]bool{}
	for range 10 {
		err := OnOwnThread(func() error {
			if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
				return err
			}

			first, err := derivedCookie()
			if err != nil {
				return err
			}

			fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
			if err != nil {
				return err
			}
			defer unix.Close(fd)

			bound := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK})
			second, err := derivedCookie()

			// Compare the socket's part alone: the namespace's part repeats as soon as the kernel frees one.
			if socket := first % (1 << 32); second != first || seen[socket] || first>>52 != 1 {
				t.Errorf("ID %#x, then %#x; earlier sockets: %v", first, second, seen)
			}

			seen[first%(1<<32)] = true
			return errors.Join(bound, err)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestKernelSocket(t *testing.T) {
	const others = `sk               Eth Pid        Groups   Rmem     Wmem     Dump  Locks    Drops    Inode
0000000000000000 0   612        00000551 0        0        0     2        0        15001
0000000000000000 4   0          00000000 0        0        0     2        0        9120
`

	if inode, ok := kernelSocket(others); ok {
		t.Errorf("took %d for the kernel's routing socket", inode)
	}

	inode, ok := kernelSocket(others + "0000000000000000 0   0   00000000 0   0   0   2   0   4294967295\n")
	if !ok || inode != 1<<32-1 {
		t.Errorf("got %d, %t", inode, ok)
	}
}
