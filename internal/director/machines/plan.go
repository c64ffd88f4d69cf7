package machines

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/machinesconf"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/trust"
)

const (
	askEvery = time.Second
	// A large site is polled less often, at mostQuestions requests per second in total. With mostAgents, each agent is
	// still polled before it forgets this director.
	mostQuestions = 200
	mostAgents    = 2000
	// mostLoud keeps a question far below wire.MaxReportSize.
	mostLoud = 256
)

// A plan lists the agents and peer directors to poll, and the settings to use. It is derived from the configuration.
type plan struct {
	machinesconf.Machines
	router  string
	key     trust.Credentials
	servers map[netip.Addr]duties
	writers []string // virtual servers that follow a primary
	peers   []netip.Addr
	own     []netip.Addr // the host's addresses
	listen  netip.Addr   // this director's address in Directors; zero to listen on all addresses
}

// duties are the services and VIPs that the configuration assigns to one real server address.
type duties struct {
	services []lvs.ServiceKey
	vips     []netip.Addr     // the VIPs that it serves by direct routing
	quiet    []uint16         // the ports on which quick_probe needs it to refuse no client
	loud     []netip.AddrPort // the services without quick_probe whose refusals bypass the director
}

func newPlan(c *config.Config) (plan, error) {
	m := machinesconf.Of(c)
	if m == nil {
		return plan{}, nil
	}

	key := cluster.NewCredentials(cluster.Folder(os.Getenv), trust.KeyFile{Path: m.KeyFile, Role: trust.Director})
	if _, err := key.TLS(trust.Agent); err != nil {
		return plan{}, err
	}

	p := plan{
		Machines: *m,
		router:   c.Global.RouterID,
		key:      key,
		servers:  map[netip.Addr]duties{},
		writers:  writerPools(c),
	}

	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		for j := range v.RealServers {
			p.addServer(&v.RealServers[j].Destination, v.Services, v.Template.Flags&lvs.QuickProbe != 0)
		}
	}

	if len(p.servers) > mostAgents {
		return plan{}, fmt.Errorf("the real servers have %d addresses: expected at most %d with a machines block",
			len(p.servers), mostAgents)
	}

	own, err := net.InterfaceAddrs()
	if err != nil {
		return plan{}, fmt.Errorf("list this director's addresses: %w", err)
	}

	for _, a := range own {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			p.own = append(p.own, prefix.Addr())
		}
	}

	for _, a := range m.Directors {
		if slices.Contains(p.own, a.WithZone("")) {
			p.listen = a
		} else {
			p.peers = append(p.peers, a)
		}
	}

	return p, nil
}

func (p plan) addServer(server *lvs.Destination, services []lvs.ServiceKey, quickProbe bool) {
	d := p.servers[server.Addr.Addr()]
	for _, key := range services {
		if !slices.Contains(d.services, key) {
			d.services = append(d.services, key)
		}

		vip := key.Addr.Addr()
		if server.Forwarding == lvs.DirectRoute && key.Mark == 0 && !slices.Contains(d.vips, vip) {
			d.vips = append(d.vips, vip)
		}

		switch port := key.Addr.Port(); {
		case server.Forwarding.Translates(), key.Protocol != lvs.TCP, key.Mark != 0:
		case quickProbe && port != 0 && !slices.Contains(d.quiet, port):
			d.quiet = append(d.quiet, port)
		case !quickProbe && len(d.loud) < mostLoud && !slices.Contains(d.loud, key.Addr):
			d.loud = append(d.loud, key.Addr)
		}
	}

	p.servers[server.Addr.Addr()] = d
}

func (p plan) addresses() []netip.Addr {
	return slices.SortedFunc(maps.Keys(p.servers), netip.Addr.Compare)
}

func (p plan) interval() time.Duration {
	return max(askEvery, time.Duration(len(p.servers))*time.Second/mostQuestions)
}
