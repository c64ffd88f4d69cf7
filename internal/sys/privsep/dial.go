package privsep

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/user"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

const connectTo FileMethod[string] = "connect"

// DialUnix connects to a Unix socket. If this process may not, the helper does, or else the error says how to allow it.
func DialUnix(ctx context.Context, path string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", path)
	if helper == nil && errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w: %s", err, adviceOnSocket(path))
	} else if !needsHelper(err) {
		return conn, err
	}

	f, err := connectTo.Call(ctx, helper, path, path)
	if err != nil {
		return nil, pathError("connect to", path, err)
	}
	defer f.Close()

	return net.FileConn(f)
}

func adviceOnSocket(path string) string {
	info, err := os.Stat(path)
	if err != nil {
		return "let the proxy's user enter the socket's folder"
	}

	gid := info.Sys().(*syscall.Stat_t).Gid
	if gid == 0 || info.Mode()&0o020 == 0 {
		return "give the socket mode 0660, and a group of the proxy's user"
	}

	name := strconv.Itoa(int(gid))
	if group, err := user.LookupGroupId(name); err == nil {
		name = group.Name
	}

	return fmt.Sprintf("add the proxy's user to the group %[1]s, and restart the proxy; for the unit: usermod -aG %[1]s drover-proxy", name)
}

// connect follows a link only to a socket that the link's owner could use. /run/php belongs to PHP's user, who could
// otherwise send root to any socket.
func (p Policy) connect(ctx context.Context, path string) (*os.File, error) {
	p.trail = new(trail)

	socket, err := p.open(path, Connect, unix.O_PATH, 0)
	if err != nil {
		return nil, err
	}
	defer socket.Close()

	if err := p.trail.admits(socket, unix.W_OK); err != nil {
		return nil, err
	}

	conn, err := new(net.Dialer).DialContext(ctx, "unix", pathOf(int(socket.Fd())))
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return nil, errno // without the path in /proc
	} else if err != nil {
		return nil, err
	}
	defer conn.Close()

	return conn.(*net.UnixConn).File()
}
