package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// changeTime is how soon after a change of a service's settings a problem must begin to be linked with it.
const changeTime = 20 * time.Second

// A placement identifies a real server of a service, whatever its port and forwarding method.
type placement struct {
	protocol lvs.Protocol
	vip      netip.AddrPort
	server   netip.Addr
}

// A setUp has those settings of a server, its service and their links with which clients may stop being served.
type setUp struct {
	settings
	old settings // before the last change
	at  time.Time
}

type settings struct {
	forwarding          lvs.Forwarding
	port                uint16
	proxy               bool
	scheduler           string
	threshold           uint32
	toServer, toClients int // the MTUs of those links
}

func (f *Facts) settingsOf(s *server) settings {
	return settings{
		s.forwarding, s.to.Port(), s.service.Flags&lvs.ProxyProtocol != 0, s.service.Scheduler, s.dest.Upper,
		f.Host.links[f.Host.routes[s.to.Addr()].device].mtu, f.Host.links[f.Host.defaultRoute(s.vip.Addr()).device].mtu,
	}
}

// words returns the settings as keepalived.conf and ip write them.
func (s settings) words() []string {
	kinds := map[lvs.Forwarding]string{
		lvs.Masquerade:  "NAT",
		lvs.DirectRoute: "DR",
		lvs.Tunnel:      "TUN",
		lvs.FullNAT:     "FNAT",
	}

	proxy := "no proxy_protocol"
	if s.proxy {
		proxy = "proxy_protocol"
	}

	return []string{
		"lb_kind " + kinds[s.forwarding],
		fmt.Sprint("port ", s.port),
		proxy,
		"lb_algo " + s.scheduler,
		fmt.Sprint("uthreshold ", s.threshold),
		fmt.Sprint("mtu ", s.toServer),
		fmt.Sprint("mtu ", s.toClients),
	}
}

// difference returns the first setting that was changed, before and after.
func (u *setUp) difference() (before, after string) {
	old, now := u.old.words(), u.words()
	i := 0
	for i < len(now)-1 && old[i] == now[i] {
		i++
	}
	return old[i], now[i]
}

// setUps returns the set-up of each server that is or was in a service, and notes how it differs from the set-up at
// the last poll.
func (f *Facts) setUps(before map[placement]setUp) map[placement]setUp {
	all := make(map[placement]setUp, len(before))
	for _, s := range f.servers {
		id := placement{s.protocol, s.vip, s.to.Addr()}
		u, known := before[id]
		if _, twice := all[id]; twice || !known && s.service == nil {
			continue
		}

		if s.service != nil {
			now := f.settingsOf(s)

			// A route may be gone.
			now.toServer = cmp.Or(now.toServer, u.toServer)
			now.toClients = cmp.Or(now.toClients, u.toClients)

			if known && now != u.settings {
				u.old = u.settings
				u.at = f.At
			}

			u.settings = now
		}

		all[id] = u
	}

	return all
}

// afterChanges returns a problem for each service whose clients began to fail just after its settings were changed,
// unless the cause is proven.
func (f *Facts) afterChanges(setUps map[placement]setUp, problems []status.Problem) (found []status.Problem) {
	for _, s := range f.servers {
		u := setUps[placement{s.protocol, s.vip, s.to.Addr()}]
		follows := func(p status.Problem) bool {
			delay := p.Since.Sub(u.at)
			return keepsClientsOut(&p) &&
				len(p.Causes) > 0 &&
				p.Values["service"] == s.vip.String() &&
				delay >= 0 &&
				delay < changeTime
		}
		if u.at.IsZero() || !slices.ContainsFunc(problems, follows) {
			continue
		}

		before, after := u.difference()
		p := f.describe(problem.ServiceChanged, status.Values{
			"service": s.vip.String(),
			"before":  before,
			"after":   after,
		})

		p.Since = u.at
		if !slices.ContainsFunc(found, func(other status.Problem) bool { return other.What == p.What }) {
			found = append(found, p)
		}
	}

	return found
}
