package nexthop

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// maxBatch limits the requests sent at once, because the kernel drops replies that overflow the socket's buffer.
const maxBatch = 32

// An rtnetlink is a netlink socket for routes, neighbours and interfaces. A command queries each of its servers while
// it holds the lock, so requests share one socket and a batch costs two system calls.
type rtnetlink struct {
	fd     int
	seq    uint32 // the next request's sequence number
	buffer []byte
}

func openRtnetlink() (*rtnetlink, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("open a netlink socket: %w", err)
	}

	// The kernel answers at once or never, and the caller may hold the lock.
	if err := unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 5}); err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("open a netlink socket: %w", err)
	}

	return &rtnetlink{fd: fd, buffer: make([]byte, 32768)}, nil
}

func (r *rtnetlink) close() { unix.Close(r.fd) }

// A reply is the kernel's answer to one request: a message without its header, or an error.
type reply struct {
	message []byte // nil for a plain acknowledgement
	err     error
}

// query sends the requests and returns their replies in the same order. Each request must have exactly one reply: no
// dumps, and NLM_F_ACK only on requests that have no other reply.
func (r *rtnetlink) query(requests []*nl.NetlinkRequest) ([]reply, error) {
	replies := make([]reply, 0, len(requests))
	for first := 0; first < len(requests); first += maxBatch {
		some, err := r.exchange(requests[first:min(first+maxBatch, len(requests))])
		if err != nil {
			return nil, err
		}
		replies = append(replies, some...)
	}

	return replies, nil
}

func (r *rtnetlink) queryOne(request *nl.NetlinkRequest) ([]byte, error) {
	replies, err := r.query([]*nl.NetlinkRequest{request})
	if err != nil {
		return nil, err
	}
	return replies[0].message, replies[0].err
}

func (r *rtnetlink) exchange(requests []*nl.NetlinkRequest) ([]reply, error) {
	var text []byte
	first := r.seq

	for _, q := range requests {
		q.Seq = r.seq
		r.seq++
		text = append(text, q.Serialize()...)
	}

	if err := unix.Sendto(r.fd, text, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, fmt.Errorf("ask the kernel: %w", err)
	}

	replies := make([]reply, len(requests))
	for left := len(requests); left > 0; {
		n, _, err := unix.Recvfrom(r.fd, r.buffer, 0)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("hear the kernel's answer: %w", err)
		}

		eachMessage(r.buffer[:n], func(number uint32, answer reply) {
			if i := number - first; i < uint32(len(replies)) { // otherwise it answers an earlier batch
				replies[i] = answer
				left--
			}
		})
	}

	return replies, nil
}

// eachMessage calls f with each netlink message (struct nlmsghdr: length, type, flags, sequence number, port).
func eachMessage(text []byte, f func(number uint32, answer reply)) {
	for len(text) >= unix.SizeofNlMsghdr {
		// A truncated message still begins with the part that we need.
		length := min(int(binary.NativeEndian.Uint32(text)), len(text))
		if length < unix.SizeofNlMsghdr {
			return
		}

		body := text[unix.SizeofNlMsghdr:length]
		answer := reply{message: append([]byte{}, body...)}
		if binary.NativeEndian.Uint16(text[4:]) == unix.NLMSG_ERROR && len(body) >= 4 {
			answer = reply{}
			if code := int32(binary.NativeEndian.Uint32(body)); code != 0 {
				answer.err = unix.Errno(-code)
			}
		}

		f(binary.NativeEndian.Uint32(text[8:]), answer)
		text = text[min((length+3)&^3, len(text)):]
	}
}
