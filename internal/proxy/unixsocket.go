package proxy

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// socketPath returns the file of a listener's address, if it has one.
func socketPath(address string) (path string, ok bool) {
	path, ok = strings.CutPrefix(address, "unix:")
	return path, ok && strings.HasPrefix(path, "/")
}

// listenUnix makes a socket that every user may connect to, as nginx does. It replaces one that a
// dead process has left, and no other file. Its errors wrap no errno, because explainBind's advice
// is for ports.
func listenUnix(path string) (net.Listener, error) {
	address := &net.UnixAddr{Net: "unix", Name: path}
	l, err := net.ListenUnix("unix", address)
	if errors.Is(err, unix.EADDRINUSE) && isStale(path) {
		err = os.Remove(path)
		if err == nil {
			l, err = net.ListenUnix("unix", address)
		}
	}

	if errors.Is(err, unix.EADDRINUSE) {
		return nil, errors.New("the file is in use, or is no socket: stop the program that has it (ss -lxp shows it), or choose another")
	} else if errno, ok := errors.AsType[unix.Errno](err); ok {
		return nil, fmt.Errorf("%v: expected a folder in which the proxy may write, such as /run/drover-proxy", errno)
	} else if err != nil {
		return nil, err
	}

	if err := openToAll(path); err != nil {
		l.Close()
		return nil, err
	}

	l.SetUnlinkOnClose(false)
	return l, nil
}

func isStale(path string) bool {
	if info, err := os.Lstat(path); err != nil || info.Mode().Type() != fs.ModeSocket {
		return false
	}

	conn, err := net.Dial("unix", path)
	if err == nil {
		conn.Close()
	}

	return errors.Is(err, unix.ECONNREFUSED)
}

// openToAll changes the mode of a socket. The helper is root, and any user who may write to the folder
// could swap the socket for a link.
func openToAll(path string) error {
	file, err := os.OpenFile(path, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	defer file.Close()

	if info, err := file.Stat(); err != nil || info.Mode().Type() != fs.ModeSocket {
		return cmp.Or(err, errors.New("another program has replaced the socket"))
	}

	return os.Chmod(fmt.Sprint("/proc/self/fd/", file.Fd()), 0o666)
}

// unlinkSocket removes the file of an address, if it has one.
func unlinkSocket(address string) {
	if path, ok := socketPath(address); ok {
		_ = privsep.Remove(path) // the next start replaces a stale one
	}
}

// A unixConn is a client of a Unix socket. Both its ends have the address 0.0.0.0, which no TCP
// client has. With 127.0.0.1, the visitors behind a proxy in front would pass the guards that are
// meant for this machine's users.
type unixConn struct{ *net.UnixConn }

var noAddress = &net.TCPAddr{IP: net.IPv4zero}

func (unixConn) RemoteAddr() net.Addr { return noAddress }
func (unixConn) LocalAddr() net.Addr  { return noAddress }
func (unixConn) More(bool)            {}
func (unixConn) SetLinger(int) error  { return nil }

// ReadFrom hides the method of the same name that reads a datagram.
func (c unixConn) ReadFrom(r io.Reader) (int64, error) { return io.Copy(c.UnixConn, r) }
