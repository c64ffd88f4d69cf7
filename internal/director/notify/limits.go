package notify

import (
	"errors"
	"net"

	"github.com/drover-lvs/drover/internal/text/input"
)

// maxReplies is how many bytes an SMTP server may send in one session. net/smtp keeps a reply of any length in memory.
const maxReplies = 1 << 20

var errLongReplies = errors.New("the server has sent more than 1 MiB: check smtp_server")

// A limitedConn is a connection whose reads fail after maxReplies bytes.
type limitedConn struct {
	net.Conn
	read int
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.read >= maxReplies {
		return 0, errLongReplies
	}
	n, err := c.Conn.Read(p)
	c.read += n
	return n, err
}

// brief returns an error that may quote a receiver's answer as one line of limited length.
func brief(err error) error { return errors.New(input.Clip(oneLine(err.Error()))) }
