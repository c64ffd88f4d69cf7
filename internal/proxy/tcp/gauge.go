package tcp

import (
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A Gauge measures how many bytes a socket takes without blocking. It serves one goroutine at a time.
type Gauge struct {
	raw        syscall.RawConn // nil if the connection is no socket
	readMemory func(fd uintptr)
	memory     [unix.SK_MEMINFO_VARS]uint32
}

// NewGauge returns a Gauge for conn.
func NewGauge(conn net.Conn) *Gauge {
	g := new(Gauge)
	if socket, ok := conn.(syscall.Conn); ok {
		g.raw, _ = socket.SyscallConn()
	}

	g.readMemory = func(fd uintptr) {
		size := uint32(unsafe.Sizeof(g.memory))
		_, _, _ = unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_MEMINFO, uintptr(unsafe.Pointer(&g.memory)), uintptr(unsafe.Pointer(&size)), 0)
	}

	return g
}

// Room returns a number of bytes that fit into the send buffer, or 0 if it can't tell. That is half of the free space,
// because the kernel counts its own overhead too.
func (g *Gauge) Room() int64 {
	if g.raw == nil || g.raw.Control(g.readMemory) != nil {
		return 0
	}
	used := max(g.memory[unix.SK_MEMINFO_WMEM_QUEUED], g.memory[unix.SK_MEMINFO_WMEM_ALLOC]) // by TCP, and by a Unix socket
	return max(0, int64(g.memory[unix.SK_MEMINFO_SNDBUF])-int64(used)) / 2
}
