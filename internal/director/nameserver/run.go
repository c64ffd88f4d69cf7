package nameserver

import (
	"context"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A run is the state of one call of Run.
type run struct {
	part    *Part
	server  *server                  // nil until there is something to answer
	checks  *checker.Runner          // nil without a zone
	config  *config.Config           // the latest
	serving *edition                 // nil until the first checks have a result
	waiting *edition                 // the next one, or nil
	pools   map[string]checker.State // of the virtual servers in Zone.OwnPools
}

// An edition is one version of the zone's configuration.
type edition struct {
	*zoneconf.Zone
	since time.Time
	sites []status.ZoneSite // as last published
}

func (r *run) close() {
	if r.server != nil {
		r.part.worker.Store(nil)
		r.server.worker.Close()
	}

	if r.checks != nil {
		r.checks.Close()
	}

	r.server = nil
	r.checks = nil
	r.config = nil
	r.serving = nil
	r.waiting = nil
	r.pools = nil
	r.part.status.Store(nil)
}

// update brings checks, answers, sockets and status in line with the configuration and the checks' results.
func (r *run) update(ctx context.Context, c *config.Config, now time.Time) error {
	if c == nil || zoneconf.Of(c) == nil {
		r.close()
		return nil
	}

	if c != r.config {
		r.configure(c, now)
	}

	r.readPools(ctx)

	if next := r.waiting; next != nil && !slices.ContainsFunc(r.sitesOf(next), isUnknown) {
		if old := r.serving; old != nil {
			next.sites = old.sites
		}
		r.serving = next
		r.waiting = nil
		r.setChecks()
	}

	return r.publish(ctx, now)
}

// configure starts the checks of a new configuration. The checks of the edition in effect go on, so its answers stay
// right.
func (r *run) configure(c *config.Config, now time.Time) {
	if r.checks == nil {
		r.checks = checker.New(func(checker.Report) { r.part.wakeUp() })
	}

	r.checks.SetVIPs(c.CheckVIPs())
	if zone := zoneconf.Of(c); r.config == nil || zone != zoneconf.Of(r.config) { // found servers change only the rest
		r.waiting = &edition{Zone: zone, since: now}
		r.setChecks()
	}

	r.config = c
}

func (r *run) editions() []*edition {
	return slices.DeleteFunc([]*edition{r.serving, r.waiting}, func(e *edition) bool { return e == nil })
}

func (r *run) setChecks() {
	var checks []checker.Check
	for _, e := range r.editions() {
		for _, s := range e.Sites {
			checks = append(checks, s.Checks...)
		}
	}

	r.checks.Set(checks, nil)
}
