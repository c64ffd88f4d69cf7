package ipvs

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"time"

	netlinkipvs "github.com/cloudflare/ipvs"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// A kernel is ip_vs as a Table uses it. Each call is one change, and fails with the errors of package lvs.
type kernel interface {
	services() ([]lvs.ServiceState, error)
	service(lvs.ServiceKey) (lvs.ServiceState, error)
	putService(s lvs.Service, exists bool) error
	deleteService(lvs.ServiceKey) error
	putServer(k lvs.ServiceKey, d lvs.Destination, exists bool) error
	deleteServer(lvs.ServiceKey, netip.AddrPort) error
	zero(*lvs.ServiceKey) error
	size() (int, error)
	timeouts() (lvs.Timeouts, error)
	setTimeouts(lvs.Timeouts) error
	setting(name string) (string, error) // of net.ipv4.vs
	set(name, value string) error
	connections(visit func(lvs.Connection) bool) error
	filter(script string) error // runs nft
	close() error
}

// A netlinkKernel is the real kernel.
type netlinkKernel struct {
	client netlinkipvs.Client
	writer *writer // nil until the first change
	raw
}

func dial() (*netlinkKernel, error) {
	if !Loaded() {
		return nil, ErrNotLoaded
	}

	client, err := netlinkipvs.New()
	if err != nil {
		return nil, fmt.Errorf("connect to ip_vs: %w", err)
	}

	return &netlinkKernel{client: client}, nil
}

func (n *netlinkKernel) close() error {
	err := n.raw.close()
	if closer, ok := n.client.(io.Closer); ok {
		err = errors.Join(err, closer.Close())
	}

	if n.writer != nil {
		err = errors.Join(err, n.writer.close())
		n.writer = nil
	}

	return err
}

// meanings says what error numbers mean for one kind of request.
type meanings map[unix.Errno]error

var (
	commonErrors = meanings{
		unix.EPERM:  lvs.ErrPermission,
		unix.EINVAL: lvs.ErrInvalidDestination,
		unix.ENOMEM: lvs.ErrMemory,
		unix.ERANGE: lvs.ErrRange,
	}
	serviceErrors = meanings{
		unix.EEXIST: lvs.ErrServiceExists,
		unix.ESRCH:  lvs.ErrNoService,
		unix.ENOENT: lvs.ErrNoScheduler,
	}
	serverErrors = meanings{
		unix.EEXIST: lvs.ErrDestinationExists,
		unix.ESRCH:  lvs.ErrServiceNotDefined,
		unix.ENOENT: lvs.ErrNoDestination,
	}
)

// of returns the error of package lvs that err stands for, or else err.
func (m meanings) of(err error) error {
	if err == nil {
		return nil
	}

	errno, _ := errors.AsType[unix.Errno](err)
	for _, known := range []meanings{m, commonErrors} {
		if meaning := known[errno]; meaning != nil {
			return meaning
		}
	}

	return err
}

func (n *netlinkKernel) services() ([]lvs.ServiceState, error) {
	all, err := readServices(n.client)
	for i := 0; i < len(all) && err == nil; i++ {
		err = n.readEngine(&all[i].Service)
	}
	return all, commonErrors.of(err)
}

func (n *netlinkKernel) service(k lvs.ServiceKey) (lvs.ServiceState, error) {
	if n.writer != nil { // when a table is loaded, most services are new
		if err := n.writer.find(k); err != nil {
			return lvs.ServiceState{}, serviceErrors.of(err)
		}
	}

	s, err := n.client.Service(keyFor(k))
	if err != nil {
		return lvs.ServiceState{}, serviceErrors.of(err)
	}

	state, err := withServers(n.client, &s)
	if err != nil {
		return state, err
	}

	return state, n.readEngine(&state.Service)
}

// write calls f with the writer, which it opens on first use.
func (n *netlinkKernel) write(f func(*writer) error) (err error) {
	if n.writer == nil {
		if err := n.connect(); err != nil {
			return err
		}
		if n.writer, err = newWriter(n.family.ID); err != nil {
			return err
		}
	}

	return f(n.writer)
}

func (n *netlinkKernel) putService(s lvs.Service, exists bool) error {
	var command uint8 = cmdNewService
	if exists {
		command = cmdSetService
	}
	return serviceErrors.of(n.write(func(w *writer) error { return w.putService(command, s) }))
}

func (n *netlinkKernel) deleteService(k lvs.ServiceKey) error {
	return serviceErrors.of(n.client.RemoveService(keyFor(k)))
}

func (n *netlinkKernel) putServer(k lvs.ServiceKey, d lvs.Destination, exists bool) error {
	var command uint8 = cmdNewServer
	if exists {
		command = cmdSetServer
	}
	return serverErrors.of(n.write(func(w *writer) error { return w.putServer(command, k, &d) }))
}

func (n *netlinkKernel) deleteServer(k lvs.ServiceKey, addr netip.AddrPort) error {
	server := netlinkipvs.Destination{
		Family:  familyFor(lvs.FamilyOf(addr.Addr())),
		Address: addr.Addr(),
		Port:    addr.Port(),
	}
	return serverErrors.of(n.client.RemoveDestination(keyFor(k), server))
}

func (n *netlinkKernel) size() (int, error) {
	info, err := n.client.Info()
	return int(info.ConnectionTableSize), commonErrors.of(err)
}

func (n *netlinkKernel) timeouts() (lvs.Timeouts, error) {
	t, err := readTimeouts(n.client)
	return t, commonErrors.of(err)
}

func (n *netlinkKernel) setTimeouts(t lvs.Timeouts) error {
	return commonErrors.of(n.client.SetConfig(netlinkipvs.Config{
		TCPTimeout:    seconds(t.TCP),
		TCPFinTimeout: seconds(t.TCPFin),
		UDPTimeout:    seconds(t.UDP),
	}))
}

const settingsFolder = "net/ipv4/vs/"

func (*netlinkKernel) setting(name string) (string, error) { return sysctl.Get(settingsFolder + name) }

func (*netlinkKernel) set(name, value string) error { return sysctl.Set(settingsFolder+name, value) }

func (*netlinkKernel) connections(visit func(lvs.Connection) bool) error { return Connections(visit) }

func seconds(d time.Duration) uint32 { return uint32(d / time.Second) }

func familyFor(f lvs.Family) netlinkipvs.AddressFamily {
	if f == lvs.IPv6 {
		return netlinkipvs.INET6
	}
	return netlinkipvs.INET
}

func keyFor(k lvs.ServiceKey) netlinkipvs.Service {
	return netlinkipvs.Service{
		Family:   familyFor(k.Family),
		FWMark:   k.Mark,
		Protocol: netlinkipvs.Protocol(k.Protocol),
		Address:  k.Addr.Addr(),
		Port:     k.Addr.Port(),
	}
}
