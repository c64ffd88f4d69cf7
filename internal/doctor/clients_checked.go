package doctor

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// checkedServices returns the services that get the requests of client_check.
func (f *Facts) checkedServices() map[lvs.ServiceKey]bool {
	if f.Config == nil || len(f.Senders) == 0 {
		return nil
	}

	checked := map[lvs.ServiceKey]bool{}
	for i := range f.Config.VirtualServers {
		if c := f.Config.VirtualServers[i].ClientCheck; c != nil {
			for _, key := range c.Services {
				checked[key] = true
			}
		}
	}

	return checked
}

// lastClients returns when each of some services has last got a packet that is not client_check's. The counters can't
// tell, so it reads the start of the connection table.
func (f *Facts) lastClients(source Source, services []lvs.ServiceKey) (map[lvs.ServiceKey]time.Time, error) {
	type entrance struct {
		protocol lvs.Protocol
		at       netip.AddrPort
	}

	keys := map[entrance]lvs.ServiceKey{}
	for _, key := range services {
		keys[entrance{key.Protocol, key.Addr}] = key
	}

	last := map[lvs.ServiceKey]time.Time{}
	left := sampleSize
	err := source.Connections(func(c lvs.Connection) bool {
		left--

		key, wanted := keys[entrance{c.Protocol, c.Virtual}]
		if !wanted {
			key, wanted = keys[entrance{c.Protocol, netip.AddrPortFrom(c.Virtual.Addr(), 0)}]
		}

		if wanted && !c.Template && !f.Senders[c.Client.Addr()] {
			last[key] = later(last[key], f.At.Add(-f.idleTime(&c)))
		}

		return left > 0
	})

	return last, err
}

// idleTime returns how long ago a connection has had its last packet.
func (f *Facts) idleTime(c *lvs.Connection) time.Duration {
	timeout := timeoutOf(c.State, f.Timeouts)
	if f.IPVS && c.Protocol == lvs.UDP {
		timeout = cmp.Or(f.Timeouts.UDP, lvs.DefaultTimeouts.UDP)
	}

	return max(timeout-c.Expires, 0)
}
