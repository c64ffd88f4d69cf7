package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// A socket is a listening socket. Its servers accept on copies of the descriptor, so one can replace another, in this
// process or the next, and no connection is refused.
type socket struct {
	file     *os.File
	settings any          // of the service that accepts; nil if none does
	listener net.Listener // that service's copy
	retire   func()
}

// socketOf takes over a listener's socket.
func socketOf(l net.Listener) (*socket, error) {
	defer l.Close()

	raw, err := l.(syscall.Conn).SyscallConn()
	if err != nil {
		return nil, err
	}

	// With l.File, starting a successor would put the socket into blocking mode, for this process too.
	var copied int
	var dupErr error
	err = raw.Control(func(fd uintptr) { copied, dupErr = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) })
	if err = errors.Join(err, dupErr); err != nil {
		return nil, err
	}

	return &socket{file: os.NewFile(uintptr(copied), l.Addr().String())}, nil
}

// listen opens a socket, also on an address that the machine doesn't have yet. The sockets in leaving are about to be
// closed, and may overlap with it, as :80 does with 192.0.2.1:80.
func (p *Proxy) listen(address string, leaving []*socket) (*socket, error) {
	open := binding.open
	if h := p.options.helper; h != nil {
		open = func(b binding) (*os.File, error) { return bindPort.Call(context.Background(), h, b, address) }
	}

	file, err := open(binding{Address: address})
	if errors.Is(err, unix.EADDRINUSE) && len(leaving) > 0 {
		// SO_REUSEPORT is set only for this moment, so that a second proxy on the same port is still an error.
		for _, s := range leaving {
			s.sharePort(1)
			defer s.sharePort(0)
		}
		file, err = open(binding{Address: address, Shared: true})
	}

	if err != nil {
		return nil, err
	}

	s := &socket{file: file}
	s.sharePort(0)
	return s, nil
}

// A binding describes a listening socket.
type binding struct {
	Address string
	Shared  bool // with SO_REUSEPORT
}

func (b binding) open() (*os.File, error) {
	l, err := b.listen()
	if err != nil {
		return nil, err
	}

	s, err := socketOf(l)
	if err != nil {
		return nil, err
	}

	return s.file, nil
}

func (b binding) listen() (net.Listener, error) {
	if path, ok := socketPath(b.Address); ok {
		return listenUnix(path)
	}

	option := unix.SO_REUSEADDR
	if b.Shared {
		option = unix.SO_REUSEPORT
	}

	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		return errors.Join(setOption(raw, unix.SOL_IP, unix.IP_FREEBIND, 1), setOption(raw, unix.SOL_SOCKET, option, 1))
	}}
	config.SetMultipathTCP(false) // layer 4 in front would send the subflows to different nodes
	l, err := config.Listen(context.Background(), "tcp", b.Address)

	return l, cmp.Or(errors.Unwrap(err), err) // without the address
}

func setOption(raw syscall.RawConn, level, option, value int) (err error) {
	if err := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), level, option, value) }); err != nil {
		return err
	}
	return err
}

func (s *socket) sharePort(on int) {
	if raw, err := s.file.SyscallConn(); err == nil {
		_ = setOption(raw, unix.SOL_SOCKET, unix.SO_REUSEPORT, on) // the bind reports it
	}
}

// explainBind says what to do about an error of listen.
func explainBind(err error) error {
	switch {
	case errors.Is(err, unix.EADDRINUSE):
		return fmt.Errorf("%w: stop the program that has the port (ss -ltnp shows it), or choose another",
			unix.EADDRINUSE)
	case errors.Is(err, unix.EACCES):
		return errors.New("a port below 1024 needs CAP_NET_BIND_SERVICE: choose a higher one, or use drover-proxy.service")
	}

	return err
}

// serve makes a service accept the socket's connections, in place of the previous one.
func (s *socket) serve(l net.Listener, next service) {
	s.stop()
	s.settings = next.settings
	s.listener = l
	s.retire = next.serve(l)
}

func (s *socket) stop() {
	if s.listener != nil {
		s.listener.Close()
	}
	if s.retire != nil {
		s.retire()
	}

	s.settings = nil
	s.listener = nil
	s.retire = nil
}

func (s *socket) close() {
	s.file.Close()
	s.stop()
}
