//go:build bench

package main

import (
	"fmt"
	"io"
	"net"
	"runtime"
	"syscall"
	"time"

	"github.com/vishvananda/netns"
)

// in opens a socket in a named network namespace.
func in[T any](name string, open func() (T, error)) (socket T, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)

		runtime.LockOSThread() // the thread ends with the goroutine
		handle := must(netns.GetFromName(name))
		defer handle.Close()

		err = netns.Set(handle)
		if err == nil {
			socket, err = open()
		}
	}()

	<-done
	return socket, err
}

// serve answers one byte with the server's name. It closes first, so the proxy can reuse its port at once.
func serve(name string, port int) net.Listener {
	l := must(in(name, func() (net.Listener, error) { return net.Listen("tcp4", fmt.Sprint(":", port)) }))
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}

			go func() {
				defer c.Close()
				if _, err := c.Read(make([]byte, 1)); err == nil {
					fmt.Fprint(c, name)
				}
			}()
		}
	}()

	return l
}

func dial(from, to int, timeout time.Duration) (net.Conn, error) {
	d := net.Dialer{LocalAddr: &net.TCPAddr{Port: from}, Timeout: timeout, KeepAlive: -1}
	d.Control = func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			must(fd, syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
		})
	}

	return in("proxy", func() (net.Conn, error) { return d.Dial("tcp4", fmt.Sprint("192.0.2.100:", to)) })
}

func request(from, to int, timeout time.Duration) (server string, err error) {
	c, err := dial(from, to, timeout)
	if err != nil {
		return "", err
	}
	return ask(c, timeout)
}

func ask(c net.Conn, timeout time.Duration) (server string, err error) {
	defer c.Close()

	if err := c.SetDeadline(time.Now().Add(timeout)); err != nil {
		return "", err
	}

	if _, err := io.WriteString(c, "?"); err != nil {
		return "", err
	}

	name, err := io.ReadAll(c)
	return string(name), err
}
