package rules

import (
	"cmp"
	"errors"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/schedule"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A ServiceSpec has the settings of a virtual service.
type ServiceSpec struct {
	ServiceName
	Scheduler   string `json:"scheduler" jsonschema:"example=wlc"`
	Fallback    bool   `json:"fallback,omitempty"`                                         // sh and mh skip a server that takes no connections
	HashPort    bool   `json:"hash_port,omitempty"`                                        // sh and mh hash the client's port too
	OnePacket   bool   `json:"one_packet,omitempty"`                                       // each UDP packet is scheduled by itself
	Persistence uint32 `json:"persistence_seconds,omitempty" jsonschema:"maximum=2678400"` // how long a client stays with its server
	// The clients that persistence treats as one: a netmask for IPv4, a prefix length for IPv6.
	Netmask string `json:"netmask,omitempty" jsonschema:"example=255.255.255.0"`

	LocalAddresses []string `json:"local_addresses,omitempty"` // the sources of connections to FullNat servers; the host must have them
	SynProxy       bool     `json:"syn_proxy,omitempty"`       // the director completes a client's handshake before it picks a server
	ProxyProtocol  bool     `json:"proxy_protocol,omitempty"`  // FullNat servers get a PROXY protocol v2 header
}

// longestPersistence is ipvsadm's maximum persistence timeout, in seconds: 31 days.
const longestPersistence = 31 * 24 * 60 * 60

func serviceSpec(s *lvs.Service) ServiceSpec {
	spec := ServiceSpec{
		ServiceName:   ServiceName{s.Text()},
		Scheduler:     s.Scheduler,
		Persistence:   uint32(s.Timeout / time.Second),
		Fallback:      s.Flags&lvs.SchedFlag1 != 0,
		HashPort:      s.Flags&lvs.SchedFlag2 != 0,
		OnePacket:     s.Flags&lvs.OnePacket != 0,
		SynProxy:      s.Flags&lvs.SynProxy != 0,
		ProxyProtocol: s.Flags&lvs.ProxyProtocol != 0,
	}

	for _, a := range s.Local.All() {
		spec.LocalAddresses = append(spec.LocalAddresses, a.String())
	}

	switch {
	case spec.Persistence == 0:
	case s.Family == lvs.IPv6:
		spec.Netmask = strconv.Itoa(cmp.Or(s.PrefixLen, 128))
	case s.Netmask.IsValid():
		spec.Netmask = s.Netmask.String()
	}

	return spec
}

func (spec ServiceSpec) service() (lvs.Service, error) {
	k, err := ParseService(spec.Service)
	s := lvs.Service{ServiceKey: k, Scheduler: spec.Scheduler, Timeout: time.Duration(spec.Persistence) * time.Second}
	switch {
	case err != nil:
		return s, err
	case !schedule.Known(spec.Scheduler):
		return s, control.Invalid("scheduler", "scheduler %.40q: expected one of %s",
			spec.Scheduler, strings.Join(schedule.Names(), ", "))
	case spec.Persistence > longestPersistence:
		return s, control.Invalid("persistence_seconds", "persistence_seconds %d: expected at most %d",
			spec.Persistence, longestPersistence)
	case spec.Persistence == 0 && k.Mark == 0 && k.Addr.Port() == 0:
		return s, control.Invalid("persistence_seconds", "a service of all ports needs persistence_seconds")
	case spec.OnePacket && k.Mark == 0 && k.Protocol != lvs.UDP:
		return s, control.Invalid("one_packet", "one_packet is for UDP services and marks")
	case spec.SynProxy && k.Mark == 0 && k.Protocol != lvs.TCP:
		return s, control.Invalid("syn_proxy", "syn_proxy is for TCP services and marks")
	case spec.ProxyProtocol && k.Mark == 0 && k.Protocol != lvs.TCP:
		return s, control.Invalid("proxy_protocol", "proxy_protocol is for TCP services and marks")
	case len(spec.LocalAddresses) > lvs.MaxLocalAddresses:
		return s, control.Invalid("local_addresses", "local_addresses: expected at most %d", lvs.MaxLocalAddresses)
	}

	for _, text := range spec.LocalAddresses {
		a, err := lvs.ParseLocalAddress(text)
		if err != nil {
			return s, control.Invalid("local_addresses", "%v", err)
		}
		s.Local = s.Local.With(a)
	}

	for flag, on := range map[lvs.ServiceFlags]bool{
		lvs.Persistent: spec.Persistence > 0, lvs.OnePacket: spec.OnePacket, lvs.SchedFlag1: spec.Fallback, lvs.SchedFlag2: spec.HashPort,
		lvs.SynProxy: spec.SynProxy, lvs.ProxyProtocol: spec.ProxyProtocol,
	} {
		if on {
			s.Flags |= flag
		}
	}

	err = readNetmask(&s, spec.Netmask)
	return s, err
}

func readNetmask(s *lvs.Service, text string) (err error) {
	if s.Family == lvs.IPv6 {
		s.PrefixLen, err = strconv.Atoi(cmp.Or(text, "128"))
		if err != nil || s.PrefixLen < 1 || s.PrefixLen > 128 {
			return control.Invalid("netmask", "netmask %.40q: expected a prefix length from 1 to 128", text)
		}
	} else {
		s.Netmask, err = netip.ParseAddr(cmp.Or(text, "255.255.255.255"))
		if err != nil || !s.Netmask.Is4() {
			return control.Invalid("netmask", "netmask %.40q: expected one such as 255.255.255.0", text)
		}
	}

	return nil
}

// SetService adds a service, or replaces the settings of the one that is there.
func SetService(spec ServiceSpec) error {
	s, err := spec.service()
	if err != nil {
		return err
	}

	return changeService(s.ServiceKey, func(t active.Table) error {
		if err := t.AddService(s); !errors.Is(err, lvs.ErrServiceExists) {
			return err
		}

		if old, err := t.StagedService(s.ServiceKey); err == nil { // otherwise EditService reports the error
			s.Flags |= old.Flags & lvs.ECMP // only the director sets it
		}

		return t.EditService(s)
	})
}

// DeleteService deletes a service with its servers.
func DeleteService(n ServiceName) error {
	k, err := ParseService(n.Service)
	if err != nil {
		return err
	}
	return changeService(k, func(t active.Table) error { return t.DeleteService(k) })
}

func changeService(k lvs.ServiceKey, change func(active.Table) error) error {
	return serviceError(k, active.With(true, change))
}
