// Package ipvs reads and changes the kernel's ip_vs in the calling thread's network namespace: services, servers,
// connections and sync daemons. It uses no BPF. Only LoadModule loads the module.
package ipvs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"time"

	netlinkipvs "github.com/cloudflare/ipvs"

	"github.com/drover-lvs/drover/internal/lvs"
)

// ErrNotLoaded means that the kernel has not loaded the ip_vs module.
var ErrNotLoaded = errors.New("the kernel's ip_vs module is not loaded")

// procNet shows the calling thread's namespace. /proc/net shows the main thread's namespace.
const procNet = "/proc/thread-self/net/"

// Loaded reports whether the kernel has ip_vs, as a loaded module or built in.
func Loaded() bool {
	_, err := os.Stat(procNet + "ip_vs")
	return err == nil
}

// Services returns all services with their real servers and counters. It returns ErrNotLoaded without the module, and
// an error that matches fs.ErrPermission without CAP_NET_ADMIN.
func Services() ([]lvs.ServiceState, error) {
	return withClient(func(client netlinkipvs.Client) ([]lvs.ServiceState, error) { return readServices(client) })
}

func withClient[T any](read func(netlinkipvs.Client) (T, error)) (none T, _ error) {
	if !Loaded() { // asking for the netlink family would load it
		return none, ErrNotLoaded
	}

	client, err := netlinkipvs.New()
	if err != nil {
		return none, fmt.Errorf("connect to ip_vs: %w", err)
	}

	if closer, ok := client.(io.Closer); ok {
		defer closer.Close()
	}

	return read(client)
}

// A lister is the part of the library's client that lists the table. It reports an empty list as fs.ErrNotExist.
type lister interface {
	Services() ([]netlinkipvs.ServiceExtended, error)
	Destinations(netlinkipvs.Service) ([]netlinkipvs.DestinationExtended, error)
}

func readServices(client lister) ([]lvs.ServiceState, error) {
	services, err := client.Services()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list the services of ip_vs: %w", err)
	}

	var all []lvs.ServiceState
	for i := range services {
		state, err := withServers(client, &services[i])
		if err != nil {
			return nil, err
		}
		all = append(all, state)
	}

	return all, nil
}

func withServers(client lister, s *netlinkipvs.ServiceExtended) (lvs.ServiceState, error) {
	state := lvs.ServiceState{Service: serviceOf(s)}
	servers, err := client.Destinations(s.Service)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return state, fmt.Errorf("list the real servers of %s: %w", state.ServiceKey, err)
	}

	for k := range servers {
		state.Destinations = append(state.Destinations, destinationOf(&servers[k]))
	}

	return state, nil
}

func serviceOf(s *netlinkipvs.ServiceExtended) lvs.Service {
	out := lvs.Service{
		ServiceKey: lvs.ServiceKey{Mark: s.FWMark, Family: lvs.IPv4},
		Scheduler:  s.Scheduler,
		Flags:      lvs.ServiceFlags(s.Flags &^ netlinkipvs.ServiceHashed),
		Stats:      statsOf(&s.Stats64),
	}

	if s.Family == netlinkipvs.INET6 {
		out.Family = lvs.IPv6
	}

	if s.FWMark == 0 {
		out.Protocol = lvs.Protocol(s.Protocol)
		out.Addr = netip.AddrPortFrom(s.Address, s.Port)
	}

	if out.Flags&lvs.Persistent != 0 {
		out.Timeout = time.Duration(s.Timeout) * time.Second
	}

	if s.Netmask.Is4() {
		out.Netmask, _ = netip.AddrFromSlice(s.Netmask.AsSlice())
	} else if s.Netmask.Is6() {
		out.PrefixLen = s.Netmask.Bits()
	}

	return out
}

func destinationOf(d *netlinkipvs.DestinationExtended) lvs.Destination {
	return lvs.Destination{
		Addr:         netip.AddrPortFrom(d.Address, d.Port),
		Forwarding:   lvs.Forwarding(d.FwdMethod),
		Weight:       int32(d.Weight),
		Upper:        d.UpperThreshold,
		Lower:        d.LowerThreshold,
		TunnelType:   lvs.TunnelType(d.TunnelType),
		TunnelPort:   d.TunnelPort,
		TunnelFlags:  lvs.TunnelFlags(d.TunnelFlags),
		ActiveConns:  d.ActiveConnections,
		InactConns:   d.InactiveConnections,
		PersistConns: d.PersistentConnections,
		Stats:        statsOf(&d.Stats64),
	}
}

func statsOf(s *netlinkipvs.Stats) lvs.Stats {
	return lvs.Stats{
		Conns:    s.Connections,
		InPkts:   s.IncomingPackets,
		OutPkts:  s.OutgoingPackets,
		InBytes:  s.IncomingBytes,
		OutBytes: s.OutgoingBytes,
		Rate: lvs.Rate{
			CPS:    s.ConnectionRate,
			InPPS:  s.IncomingPacketRate,
			OutPPS: s.OutgoingPacketRate,
			InBPS:  s.IncomingByteRate,
			OutBPS: s.OutgoingByteRate,
		},
	}
}
