package tcp

import (
	"net"
	"os"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/slots"
)

// DialUnix connects to a Unix socket if that works at once, as it mostly does. It saves three of
// package net's system calls, and a context. FastCGI needs a connection for each request.
func DialUnix(path string) (net.Conn, bool) {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, false
	}

	if slots.CheckFile(uintptr(fd)) != nil || unix.Connect(fd, &unix.SockaddrUnix{Name: path}) != nil {
		unix.Close(fd)
		return nil, false
	}

	return unixConn{os.NewFile(uintptr(fd), path)}, true
}

type unixConn struct{ *os.File }

func (c unixConn) LocalAddr() net.Addr  { return &net.UnixAddr{Net: "unix"} }
func (c unixConn) RemoteAddr() net.Addr { return &net.UnixAddr{Net: "unix", Name: c.Name()} }
