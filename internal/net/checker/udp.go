package checker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
)

// randomPayload is how many random bytes are sent if no payload is configured.
const randomPayload = 32

// udpProber runs UDP_CHECK. It fails on an ICMP error, and with require_reply also if no reply arrives. Without
// require_reply, a silent server passes after the whole timeout.
type udpProber struct{ check *Check }

func (a *udpProber) probe(ctx context.Context) (int, bool, error) {
	u := a.check.UDP
	payload := u.Payload
	if len(payload) == 0 {
		payload = make([]byte, randomPayload)
		_, _ = rand.Read(payload) // it never fails
	}

	conn, err := a.check.dial(ctx, "udp")
	if err != nil {
		return 0, false, err
	}

	stream, release := a.check.converse(ctx, conn)
	defer release()

	if _, err := stream.Write(payload); err != nil {
		return 0, false, err
	}

	answer := make([]byte, 65535)
	n, err := stream.Read(answer)
	if errors.Is(err, os.ErrDeadlineExceeded) && !u.Require {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	if len(u.Reply) == 0 { // keepalived checks the length only together with the data
		return 0, false, nil
	}

	return 0, false, u.verify(answer[:n])
}

// verify returns an error if the reply's length or content is not as configured.
func (u *UDP) verify(answer []byte) error {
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
