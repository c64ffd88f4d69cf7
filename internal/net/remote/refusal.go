package remote

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"

	"golang.org/x/crypto/ssh"
)

// Errors returned by Dialer.Open.
var (
	ErrHostKey = errors.New("its host key has changed")
	ErrDenied  = errors.New("its sshd does not accept our key")
	ErrDropped = errors.New("its sshd hangs up before the login: it may bar this address after failed logins " +
		"(PerSourcePenalties), or be busy (MaxStartups); see its log")
)

// explain returns the cause of a failed login. greeting is the first bytes that the server sent.
func explain(err error, to Address, greeting []byte) error {
	mismatch, _ := errors.AsType[*ssh.AlgorithmNegotiationError](err)
	isSSH := bytes.Contains(greeting, []byte("SSH-"))

	// sshd sends one of these lines when it drops a connection. A reset can overtake it.
	dropped := len(greeting) == 0 ||
		bytes.HasPrefix(greeting, []byte("Not allowed")) ||
		bytes.HasPrefix(greeting, []byte("Exceeded MaxStartups"))
	closed := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	switch {
	case errors.Is(err, ErrHostKey), mismatch != nil && mismatch.What == "host key":
		return ErrHostKey
	case strings.Contains(err.Error(), "unable to authenticate"), // the library has no error value for either
		strings.Contains(err.Error(), "Too many authentication failures"):
		return ErrDenied
	case dropped && closed:
		return ErrDropped
	case !isSSH && !dropped:
		line, _, _ := bytes.Cut(greeting, []byte("\n"))
		return fmt.Errorf("%s answers %.40q: expected an SSH server", to.HostPort(), bytes.TrimSpace(line))
	}

	return fmt.Errorf("log in to %s: %w", to, err)
}

// A greetingConn remembers the first bytes that it reads. They stop changing once the server's version has arrived, so
// before the SSH library starts its goroutines.
type greetingConn struct {
	net.Conn
	greeting []byte
	done     bool
}

// maxGreeting is more than the SSH library reads in search of the server's version.
const maxGreeting = 1024

func (c *greetingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.done {
		c.greeting = append(c.greeting, p[:n]...)
		c.done = len(c.greeting) > maxGreeting || bytes.Contains(c.greeting, []byte("SSH-"))
	}
	return n, err
}
