package checker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"
	"unicode"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// dial connects to the check's address from its configured source, within the check's timeout.
func (c *Check) dial(ctx context.Context, network string) (net.Conn, error) {
	bind, err := c.source()
	if err != nil {
		return nil, c.explain(err)
	}

	conn, err := c.dialFrom(ctx, network, bind)
	if err != nil || !c.ProxyHeader || network != "tcp" {
		return conn, err
	}

	if _, err := io.WriteString(conn, proxyLocal); err != nil { // it can't block: the socket's buffer is empty
		conn.Close()
		return nil, c.explain(err)
	}

	return conn, nil
}

// proxyLocal is the header of PROXY protocol v2 with the command LOCAL, which is meant for health checks: it has no
// addresses, so the server uses the connection's own.
const proxyLocal = "\r\n\r\n\x00\r\nQUIT\n" + "\x20\x00\x00\x00"

// dialFrom connects to the check's address, within the check's timeout. It binds to the given local address, which the
// caller gets from Check.source. If that address is not valid, the kernel chooses one.
func (c *Check) dialFrom(ctx context.Context, network string, bind netip.AddrPort) (net.Conn, error) {
	if c.Socket != "" {
		conn, err := privsep.DialUnix(ctx, c.Socket) // it does not wait
		return conn, c.explain(err)
	}

	if helper != nil && c.dialsAsRoot() {
		return c.dialByHelper(ctx, network)
	}

	d := net.Dialer{Timeout: c.Timing.Timeout, KeepAlive: -1, FallbackDelay: -1, Control: c.control}
	if bind.IsValid() {
		if network == "udp" {
			d.LocalAddr = net.UDPAddrFromAddrPort(bind)
		} else {
			d.LocalAddr = net.TCPAddrFromAddrPort(bind)
		}
	}

	d.SetMultipathTCP(false)

	conn, err := d.DialContext(ctx, network, c.Addr.String())
	if err != nil {
		return nil, c.explain(err)
	}

	return conn, nil
}

// control is the net.Dialer hook that sets the socket's firewall mark, its interface and SO_REUSEADDR, where the check
// needs them.
func (c *Check) control(_, _ string, raw syscall.RawConn) error {
	if c.Mark == 0 && c.Interface == "" && c.Bind.Port() == 0 {
		return nil
	}

	var failed error
	err := raw.Control(func(fd uintptr) {
		if c.Mark != 0 {
			failed = errors.Join(failed, os.NewSyscallError("SO_MARK", unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, int(c.Mark))))
		}
		if c.Interface != "" {
			failed = errors.Join(failed, os.NewSyscallError("SO_BINDTODEVICE", unix.BindToDevice(int(fd), c.Interface)))
		}
		if c.Bind.Port() != 0 { // the previous probe's port is still in TIME_WAIT
			failed = errors.Join(failed, unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEADDR, 1))
		}
	})

	return errors.Join(err, failed)
}

// explain replaces a timeout or an EOF with a short message for the operator. It returns other errors unchanged.
func (c *Check) explain(err error) error {
	var n net.Error
	switch {
	case errors.As(err, &n) && n.Timeout():
		return noAnswerError(c.Timing.Timeout)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the server has closed the connection")
	}

	return err
}

// A noAnswerError means that the server did not answer within this duration. It matches os.ErrDeadlineExceeded.
type noAnswerError time.Duration

func (e noAnswerError) Error() string        { return "no answer in " + short(time.Duration(e)) }
func (e noAnswerError) Is(target error) bool { return target == os.ErrDeadlineExceeded }

// A refusalError is a reply in which the server turns a request down. code is the protocol's own number for the reply.
type refusalError struct {
	code int
	text string
}

func (e refusalError) Error() string { return e.text }

// reason returns an error's text for a check's result, in at most 200 characters. For a failed socket call it returns
// only the errno's text, because the operator knows the addresses.
func reason(err error) string {
	var op *net.OpError
	var number syscall.Errno
	if errors.As(err, &op) && errors.As(err, &number) {
		return number.Error()
	}

	text := []rune(charset.Readable(err.Error()))
	text = text[:min(len(text), 200)]

	// The text may quote the server, which must not steer the terminal that shows the log.
	for i, c := range text {
		if unicode.In(c, unicode.Cc, unicode.Bidi_Control) {
			text[i] = ' '
		}
	}

	return string(text)
}

// short formats a duration rounded to milliseconds, such as "5s" or "1.5s".
func short(d time.Duration) string { return d.Round(time.Millisecond).String() }

// secure performs the TLS client handshake on conn, within the check's timeout.
func (c *Check) secure(ctx context.Context, conn net.Conn, t *TLS, name string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timing.Timeout)
	defer cancel()

	secured := tls.Client(conn, t.config(name))
	if err := secured.HandshakeContext(ctx); err != nil {
		if errors.Is(err, context.DeadlineExceeded) {
			return nil, fmt.Errorf("TLS handshake: %w", noAnswerError(c.Timing.Timeout))
		}

		if explained := c.explain(err); explained != err {
			return nil, fmt.Errorf("TLS handshake: %w", explained)
		}

		return nil, fmt.Errorf("TLS handshake: %s", reason(err))
	}

	return secured, nil
}

// A timeoutConn is a connection that applies the check's timeout to each read and write.
type timeoutConn struct {
	net.Conn
	check *Check
}

// converse wraps conn so that each read and write has the check's timeout, and closes conn when ctx ends. The caller
// must call release, which also closes conn.
func (c *Check) converse(ctx context.Context, conn net.Conn) (wrapped net.Conn, release func()) {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	return &timeoutConn{conn, c}, func() {
		stop()
		conn.Close()
	}
}

func (p *timeoutConn) Read(b []byte) (int, error) {
	if err := p.SetReadDeadline(time.Now().Add(p.check.Timing.Timeout)); err != nil {
		return 0, err
	}

	n, err := p.Conn.Read(b)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) { // the caller decides what EOF means
		err = p.check.explain(err)
	}

	return n, err
}

func (p *timeoutConn) Write(b []byte) (int, error) {
	if err := p.SetWriteDeadline(time.Now().Add(p.check.Timing.Timeout)); err != nil {
		return 0, err
	}

	n, err := p.Conn.Write(b)
	if err != nil {
		err = p.check.explain(err)
	}

	return n, err
}
