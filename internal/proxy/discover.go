package proxy

import (
	"context"
	"errors"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/sources"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
)

const (
	foundFolder = "found"
	postForget  = "POST /v1/found/forget"
)

func (p *Proxy) newFollower() *discovery.Follower {
	return discovery.NewFollower(discovery.Options{
		Folder:  filepath.Join(p.options.State, foundFolder),
		Log:     p.options.Log,
		Emit:    p.emit,
		Open:    sources.Open,
		Health:  func(pool string) discovery.Health { return p.pools.Health(pool) },
		InUse:   func(pool string) (discovery.InUse, error) { return p.pools.InUse(pool), nil },
		Changed: func(context.Context) { p.pools.Refresh() },
	})
}

func discoverBlocks(pools []model.Pool) (blocks []*discoverconf.Discover) {
	for i := range pools {
		if d := pools[i].Discover; d != nil {
			blocks = append(blocks, d.Settings)
		}
	}
	return blocks
}

// badEntries returns an error that lists the entries which the discover blocks leave out, or nil.
func badEntries(pools []model.Pool) error {
	var all []error
	for _, block := range discoverBlocks(pools) {
		for _, message := range block.BadEntries {
			all = append(all, errors.New(message))
		}
	}

	return errors.Join(all...)
}

// markFound points each found server of the pools to its record.
func (s *Status) markFound() {
	for _, d := range s.Discoveries {
		records := make(map[netip.AddrPort]*status.FoundServer, len(d.Servers))
		for i := range d.Servers {
			records[d.Servers[i].Endpoint()] = &d.Servers[i]
		}

		for i := range s.Pools {
			for j := range s.Pools[i].Servers {
				if server := &s.Pools[i].Servers[j]; server.Discovered && s.Pools[i].Name == d.Name {
					server.Found = records[server.Address]
				}
			}
		}
	}
}

func judgeDiscoveries(s *Status, _ *facts) {
	for i := range s.Discoveries {
		problem.OfRegistry(&s.Discoveries[i], s.At, func(code status.Code, since time.Time, values status.Values) {
			values["director"] = s.Machine
			s.add(code, since, values)
		})
	}
}

var (
	discoverUp      = traffic.Metric("discover_up", "1 if the list of the discover block is up to date.", "pool", "source")
	discoverServers = traffic.Metric("discover_servers", "Servers of the discover block: listed, held, leaving or refused.", "pool", "state")
)

func collectDiscoveries(gauge func(*prometheus.Desc, int, ...string), lists []status.Discovery) {
	for i := range lists {
		d := &lists[i]
		listed, held, refused := d.Counts()
		gauge(discoverUp, oneIf(d.Error == ""), d.Name, d.Source)
		gauge(discoverServers, listed, d.Name, "listed")
		gauge(discoverServers, held, d.Name, "held")
		gauge(discoverServers, d.Leaving(), d.Name, "leaving")
		gauge(discoverServers, refused+len(d.Skipped)+d.MoreSkipped, d.Name, "refused")
	}
}

func (p *Proxy) postForget(ctx context.Context, r status.ForgetRequest) ([]status.Discovery, error) {
	done, listed := p.follower.Release(r.Server)
	switch {
	case len(done) > 0:
		control.Did(ctx, "forgot %s, which the guard held", r.Server)
		return done, nil
	case listed:
		return nil, control.Conflict("can't forget %s: %v", r.Server, discovery.ErrListed)
	}

	return nil, control.NotFound("server", "%q: no discover block has found such a server; see drover status", r.Server)
}

// Forget removes the held servers that have this address or name, or all of the pool of that name.
func (c *Client) Forget(ctx context.Context, server string) (lists []status.Discovery, err error) {
	err = c.Call(ctx, postForget, status.ForgetRequest{Server: server}, &lists)
	return lists, err
}
