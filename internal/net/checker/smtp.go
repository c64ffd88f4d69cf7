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

	return 0, false, a.check.explain(a.check.SMTP.greet(stream))
}

// greet reads the server's greeting, and says HELO and QUIT.
func (s *SMTP) greet(stream io.ReadWriter) error {
	text := textproto.NewReader(limitReader(stream))
	for _, step := range []struct{ command, name string }{{"", "greeting"}, {"HELO " + s.Name(), "HELO"}, {"QUIT", "QUIT"}} {
		if step.command != "" {
			if _, err := io.WriteString(stream, step.command+"\r\n"); err != nil {
				return err
			}
		}

		code, answer, err := text.ReadResponse(2)
		if code != 0 && err != nil {
			return refusalError{code, fmt.Sprintf("%s: the answer is %d %s", step.name, code, answer)}
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// Name returns the name to send in HELO: helo_name, or else the host name.
func (s *SMTP) Name() string {
	if s.HELO != "" {
		return s.HELO
	}
	name, _ := os.Hostname()
	return name
}
