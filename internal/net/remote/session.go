package remote

import (
	"bytes"
	"context"
	"io"
	"net"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
)

// silence is how long a server may send nothing before the connection counts as lost. Keepalives are sent at a third of
// this interval.
const silence = 30 * time.Second

// A Session is the standard input and output of an SSH key's forced command on a server. When the command ends, Read
// returns a StderrError, or io.EOF if nothing was written to standard error.
type Session struct {
	io.Writer
	stdout    io.Reader
	conn      net.Conn
	unhook    func() bool
	ended     chan struct{} // closed once complaint is set
	complaint string
}

// A StderrError is the end of what a session wrote to standard error, on one line. It may begin with messages of the
// login shell.
type StderrError string

func (e StderrError) Error() string { return string(e) }

func open(ctx context.Context, to Address, key Key, hostKeys []PublicKey) (*Session, error) {
	dialer := net.Dialer{Timeout: 5 * time.Second}
	conn, err := dialer.DialContext(ctx, "tcp", to.HostPort())
	if err != nil {
		return nil, err
	}

	watched := &greetingConn{Conn: silenceConn{conn}}
	s := &Session{conn: watched, ended: make(chan struct{}), unhook: context.AfterFunc(ctx, func() { conn.Close() })}
	if err := s.start(to, clientConfig(to, key, hostKeys)); err != nil {
		s.Close()
		return nil, explain(err, to, watched.greeting)
	}

	return s, nil
}

func clientConfig(to Address, key Key, hostKeys []PublicKey) *ssh.ClientConfig {
	c := &ssh.ClientConfig{User: to.User, Auth: []ssh.AuthMethod{ssh.PublicKeys(key.signer)}}
	for _, k := range hostKeys {
		algorithms := []string{k.key.Type()}
		if k.key.Type() == ssh.KeyAlgoRSA {
			algorithms = []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256}
		}
		c.HostKeyAlgorithms = append(c.HostKeyAlgorithms, algorithms...)
	}

	c.HostKeyCallback = func(_ string, _ net.Addr, shown ssh.PublicKey) error {
		for _, k := range hostKeys {
			if bytes.Equal(k.key.Marshal(), shown.Marshal()) {
				return nil
			}
		}
		return ErrHostKey
	}

	return c
}

func (s *Session) start(to Address, config *ssh.ClientConfig) error {
	conn, channels, requests, err := ssh.NewClientConn(s.conn, to.HostPort(), config)
	if err != nil {
		return err
	}

	session, err := ssh.NewClient(conn, channels, requests).NewSession()
	if err != nil {
		return err
	}

	// The pipes of a new session can't fail.
	s.Writer, _ = session.StdinPipe()
	s.stdout, _ = session.StdoutPipe()

	stderr, _ := session.StderrPipe()
	go func() {
		s.complaint = strings.Join(strings.Fields(tail(stderr, 4096)), " ")
		close(s.ended)
	}()

	go s.keepAlive(conn)
	return session.Start("echo our key has no forced command in authorized_keys >&2")
}

// tail reads r to its end, and returns at most the last size bytes.
func tail(r io.Reader, size int) string {
	var text []byte
	for buffer := make([]byte, size); ; {
		n, err := r.Read(buffer)
		text = append(text, buffer[:n]...)
		text = text[max(0, len(text)-size):]
		if err != nil {
			return string(text)
		}
	}
}

func (s *Session) keepAlive(conn ssh.Conn) {
	for {
		select {
		case <-s.ended:
			return
		case <-time.After(silence / 3):
			_, _, _ = conn.SendRequest("keepalive@openssh.com", true, nil) // Read notices a lost connection
		}
	}
}

func (s *Session) Read(p []byte) (int, error) {
	n, err := s.stdout.Read(p)
	if err != nil {
		<-s.ended
		if s.complaint != "" {
			err = StderrError(s.complaint)
		}
	}

	return n, err
}

// Close ends the connection.
func (s *Session) Close() error {
	s.unhook()
	return s.conn.Close()
}

// silenceConn is a connection that closes itself when a read fails or receives nothing within the silence timeout.
type silenceConn struct{ net.Conn }

func (c silenceConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(silence)); err != nil {
		return 0, err
	}

	n, err := c.Conn.Read(p)
	if err != nil {
		c.Close() // frees a blocked writer
	}

	return n, err
}
