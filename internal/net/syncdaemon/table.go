package syncdaemon

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
	"github.com/drover-lvs/drover/internal/net/connsync"
)

// A Table is everything that ipvsadm operates on: the data path's services and connections, and the sync daemons.
type Table struct {
	ipvsadm.Store
	Host
	FindDrover func() (string, error) // returns the path of drover, whose "sync daemon" command calls Serve
}

// StartDaemon starts a sync daemon. Like ip_vs, it refuses while any service has a real server of
// the other address family, because the protocol can't describe such connections.
func (t Table) StartDaemon(d lvs.SyncDaemon) error {
	services, err := t.Services()
	if err != nil {
		return err
	}

	for i := range services {
		for _, server := range services[i].Destinations {
			if lvs.FamilyOf(server.Addr.Addr()) != services[i].Family {
				return lvs.ErrInvalidDestination
			}
		}
	}

	if _, err := net.InterfaceByName(d.Interface); err != nil {
		return lvs.ErrNoDevice
	}

	if d, err = connsync.Complete(d); err != nil {
		return err
	}

	if err := t.checkNotRunning(d.Role); err != nil {
		return err
	}

	if d.Role == lvs.SyncMaster && !canReachGroup(d) {
		return lvs.ErrUnreachable
	}

	program, err := t.FindDrover()
	if err != nil {
		return fmt.Errorf("start the %s sync daemon: %w", d.Role, err)
	}

	return t.Start(d, func(spec string) *exec.Cmd { return exec.Command(program, "sync", "daemon", spec) })
}

// canReachGroup reports whether a master can send to its multicast group. It can't if the interface
// is down or lacks the group's address family.
func canReachGroup(d lvs.SyncDaemon) bool {
	dialer := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		var err error
		failed := raw.Control(func(fd uintptr) { err = unix.BindToDevice(int(fd), d.Interface) })
		return errors.Join(failed, err)
	}}

	conn, err := dialer.Dial("udp", netip.AddrPortFrom(d.Group, d.Port).String())
	if err == nil {
		conn.Close()
	}

	return !errors.Is(err, unix.ENETUNREACH)
}

// AddDestination adds a real server. While a sync daemon runs, it refuses a server whose address family differs from
// the service's.
func (t Table) AddDestination(k lvs.ServiceKey, d lvs.Destination) error {
	return t.Store.AddDestination(k, t.restrictMixedFamily(k, d))
}

// EditDestination edits a real server. While a sync daemon runs, it refuses a server whose address family differs from
// the service's.
func (t Table) EditDestination(k lvs.ServiceKey, d lvs.Destination) error {
	return t.Store.EditDestination(k, t.restrictMixedFamily(k, d))
}

// restrictMixedFamily makes the data path refuse a real server whose address family differs from
// its service's, while a sync daemon runs. It returns such a server with NAT forwarding, which is
// refused because only tunnels can mix families. Leaving the refusal to the data path keeps errors
// in the same order as with ip_vs.
func (t Table) restrictMixedFamily(k lvs.ServiceKey, d lvs.Destination) lvs.Destination {
	if lvs.FamilyOf(d.Addr.Addr()) != k.Family && d.Forwarding != lvs.FullNAT { // the daemon leaves FULLNAT out anyway
		if running, err := t.Daemons(); err != nil || len(running) > 0 {
			d.Forwarding = lvs.Masquerade
		}
	}
	return d
}
