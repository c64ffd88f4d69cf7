package tcp

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"
)

// pair returns both ends of a connection.
func pair(t *testing.T) (near, far *net.TCPConn) {
	t.Helper()

	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	if near, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close() })

	if far, err = l.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { far.Close() })

	return near, far
}

func TestLargeWrite(t *testing.T) {
	near, far := pair(t)
	_ = near.SetWriteBuffer(64 << 10) // so the write must wait, and go on
	want := make([]byte, 2<<20)
	rand.Read(want)

	go func() {
		defer near.Close()
		if n, err := New(near).Write(want); n != len(want) || err != nil {
			t.Errorf("wrote %d of %d bytes: %v", n, len(want), err)
		}
	}()

	if got, err := io.ReadAll(New(far)); err != nil || !bytes.Equal(got, want) {
		t.Errorf("read %d bytes that differ from the %d written: %v", len(got), len(want), err)
	}
}

func TestTimeoutCountsWrittenBytes(t *testing.T) {
	near, far := pair(t)
	_ = near.SetWriteBuffer(64 << 10)
	_ = far.SetReadBuffer(64 << 10)

	first := make(chan struct{})
	go func() {
		defer close(first)
		_, _ = far.Read(make([]byte, 1))
		_ = near.SetWriteDeadline(time.Unix(1, 0))
	}()

	n, err := New(near).Write(make([]byte, 8<<20))
	<-first
	near.Close()
	if rest, _ := io.Copy(io.Discard, far); !errors.Is(err, os.ErrDeadlineExceeded) || int64(n) != 1+rest {
		t.Errorf("Write returned %d, %v; want %d and a timeout", n, err, 1+rest)
	}
}

func TestAsk(t *testing.T) {
	for name, size := range map[string]int{"at once": 10, "more than the socket takes": 8 << 20} {
		near, far := pair(t)
		_ = near.SetWriteBuffer(64 << 10)
		_ = near.SetDeadline(time.Now().Add(time.Minute))

		request := make([]byte, size)
		rand.Read(request)

		go func() {
			got := make([]byte, size)
			_, _ = io.ReadFull(far, got)
			fmt.Fprint(far, bytes.Equal(got, request))
			far.Close()
		}()

		c := New(near)
		_, err := c.Write(request[c.SendAndWait(request):])
		if answer, _ := io.ReadAll(c); string(answer) != "true" || err != nil {
			t.Errorf("%s: got %q, %v", name, answer, err)
		}
	}
}

// TestErrors compares the errors with those of package net.
func TestErrors(t *testing.T) {
	reset := func(_, far *net.TCPConn) {
		_ = far.SetLinger(0)
		far.Close()
	}

	for name, cause := range map[string]func(near, far *net.TCPConn){
		"reset":   reset,
		"closed":  func(near, _ *net.TCPConn) { near.Close() },
		"timeout": func(near, _ *net.TCPConn) { _ = near.SetDeadline(time.Unix(1, 0)) },
		"end": func(near, far *net.TCPConn) {
			_ = far.CloseWrite()
			_ = near.CloseWrite()
		},
	} {
		t.Run(name, func(t *testing.T) {
			describe := func(wrap func(*net.TCPConn) net.Conn) string {
				near, far := pair(t)
				c := wrap(near)
				addresses := near.LocalAddr().String() + "->" + near.RemoteAddr().String()

				cause(near, far)
				_, readErr := c.Read(make([]byte, 1))
				_, writeErr := c.Write([]byte{1})

				return strings.ReplaceAll(errors.Join(readErr, writeErr).Error(), addresses, "")
			}

			want := describe(func(c *net.TCPConn) net.Conn { return c })
			if got := describe(func(c *net.TCPConn) net.Conn { return New(c) }); got != want {
				t.Errorf("got\n%s\nwant\n%s", got, want)
			}
		})
	}
}
