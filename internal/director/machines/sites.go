package machines

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/machines/clientcheck"
	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	viewLasts    = 500 * time.Millisecond // less than the shortest pause between rounds, which begin on ticks
	trialsAtOnce = 8                      // well below requestsAtOnce
)

// sites has what all client checks share, so that a tick costs one snapshot and one listing, however many checks run.
type sites struct {
	senders
	finder finder
	trials chan struct{}

	reading sync.Mutex // protects view
	view    *view
}

// A view is the director's state at one tick. Each piece is read when the first check needs it.
type view struct {
	at       time.Time
	standby  func() ([]netip.Addr, error)
	services func() ([]lvs.ServiceState, error)
	snapshot func() (*status.Snapshot, error)
	senders  func() []candidate
}

func (p *Part) newSites() *sites {
	return &sites{
		senders: senders{Part: p},
		finder:  finder{scan: p.Connections},
		trials:  make(chan struct{}, trialsAtOnce),
	}
}

func (s *sites) look(ctx context.Context) *view {
	s.reading.Lock()
	defer s.reading.Unlock()

	if s.view == nil || time.Since(s.view.at) >= viewLasts {
		s.view = &view{
			at:       time.Now(),
			standby:  sync.OnceValues(s.standby),
			services: sync.OnceValues(s.services),
			senders:  sync.OnceValue(s.candidates),
			snapshot: sync.OnceValues(func() (*status.Snapshot, error) { return s.host.Snapshot(ctx) }),
		}
	}

	return s.view
}

var errNotForwarded = errors.New("this director does not forward the service")

// of returns the senders and servers for a round. All callers must pass the same ctx.
func (s *sites) of(ctx context.Context, c *checkPlan) (*clientcheck.Site, error) {
	v := s.look(ctx)
	standby, err := v.standby()
	if err != nil || slices.Contains(standby, c.service.Addr.Addr()) {
		return nil, errors.Join(err, errNotForwarded)
	}

	services, err := v.services()
	at := slices.IndexFunc(services, func(s lvs.ServiceState) bool { return s.ServiceKey == c.service })
	if at < 0 {
		return nil, errors.Join(err, errNotForwarded)
	}

	snapshot, err := v.snapshot()
	if err != nil {
		return nil, err
	}

	forwards, shared := roleFor(snapshot, c.service.Addr.Addr()) // ip_vs has no standby
	if !forwards {
		return nil, errNotForwarded
	}

	service := &services[at]
	site := &clientcheck.Site{
		Senders: c.choose(v.senders()),
		Shared:  c.shared || shared,
		Find:    s.finder.of(&service.Service),
		Trials:  s.trials,
		Sticky:  isSticky(&service.Service),
		Mode:    modeOf(service.Destinations),
	}

	for i := range service.Destinations {
		if d := &service.Destinations[i]; d.Weight > 0 && !slices.Contains(site.Servers, d.Addr.Addr()) {
			site.Servers = append(site.Servers, d.Addr.Addr())
		}
	}

	return site, nil
}

// modeOf returns "dr" or "tun" if all servers get their packets that way, and else "".
func modeOf(servers []lvs.Destination) string {
	if len(servers) == 0 ||
		slices.ContainsFunc(servers, func(d lvs.Destination) bool { return d.Forwarding != servers[0].Forwarding }) {
		return ""
	}
	return map[lvs.Forwarding]string{lvs.DirectRoute: "dr", lvs.Tunnel: "tun"}[servers[0].Forwarding]
}

// roleFor reports whether a director forwards a VIP's packets, and whether others may do so too.
func roleFor(s *status.Snapshot, vip netip.Addr) (forwards, shared bool) {
	for i := range s.VRRP {
		if slices.Contains(s.VRRP[i].Addresses, vip) {
			return s.VRRP[i].State == status.StateMaster, false
		}
	}
	return true, len(s.Peers) > 0
}

// isSticky reports whether an idle service sends all connections of a client to one server.
func isSticky(s *lvs.Service) bool {
	switch s.Scheduler {
	case "sh", "mh":
		return s.Flags&lvs.Persistent != 0 || s.Flags&lvs.SchedFlag2 == 0 // the flag adds the client's port to the hash
	case "dh", "lblc", "lblcr", "fo", "ovf":
		return true
	}

	return s.Flags&lvs.Persistent != 0
}
