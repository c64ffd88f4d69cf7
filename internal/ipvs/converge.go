package ipvs

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// converge makes the kernel's service equal to the desired one, with the fewest changes. Servers that take connections
// come first, and deletions last.
func (t *Table) converge(s *staged) error {
	if s.desired == nil {
		return t.dropService(s)
	}

	if err := t.putService(s, s.desired.Service); err != nil {
		return err
	}

	for _, serving := range []bool{true, false} {
		for _, d := range slices.Backward(s.desired.Destinations) { // the kernel lists the newest first
			if (d.Weight > 0) != serving {
				continue
			}
			if err := t.putServer(s, d); err != nil {
				return err
			}
		}
	}

	for _, d := range slices.Clone(s.actual.Destinations) {
		if indexOf(s.desired, d.Addr) >= 0 {
			continue
		}
		if err := t.dropServer(s, d.Addr); err != nil {
			return err
		}
	}

	return nil
}

// putService adds or edits a service in the kernel, unless it has these settings.
func (t *Table) putService(s *staged, to lvs.Service) error {
	to = withDefaults(to)
	if s.actual != nil && withDefaults(s.actual.Service) == to {
		return nil
	}

	if err := t.journalService(s); err != nil {
		return err
	}

	if err := t.kernel.putService(to, s.actual != nil); err != nil {
		return err
	}

	if s.actual == nil {
		s.actual = &lvs.ServiceState{}
	}

	s.actual.Service = to
	return nil
}

func (t *Table) dropService(s *staged) error {
	if s.actual == nil {
		return nil
	}

	if err := t.journalService(s); err != nil {
		return err
	}

	if err := t.kernel.deleteService(s.key); err != nil && !errors.Is(err, lvs.ErrNoService) {
		return err
	}

	s.actual = nil
	return nil
}

// putServer adds or edits a server in the kernel, unless it has these settings.
func (t *Table) putServer(s *staged, d lvs.Destination) error {
	d = settingsOf(d)
	i := indexOf(s.actual, d.Addr)
	if i >= 0 && settingsOf(s.actual.Destinations[i]) == d {
		return nil
	}

	if err := t.journalService(s); err != nil {
		return err
	}

	if err := t.kernel.putServer(s.key, d, i >= 0); err != nil {
		return err
	}

	if err := t.checkTunnel(s, d); err != nil {
		if i < 0 {
			return errors.Join(err, t.kernel.deleteServer(s.key, d.Addr))
		}
		return errors.Join(err, t.kernel.putServer(s.key, s.actual.Destinations[i], true))
	}

	if i < 0 {
		s.actual.Destinations = slices.Insert(s.actual.Destinations, 0, d)
	} else {
		s.actual.Destinations[i] = d
	}

	return nil
}

// checkTunnel returns an error if the kernel has ignored a server's kind of tunnel. Before Linux
// 5.2 it takes any for IPIP.
func (t *Table) checkTunnel(s *staged, d lvs.Destination) error {
	if d.Forwarding != lvs.Tunnel || d.TunnelType == lvs.IPIP {
		return nil
	}

	now, err := t.kernel.service(s.key)
	if i := indexOf(&now, d.Addr); i >= 0 && now.Destinations[i].TunnelType != d.TunnelType {
		return &lvs.UnsupportedError{What: "GUE or GRE on this kernel's ip_vs"}
	}

	return err
}

func (t *Table) dropServer(s *staged, addr netip.AddrPort) error {
	if err := t.journalService(s); err != nil {
		return err
	}

	if err := t.kernel.deleteServer(s.key, addr); err != nil && !errors.Is(err, lvs.ErrNoDestination) {
		return err
	}

	s.actual.Destinations = slices.DeleteFunc(s.actual.Destinations, func(d lvs.Destination) bool {
		return d.Addr == addr
	})
	return nil
}

// withDefaults returns a service's settings as the kernel stores them, without counters.
func withDefaults(s lvs.Service) lvs.Service {
	s.Stats = lvs.Stats{}

	if s.Family == lvs.IPv6 {
		s.Netmask = netip.Addr{}
		s.PrefixLen = cmp.Or(s.PrefixLen, 128)
	} else {
		s.Netmask = cmp.Or(s.Netmask, netip.AddrFrom4([4]byte{255, 255, 255, 255}))
		s.PrefixLen = 0
	}

	return s
}

// settingsOf returns what the kernel stores of a server, without counters.
func settingsOf(d lvs.Destination) lvs.Destination {
	d.Drain = false
	d.Failed = false
	d.ActiveConns = 0
	d.InactConns = 0
	d.PersistConns = 0
	d.Stats = lvs.Stats{}

	return d
}
