package control

import (
	"context"
	"net"
	"os/user"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A peer is the process at the other end of the socket, as the kernel knows it (SO_PEERCRED, unix(7)).
type peer struct {
	known  bool
	uid    uint32
	pid    int32
	groups []uint32
	name   string
}

type peerKey struct{}

func withPeer(ctx context.Context, c net.Conn) context.Context {
	u, ok := c.(*net.UnixConn)
	if !ok {
		return ctx
	}

	raw, err := u.SyscallConn()
	if err != nil {
		return ctx
	}

	var p peer
	_ = raw.Control(func(fd uintptr) {
		if cred, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); err == nil {
			p = peer{
				known:  true,
				uid:    cred.Uid,
				pid:    cred.Pid,
				groups: append(peerGroups(fd), cred.Gid),
				name:   userName(cred.Uid),
			}
		}
	})

	return context.WithValue(ctx, peerKey{}, p)
}

// peerGroups returns the peer's supplementary groups, or nil on an error. x/sys/unix has no wrapper for SO_PEERGROUPS.
func peerGroups(fd uintptr) []uint32 {
	const gidSize = 4
	for size := uint32(64 * gidSize); ; {
		groups := make([]uint32, size/gidSize)
		_, _, errno := unix.Syscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_PEERGROUPS,
			uintptr(unsafe.Pointer(&groups[0])), uintptr(unsafe.Pointer(&size)), 0)
		switch errno {
		case 0:
			return groups[:size/gidSize]
		case unix.ERANGE: // the kernel has set the size that it needs
		default:
			return nil
		}
	}
}

func userName(uid uint32) string {
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return "uid " + id
}
