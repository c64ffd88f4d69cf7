package nameserver

import (
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/nameserver/answer"
	"github.com/drover-lvs/drover/internal/net/checker"
)

func (r *run) sitesOf(e *edition) []status.ZoneSite {
	sites := make([]status.ZoneSite, len(e.Sites))
	for i, s := range e.Sites {
		sites[i] = r.siteStatus(e, s)
	}
	return sites
}

func (r *run) siteStatus(e *edition, site *zoneconf.Site) status.ZoneSite {
	s := status.ZoneSite{Name: site.Name, Addresses: site.Addresses, State: status.SiteUp}
	for i := range site.Checks {
		c := &site.Checks[i]
		subject := "virtual_server " + e.OwnPools[c.Addr]
		state, own := r.pools[e.OwnPools[c.Addr]]
		if !own {
			subject = c.Keyword() + " of " + targetOf(c)
			state, _ = r.checks.State(c.Key())
		}

		s.Checks = append(s.Checks, status.NewCheckStatus(c, state, 1))

		switch {
		case !state.HasRun || isUnknown(s):
			s.State = status.SiteUnknown
			s.Reason = ""
		case state.Up:
		case c.Kind == checker.KindFile: // the last one, so it wins
			s.State = status.SiteDisabled
			s.Reason = state.Last.Reason
		case s.State == status.SiteUp:
			s.State = status.SiteDown
			s.Reason = subject + ": " + state.Last.Reason
		}
	}

	return s
}

func targetOf(c *checker.Check) string {
	switch c.Kind {
	case checker.KindMisc:
		return c.Misc.Command[0]
	case checker.KindFile:
		return c.File.Path
	case checker.KindPing:
		return c.Addr.Addr().String()
	}

	return c.Addr.String()
}

func healthOf(sites []status.ZoneSite) (h answer.Health) {
	for i := range sites {
		switch sites[i].State {
		case status.SiteUp:
			h.Up.Add(i)
		case status.SiteDisabled:
			h.Disabled.Add(i)
		}
	}

	return h
}

// changes returns an event for each site whose state has changed, and sets Since in all. A new site
// counts as having been up.
func changes(was, is []status.ZoneSite, now time.Time) (events []status.Event) {
	for i := range is {
		s := &is[i]
		before := status.ZoneSite{State: status.SiteUp}
		if at := slices.IndexFunc(was, func(o status.ZoneSite) bool { return o.Name == s.Name }); at >= 0 {
			before = was[at]
		}

		s.Since = before.Since
		if s.State == before.State {
			continue
		}

		s.Since = now
		e := status.Event{
			Kind:     status.KindSite,
			State:    strings.ToUpper(s.State),
			Instance: s.Name,
			Message:  "Site " + s.Name + " is " + s.State,
			Reason:   s.Reason,
		}

		if s.State == status.SiteDown {
			e.Level = slog.LevelWarn
		}

		events = append(events, e)
	}

	return events
}
