package nameserver

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/nameserver/answer"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// workerTimeout is how long the worker or the director may hang before the worker ends.
const workerTimeout = 10 * time.Second

// A server opens the sockets, and hands them to a Worker. One goroutine calls its methods.
type server struct {
	worker    *privsep.Process
	sent      update // the worker's zone and health
	listeners map[netip.AddrPort]status.ZoneListener
}

func startServer() (*server, error) {
	worker, err := Worker.Start(privsep.None{}, workerTimeout)
	if err != nil {
		return nil, err
	}
	return &server{worker: worker, listeners: map[netip.AddrPort]status.ZoneListener{}}, nil
}

// set sends the worker what to answer.
func (s *server) set(ctx context.Context, zone *zoneconf.Zone, health answer.Health) error {
	if s.sent == (update{zone, health}) {
		return nil
	}

	u := update{Health: health}
	if zone != s.sent.Zone {
		u.Zone = withoutChecks(zone)
	}

	s.sent = update{zone, health}
	_, err := setView.Call(ctx, s.worker, u)
	return err
}

// withoutChecks returns a copy of a zone for the worker. Checks may have passwords and keys.
func withoutChecks(zone *zoneconf.Zone) *zoneconf.Zone {
	z := *zone
	z.Sites = nil
	for _, site := range zone.Sites {
		copied := *site
		copied.Checks = nil
		z.Sites = append(z.Sites, &copied)
	}

	return &z
}

// listen opens the sockets that are missing, closes the sockets of other addresses, and leaves the rest alone.
func (s *server) listen(ctx context.Context, addresses []netip.AddrPort, now time.Time) (states []status.ZoneListener) {
	for at := range s.listeners {
		if !slices.Contains(addresses, at) {
			delete(s.listeners, at)
			_, _ = setSockets.Call(ctx, s.worker, at) // it fails only if the worker has ended
		}
	}

	for _, at := range addresses {
		l, known := s.listeners[at]
		if !known {
			l = status.ZoneListener{Address: at, State: status.ListenerFailed, Since: now}
		}

		if l.State != status.ListenerOpen {
			if err := s.open(ctx, at); err != nil {
				l.Error = err.Error()
			} else {
				l = status.ZoneListener{Address: at, State: status.ListenerOpen, Since: now}
			}
		}

		s.listeners[at] = l
		states = append(states, l)
	}

	return states
}

// open binds both sockets to the address, so a reply leaves from it. Only the worker keeps them.
func (s *server) open(ctx context.Context, at netip.AddrPort) error {
	binder := net.ListenConfig{Control: freeBind}
	binder.SetMultipathTCP(false)

	udp, err := binder.ListenPacket(ctx, "udp", at.String())
	if err != nil {
		return listenError("UDP", err)
	}
	defer udp.Close()

	tcp, err := binder.Listen(ctx, "tcp", at.String())
	if err != nil {
		return listenError("TCP", err)
	}
	defer tcp.Close()

	_ = udp.(*net.UDPConn).SetReadBuffer(receiveBuffer) // the default works too

	udpFile, err := udp.(*net.UDPConn).File()
	if err != nil {
		return err
	}
	defer udpFile.Close()

	tcpFile, err := tcp.(*net.TCPListener).File()
	if err != nil {
		return err
	}
	defer tcpFile.Close()

	_, err = setSockets.Call(ctx, s.worker, at, udpFile, tcpFile)
	return err
}

// freeBind lets a socket bind to a VIP that another director holds. The option works for both families.
func freeBind(_, _ string, socket syscall.RawConn) (err error) {
	failed := socket.Control(func(fd uintptr) {
		err = os.NewSyscallError("IP_FREEBIND", unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_FREEBIND, 1))
	})
	return errors.Join(failed, err)
}

func listenError(protocol string, err error) error {
	switch {
	case errors.Is(err, unix.EADDRINUSE):
		return errors.New("another program has the " + protocol + " port")
	case errors.Is(err, unix.EACCES):
		return errors.New("the director lacks CAP_NET_BIND_SERVICE")
	}

	return err
}
