package checker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
)

const (
	randomPayload = 32    // random bytes that are sent if no payload is configured
	maxDatagram   = 65535 // bytes
)

// udpProber runs UDP_CHECK. It fails on an ICMP error, and with require_reply also if no reply arrives. Without
// require_reply, a silent server passes after the whole timeout.
type udpProber struct{ check *Check }

func (a *udpProber) probe(ctx context.Context) (int, bool, error) {
	conn, err := a.check.dial(ctx, "udp")
	if err != nil {
		return 0, false, err
	}

	stream, release := a.check.converse(ctx, conn)
	defer release()

	reply, err := a.check.UDP.exchange(stream)
	if errors.Is(err, os.ErrDeadlineExceeded) && !a.check.UDP.Require {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}

	return 0, false, a.check.UDP.verify(reply)
}

// exchange sends the payload, and returns the first reply.
func (u *UDP) exchange(datagrams io.ReadWriter) ([]byte, error) {
	payload := u.Payload
	if len(payload) == 0 {
		payload = make([]byte, randomPayload)
		_, _ = rand.Read(payload) // it never fails
	}

	if _, err := datagrams.Write(payload); err != nil {
		return nil, err
	}

	reply := make([]byte, maxDatagram)
	n, err := datagrams.Read(reply)
	return reply[:n], err
}

// verify returns an error if the reply's length or content is not as configured.
func (u *UDP) verify(answer []byte) error {
	if len(u.Reply) == 0 { // keepalived checks the length only together with the data
		return nil
	}

	if n := len(answer); n < u.MinReply || n > u.MaxReply {
		return fmt.Errorf("the answer has %d bytes, expected %d to %d", n, u.MinReply, u.MaxReply)
	}

	for i := range min(len(answer), len(u.Reply)) {
		mask := byte(0xff)
		if i < len(u.ReplyMask) {
			mask = u.ReplyMask[i]
		}
		if (answer[i]^u.Reply[i])&mask != 0 {
			return fmt.Errorf("byte %d of the answer is %02x, expected %02x", i+1, answer[i], u.Reply[i])
		}
	}

	return nil
}
