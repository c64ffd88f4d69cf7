package twin

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// A recorder collects what happens on a host between two looks: addresses that come and go, calls of scripts, and lines
// in FIFOs.
type recorder struct {
	folder    string
	addresses int            // a netlink socket
	fifos     map[string]int // by name
	held      map[string]bool
	callsRead int // bytes
	events    map[string][]string
	buffer    []byte
}

func newRecorder(n *netns, folder string) (*recorder, error) {
	r := &recorder{
		folder: folder,
		fifos:  map[string]int{},
		held:   map[string]bool{},
		events: map[string][]string{},
		buffer: make([]byte, 1<<16),
	}

	for _, name := range []string{"all.fifo", "vrrp.fifo", "lvs.fifo"} {
		path := filepath.Join(folder, name)
		err := unix.Mkfifo(path, 0o600)
		if err == nil {
			r.fifos[name], err = unix.Open(path, unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		}
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", path, err)
		}
	}

	return r, n.run(func() (err error) {
		r.addresses, err = unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
		if err != nil {
			return err
		}

		return errors.Join(unix.SetsockoptInt(r.addresses, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 8<<20),
			unix.Bind(r.addresses, &unix.SockaddrNetlink{
				Family: unix.AF_NETLINK,
				Groups: unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR,
			}))
	})
}

// reset forgets the events so far.
func (r *recorder) reset() { clear(r.events) }

// observe adds the events since the last reset to o.
func (r *recorder) observe(o observation) error {
	err := errors.Join(r.drain(r.addresses, r.addressEvents), r.calls())
	for name, fd := range r.fifos {
		err = errors.Join(err, r.drain(fd, func(text []byte) error {
			r.fifoLines(name, string(text))
			return nil
		}))
	}

	for key, events := range r.events {
		if strings.HasPrefix(key, "calls ") { // keepalived runs scripts side by side, so they have no order
			slices.Sort(events)
		}
		o[key] = strings.Join(events, ", ")
	}

	return err
}

func (r *recorder) add(key, event string) {
	// How many adverts the loser of a split brain still sends is a race.
	if !strings.Contains(strings.ToLower(event), "rx_lower_pri") || !slices.Contains(r.events[key], event) {
		r.events[key] = append(r.events[key], event)
	}
}

func (r *recorder) drain(fd int, use func([]byte) error) error {
	for {
		n, err := unix.Read(fd, r.buffer)
		if errors.Is(err, unix.EAGAIN) {
			return nil
		}
		if err == nil {
			err = use(r.buffer[:n])
		}
		if err != nil {
			return fmt.Errorf("read events: %w", err)
		}
	}
}

// addressEvents records that a VIP was added or removed. A renewal of its lifetime is neither.
func (r *recorder) addressEvents(data []byte) error {
	messages, err := syscall.ParseNetlinkMessage(data)
	for _, m := range messages {
		attributes, err := syscall.ParseNetlinkRouteAttr(&m)
		if err != nil {
			return err
		}

		for _, a := range attributes {
			address, _ := netip.AddrFromSlice(a.Value)
			if a.Attr.Type != unix.IFA_ADDRESS || address.IsLinkLocalUnicast() || isOwn(address) {
				continue
			}

			header := nl.DeserializeIfAddrmsg(m.Data)
			id := fmt.Sprint(address, header.Prefixlen, header.Index)
			added := m.Header.Type == unix.RTM_NEWADDR
			if added && !r.held[id] {
				r.add("moves "+address.String(), "added")
			} else if !added && r.held[id] {
				r.add("moves "+address.String(), "removed")
			}

			r.held[id] = added
		}
	}

	return err
}

// isOwn reports whether an address is one of the host's own.
func isOwn(a netip.Addr) bool { return a.As16()[15] == 1 && (a.Is4() || a.As16()[14] == 0) }

// calls records the new lines of the script "call", which begin with the object that they are about.
func (r *recorder) calls() error {
	text, err := os.ReadFile(filepath.Join(r.folder, "calls"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	for line := range strings.Lines(string(text[r.callsRead:])) {
		if strings.HasSuffix(line, "\n") {
			object, call, _ := strings.Cut(strings.TrimSpace(line), " ")
			r.add("calls "+object, call)
			r.callsRead += len(line)
		}
	}

	return nil
}

// fifoLines records lines by the object that they are about. Only the lines of one object have an order.
func (r *recorder) fifoLines(name, text string) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		object := min(2, len(words))
		r.add("fifo "+name+" "+strings.Join(words[:object], " "), strings.Join(words[object:], " "))
	}
}

func (r *recorder) close() error {
	if r == nil {
		return nil
	}

	err := unix.Close(r.addresses)
	for _, fd := range r.fifos {
		err = errors.Join(err, unix.Close(fd))
	}

	return err
}
