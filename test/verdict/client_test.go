package verdict

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// The sizes of bodies, in bytes.
const (
	pageSize         = 400
	minBulk, maxBulk = 8_000, 40_000

	// A datagram of this size needs fragments.
	minLargeDatagram, maxLargeDatagram = 1_600, 2_800
)

var filler = strings.Repeat("x", maxBulk)

// A question is a request in any protocol.
type question struct {
	up, down int           // bytes in the request, and in its answer
	hold     time.Duration // how long the server waits before it answers
	isLast   bool          // the client says that it will ask nothing more
}

var smallQuestion = question{down: pageSize}

// drawQuestion draws a small page, a download or an upload, in the site's shares.
func (r *rig) drawQuestion(d dice) question {
	bulk := d.between(minBulk, maxBulk)
	if r.Site.Protocol == DNS {
		bulk = d.between(minLargeDatagram, maxLargeDatagram)
	}

	switch kind := d.IntN(100); {
	case kind < r.Site.Downloads:
		return question{down: bulk}
	case kind < r.Site.Downloads+r.Site.Uploads:
		return question{up: bulk, down: pageSize}
	}

	return smallQuestion
}

// A dialog is the client's side of a protocol, on one socket. Close says goodbye, if the protocol has a way to.
type dialog interface {
	ask(question) error
	Close() error
}

// A session is a dialog that is ready for questions.
type session struct {
	socket net.Conn
	dialog dialog
	close  func()
}

// dial opens a socket to the service.
func (r *rig) dial(from netip.Addr, deadline time.Time) (conn net.Conn, err error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from.AsSlice()}, Deadline: deadline, KeepAlive: -1}
	if !r.Site.speaks(overTCP) {
		dialer.LocalAddr = &net.UDPAddr{IP: from.AsSlice()}
	}

	err = r.lab.Do(lab.Client, func() error {
		conn, err = dialer.DialContext(r.ctx, r.Site.transport(), r.Site.service().String())
		return err
	})
	return conn, err
}

// open connects, and does the protocol's handshake. The session closes when the trial ends, at the latest.
func (r *rig) open(from netip.Addr, deadline time.Time) (*session, error) {
	socket, err := r.dial(from, deadline)
	if err != nil {
		return nil, failure("connect", err)
	}

	closeSocket := r.closeAtEnd(socket)
	_ = socket.SetDeadline(deadline) // fails only if the socket is closed

	dialog, err := r.greet(socket)
	if err != nil {
		closeSocket()
		return nil, err
	}

	return &session{socket, dialog, func() {
		_ = socket.SetDeadline(time.Now().Add(time.Second))
		dialog.Close()
		closeSocket()
	}}, nil
}

func (r *rig) greet(socket net.Conn) (dialog, error) {
	switch r.Site.Protocol {
	case HTTPS:
		return greetTLS(socket)
	case WebSocket:
		return greetWebSocket(socket)
	case MariaDB:
		return greetMariaDB(r.ctx, socket)
	case DNS:
		return dnsDialog{socket}, nil
	}

	return newHTTPDialog(socket), nil
}

// ask asks one question. The time for which it has the server wait comes on top of the deadline.
func (s *session) ask(q question, deadline time.Time) error {
	_ = s.socket.SetDeadline(deadline.Add(q.hold)) // fails only if the socket is closed
	return s.dialog.ask(q)
}

// soon returns the deadline of a request that begins now.
func soon() time.Time { return time.Now().Add(timeout) }

// failure says at which stage a request failed, and how. It has no addresses, so that a report can count equal ones.
func failure(stage string, err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return fmt.Errorf("%s %w", stage, errno)
	}
	if os.IsTimeout(err) {
		return fmt.Errorf("%s timeout", stage)
	}

	return fmt.Errorf("%s %w", stage, err)
}
