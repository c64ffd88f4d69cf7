package announce

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// A request is a netlink message that changes something.
type request struct {
	kind, flags int
	body        []byte
}

// batchSize is how many requests go into one write. Their answers must fit into the socket's buffer.
const batchSize = 64

// execute sends requests in batches on one socket, and returns the kernel's answer to each. The netlink package opens a
// socket for each request, and knows no IFA_PROTO.
func execute(requests []request) []error {
	answers := make([]error, len(requests))
	if len(requests) == 0 {
		return answers
	}

	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err == nil {
		defer unix.Close(fd)
	}

	for at := 0; at < len(requests); at += batchSize {
		end := min(at+batchSize, len(requests))
		if err == nil {
			err = executeBatch(fd, requests[at:end], answers[at:end])
		}

		for i := at; err != nil && i < end; i++ {
			answers[i] = fmt.Errorf("netlink: %v", err) //nolint:errorlint // it must not pass for the kernel's answer
		}
	}

	return answers
}

func executeBatch(fd int, requests []request, answers []error) error {
	var out []byte
	for i, r := range requests {
		m := nl.NewNetlinkRequest(r.kind, r.flags|unix.NLM_F_ACK)
		m.Seq = uint32(i)
		m.RawData = r.body
		out = append(out, m.Serialize()...)
	}

	if err := unix.Sendto(fd, out, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return err
	}

	in := make([]byte, len(out)+unix.Getpagesize()) // an error quotes its request
	for i := range requests {                       // the kernel has answered all of them, in order, before Sendto returns
		n, _, err := unix.Recvfrom(fd, in, unix.MSG_DONTWAIT)
		if err != nil {
			return err
		}

		m, err := syscall.ParseNetlinkMessage(in[:n])
		if err != nil ||
			len(m) != 1 ||
			m[0].Header.Type != unix.NLMSG_ERROR ||
			m[0].Header.Seq != uint32(i) ||
			len(m[0].Data) < 4 {
			return errors.New("unexpected answer")
		}

		if code := int32(binary.NativeEndian.Uint32(m[0].Data)); code != 0 {
			answers[i] = unix.Errno(-code)
		}
	}

	return nil
}

// dump lists the objects of one kind and family, and returns the messages that keep accepts. header
// is the size of their fixed part.
func dump(kind, family, header int, keep func(message []byte) bool) ([][]byte, error) {
	return rtnl.Retry(func() (all [][]byte, err error) {
		m := nl.NewNetlinkRequest(kind, unix.NLM_F_DUMP)
		m.RawData = make([]byte, header)
		m.RawData[0] = byte(family)

		err = m.ExecuteIter(unix.NETLINK_ROUTE, 0, func(message []byte) bool {
			// A kernel without IPv6 answers a dump of that family with all families.
			inFamily := len(message) >= header && (family == unix.AF_UNSPEC || int(message[0]) == family)
			if inFamily && keep(message) {
				all = append(all, slices.Clone(message))
			}
			return true
		})

		return all, err
	})
}

// attribute returns the value of an attribute in the list that follows a message's header, or nil.
func attribute(attributes []byte, kind uint16) []byte {
	for len(attributes) >= unix.SizeofRtAttr {
		size := int(binary.NativeEndian.Uint16(attributes))
		if size < unix.SizeofRtAttr || size > len(attributes) {
			break
		}

		if binary.NativeEndian.Uint16(attributes[2:])&nl.NLA_TYPE_MASK == kind {
			return attributes[unix.SizeofRtAttr:size]
		}

		attributes = attributes[min((size+unix.RTA_ALIGNTO-1)&^(unix.RTA_ALIGNTO-1), len(attributes)):]
	}

	return nil
}

func appendAttribute(message []byte, kind int, value []byte) []byte {
	return append(message, nl.NewRtAttr(kind, value).Serialize()...)
}

// isGone reports whether the kernel's answer to a deletion means that there was nothing to delete.
func isGone(err error) bool {
	return slices.ContainsFunc([]error{unix.EADDRNOTAVAIL, unix.ENOENT, unix.ESRCH, unix.ENODEV, unix.ENXIO}, func(e error) bool {
		return errors.Is(err, e)
	})
}
