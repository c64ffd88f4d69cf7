package rtnl

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// A Watcher signals that the kernel's links, addresses, routes or the like have changed, so that
// its user can list them again. Changes that come meanwhile merge into one signal. If the kernel
// drops notifications, the Watcher reports every watched kind of object as changed, so no change
// goes unnoticed.
//
// Call Watch before you first list the objects. A nil Watcher never signals, so a user that also
// polls can go on if Watch fails.
type Watcher struct {
	kinds   Kind
	ignore  func(Change) bool
	socket  *os.File
	changed atomic.Uint32 // a Kind
	signal  chan struct{}
	done    chan struct{}
}

// Watch starts a Watcher for the given kinds of object, such as links or routes, in the calling
// thread's network namespace. The optional function ignore returns true for a change that should
// cause no signal. It runs on the Watcher's goroutine.
func Watch(kinds Kind, ignore func(Change) bool) (*Watcher, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("watch the network: %w", err)
	}

	socket := os.NewFile(uintptr(fd), "rtnetlink")
	conn, err := socket.SyscallConn()
	if err = errors.Join(err, subscribe(fd, kinds)); err != nil {
		socket.Close()
		return nil, fmt.Errorf("watch the network: %w", err)
	}

	w := &Watcher{
		kinds:  kinds,
		ignore: ignore,
		socket: socket,
		signal: make(chan struct{}, 1),
		done:   make(chan struct{}),
	}

	go w.run(conn)
	return w, nil
}

func subscribe(fd int, kinds Kind) error {
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return err
	}

	for kind, all := range groups {
		if kinds&kind == 0 {
			continue
		}

		for _, group := range all {
			if err := unix.SetsockoptInt(fd, unix.SOL_NETLINK, unix.NETLINK_ADD_MEMBERSHIP, group); err != nil {
				return err
			}
		}
	}

	return nil
}

// Changed returns the channel that signals changes.
func (w *Watcher) Changed() <-chan struct{} {
	if w == nil {
		return nil
	}
	return w.signal
}

// Take returns the kinds of object, such as links or routes, that have changed since its last call.
// Call it before you list those objects again.
func (w *Watcher) Take() Kind {
	if w == nil {
		return 0
	}
	return Kind(w.changed.Swap(0))
}

// Close stops the Watcher, and waits for its goroutine.
func (w *Watcher) Close() {
	if w != nil {
		w.socket.Close()
		<-w.done
	}
}

func (w *Watcher) run(conn syscall.RawConn) {
	defer close(w.done)

	buffer := make([]byte, 1<<16)
	lost := false
	receive := func(fd uintptr) (received bool) {
		n, _, err := unix.Recvfrom(int(fd), buffer, unix.MSG_TRUNC)
		switch {
		case errors.Is(err, unix.EAGAIN):
			// The kernel reports an overflow once, and goes on dropping notices until the queue is empty.
			if lost {
				lost = false
				w.report(w.kinds)
			}
			return false
		case err != nil || n > len(buffer):
			lost = true
		default:
			w.report(w.kindsIn(buffer[:n]))
		}

		return true
	}

	for {
		if conn.Read(receive) != nil {
			return // closed
		}
	}
}

// kindsIn returns the kinds of object, such as links or routes, that a netlink datagram reports as
// changed. It leaves out the changes that the Watcher ignores.
func (w *Watcher) kindsIn(datagram []byte) (kinds Kind) {
	messages, err := syscall.ParseNetlinkMessage(datagram)
	if err != nil {
		return w.kinds
	}

	for _, m := range messages {
		if c := parse(m); c.Kind&w.kinds != 0 && (w.ignore == nil || !w.ignore(c)) {
			kinds |= c.Kind
		}
	}

	return kinds
}

func (w *Watcher) report(kinds Kind) {
	if kinds == 0 {
		return
	}

	w.changed.Or(uint32(kinds))
	select {
	case w.signal <- struct{}{}:
	default:
	}
}
