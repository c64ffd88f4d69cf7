package nameserver

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/nameserver/answer"
)

func isUnknown(s status.ZoneSite) bool { return s.State == status.SiteUnknown }

// waitingStatus returns the status of a zone for which nothing is answered yet.
func waitingStatus(z *zoneconf.Zone, since time.Time) *status.Zone {
	return &status.Zone{
		Name:      z.Name,
		TTL:       int(z.TTL / time.Second),
		Waiting:   since,
		Listeners: []status.ZoneListener{},
		Sites:     []status.ZoneSite{},
		Names:     []status.ZoneName{},
	}
}

// publish passes the sites' health to the server and to the status, and emits what has changed.
func (r *run) publish(ctx context.Context, now time.Time) (err error) {
	e := r.serving
	if e == nil {
		s := waitingStatus(r.waiting.Zone, r.waiting.since)
		s.Sites = r.sitesOf(r.waiting)
		r.part.status.Store(s)
		return nil
	}

	if r.server == nil {
		if r.server, err = startServer(); err != nil {
			return err
		}
		r.part.worker.Store(r.server.worker)
	}

	ctx, cancel := context.WithTimeout(ctx, workerTimeout)
	defer cancel()

	r.part.count(ctx)
	s := waitingStatus(e.Zone, time.Time{})
	s.Sites = r.sitesOf(e)

	if r.waiting != nil {
		s.Waiting = r.waiting.since
	}

	health := healthOf(s.Sites)
	if err := r.server.set(ctx, e.Zone, health); err != nil {
		return err
	}

	s.Listeners = r.server.listen(ctx, e.Listen, now)
	for i := range s.Listeners {
		if l := &s.Listeners[i]; l.State == status.ListenerOpen && isElsewhere(l.Address.Addr()) {
			l.State = status.ListenerAbsent
			l.Since = (time.Time{})
			if r.config.MovesByVRRP(l.Address.Addr()) {
				l.State = status.ListenerStandby
			}
		}
	}

	for _, n := range e.Names {
		s.Names = append(s.Names, nameStatus(e.Zone, n, health))
	}

	events := changes(e.sites, s.Sites, now)
	e.sites = s.Sites
	r.part.status.Store(s)

	for _, event := range events {
		r.part.host.Emit(event)
	}

	return nil
}

// isElsewhere reports whether the kernel says that an address is not this host's.
func isElsewhere(a netip.Addr) bool {
	routes, err := netlink.RouteGet(a.AsSlice())
	if err != nil {
		return errors.Is(err, unix.ENETUNREACH) || errors.Is(err, unix.EHOSTUNREACH)
	}
	return len(routes) > 0 && routes[0].Type != unix.RTN_LOCAL
}

func nameStatus(z *zoneconf.Zone, n *zoneconf.ZoneName, h answer.Health) status.ZoneName {
	answers, allDown := h.Answers(z, n)
	s := status.ZoneName{Name: n.Name, Policy: n.Policy(), AllDown: allDown}
	for _, share := range n.Sites {
		name := z.Sites[share.Site].Name
		s.Sites = append(s.Sites, name)
		if answers.Has(share.Site) {
			s.Answers = append(s.Answers, name)
		}
	}

	return s
}
