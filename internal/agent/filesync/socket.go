package filesync

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"
)

// atSocket calls do with a path to the Unix socket in folder. The path goes through /proc/self/fd, because a socket's
// path may have only 107 bytes and folder may be longer.
func atSocket(folder string, do func(path string) error) error {
	f, err := os.Open(folder)
	if err != nil {
		return err
	}
	defer f.Close()
	return do(fmt.Sprintf("/proc/self/fd/%d/door.sock", f.Fd()))
}

// listen opens the Unix socket in folder to which Serve connects. Only the agent's user can enter that folder.
func listen(folder string) (l *net.UnixListener, err error) {
	err = atSocket(folder, func(path string) error {
		_ = os.Remove(path) // left by an earlier agent
		if l, err = net.ListenUnix("unix", &net.UnixAddr{Name: path}); err != nil {
			return fmt.Errorf("open a socket in %s: %w", folder, err)
		}
		l.SetUnlinkOnClose(false)
		return nil
	})

	return l, err
}

func (p *part) accept(l net.Listener) {
	for {
		switch conn, err := l.Accept(); {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			time.Sleep(time.Second) // out of descriptors
		default:
			go p.serve(conn)
		}
	}
}

// Serve runs as the forced command in authorized_keys when another server logs in over SSH. It
// relays that session to the local agent, through the Unix socket in file sync's state folder. The
// server's name comes from authorized_keys, so a caller can't pose as another.
func Serve(folder, server string, in io.Reader, out io.Writer) error {
	var conn net.Conn
	err := atSocket(folder, func(path string) (err error) {
		conn, err = net.Dial("unix", path)
		return err
	})
	if errors.Is(err, os.ErrPermission) {
		return errors.New("its agent runs as another user than the one we log in as")
	}
	if err != nil {
		return errors.New("its agent is not running, or has no block files")
	}
	defer conn.Close()

	if _, err := fmt.Fprintln(conn, server); err != nil {
		return err
	}

	go func() {
		_, _ = io.Copy(conn, in)
		conn.Close()
	}()

	if n, _ := io.Copy(out, conn); n == 0 { // both agents report a broken session
		return errors.New("this key is only for Drover's file sync")
	}

	return nil
}
