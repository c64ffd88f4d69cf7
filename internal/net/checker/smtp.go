package checker

import (
	"context"
	"fmt"
	"io"
	"net/textproto"
	"os"
)

// smtpProber runs SMTP_CHECK: greeting, HELO and QUIT (RFC 5321, Section 3).
type smtpProber struct{ check *Check }

func (a *smtpProber) probe(ctx context.Context) (int, bool, error) {
	conn, err := a.check.dial(ctx, "tcp")
	if err != nil {
		return 0, false, err
	}

	stream, release := a.check.converse(ctx, conn)
	defer release()

	session := newSMTPSession(stream)
	if err := session.greet(a.check.SMTP.Name()); err != nil {
		return 0, false, a.check.explain(err)
	}

	return 0, false, a.check.explain(session.quit())
}

// An smtpSession is the client's side of SMTP.
type smtpSession struct {
	commands io.Writer
	replies  *textproto.Reader
}

func newSMTPSession(stream io.ReadWriter) smtpSession {
	return smtpSession{stream, textproto.NewReader(limitReader(stream))}
}

// greet reads the server's greeting, and says HELO.
func (s smtpSession) greet(name string) error {
	if err := s.expectSuccess("greeting"); err != nil {
		return err
	}
	if _, err := io.WriteString(s.commands, "HELO "+name+"\r\n"); err != nil {
		return err
	}

	return s.expectSuccess("HELO")
}

func (s smtpSession) quit() error {
	if _, err := io.WriteString(s.commands, "QUIT\r\n"); err != nil {
		return err
	}
	return s.expectSuccess("QUIT")
}

// expectSuccess reads a reply, which must be 2xx.
func (s smtpSession) expectSuccess(step string) error {
	code, answer, err := s.replies.ReadResponse(2)
	if code != 0 && err != nil {
		return refusalError{code, fmt.Sprintf("%s: the answer is %d %s", step, code, answer)}
	}
	return err
}

// Name returns the name to send in HELO: helo_name, or else the host name.
func (s *SMTP) Name() string {
	if s.HELO != "" {
		return s.HELO
	}
	name, _ := os.Hostname()
	return name
}
