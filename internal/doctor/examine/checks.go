package examine

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/redact"
)

const (
	checksTime    = 3 * time.Second // for all checks together
	checkTimeout  = 2 * time.Second // for one, unless the file says less
	checksAtOnce  = 512
	checkAttempts = 2
)

// harmless reports whether the doctor may run a check. It repeats only the requests that keepalived sends every few
// seconds anyway. It runs no script, logs in nowhere, and takes no port that keepalived binds to.
func harmless(c *checker.Check) bool {
	kinds := []checker.Kind{checker.KindTCP, checker.KindHTTP, checker.KindSSL, checker.KindSMTP, checker.KindDNS, checker.KindUDP, checker.KindPing}
	return slices.Contains(kinds, c.Kind) && c.Bind.Port() == 0
}

// runChecks runs each harmless check of the file, and repeats one that fails. The result lacks the checks that did not
// finish in time.
func runChecks(ctx context.Context, c *config.Config) map[checker.Key]checker.Result {
	ctx, cancel := context.WithTimeout(ctx, checksTime)
	defer cancel()

	var mu sync.Mutex // protects results
	results := map[checker.Key]checker.Result{}
	started := map[checker.Key]bool{}
	vips := vipsOf(c)
	var group errgroup.Group
	group.SetLimit(checksAtOnce)

	for i := range c.VirtualServers {
		for _, rs := range c.VirtualServers[i].RealServers {
			for _, check := range rs.Checks {
				key := check.Key()
				if started[key] || !harmless(&check) || rs.ViaMark != 0 || ctx.Err() != nil {
					continue
				}

				started[key] = true
				check.Timeout = min(check.Timeout, checkTimeout)

				group.Go(func() error {
					for range checkAttempts {
						result := checker.Once(ctx, check, vips)
						if ctx.Err() != nil {
							break
						}

						mu.Lock()
						results[key] = result
						mu.Unlock()

						if result.OK || result.Took >= checkTimeout {
							break
						}
					}

					return nil
				})
			}
		}
	}

	_ = group.Wait() // no function returns an error
	return results
}

// vipsOf returns the addresses that a check must not come from, because a DR or TUN server would answer itself.
func vipsOf(c *config.Config) *checker.VIPs {
	onServers := map[netip.Addr]bool{}
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		shared := slices.ContainsFunc(v.RealServers, func(rs config.RealServer) bool {
			return !rs.Destination.Forwarding.Translates()
		})
		for _, key := range v.Services {
			if key.Mark == 0 {
				onServers[key.Addr.Addr()] = onServers[key.Addr.Addr()] || shared
			}
		}
	}

	return checker.NewVIPs(onServers)
}

// poolsOf combines the file, the table and the results of runChecks into the status that a Drover
// director would report.
func poolsOf(r *Report, c *config.Config, services []lvs.ServiceState, results map[checker.Key]checker.Result) (pools []status.VirtualStatus) {
	table := map[lvs.ServiceKey][]lvs.Destination{}
	for _, s := range services {
		table[s.ServiceKey] = s.Destinations
	}

	skipped := 0
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		pool := status.VirtualStatus{
			Name:      v.Name,
			Group:     v.Group,
			Services:  v.Services,
			Scheduler: v.Template.Scheduler,
			Needed:    v.Quorum,
		}

		var loaded []lvs.Destination
		for _, key := range v.Services {
			pool.Service = append(pool.Service, key.Text())
			loaded = append(loaded, table[key]...)
		}

		for k := range v.RealServers {
			server := serverOf(&v.RealServers[k], loaded, results)
			skipped += len(v.RealServers[k].Checks) - len(server.Checks)
			pool.Sum += int(server.Weight)
			pool.Servers = append(pool.Servers, server)
		}

		pool.Quorum = pool.Sum >= pool.Needed
		pools = append(pools, pool)
	}

	if skipped > 0 {
		r.Skip(fmt.Sprintf("%d of the health checks: they run a script, read a file or log in, or took too long", skipped),
			fmt.Sprintf("%d 项健康检查：它们要运行脚本、读文件或登录，或者耗时过长", skipped))
	}

	return pools
}

func serverOf(rs *config.RealServer, loaded []lvs.Destination, results map[checker.Key]checker.Result) status.ServerStatus {
	d := rs.Destination
	s := status.ServerStatus{
		Name:       rs.Name,
		Address:    d.Addr,
		Forwarding: d.Forwarding.String(),
		Alive:      true,
		Configured: d.Weight,
	}

	for _, entry := range loaded { // with DR and TUN, or without a port in the file, the table has the service's port
		anyPort := !d.Forwarding.Translates() || d.Addr.Port() == 0
		if entry.Addr == d.Addr || entry.Addr.Addr() == d.Addr.Addr() && anyPort {
			s.Weight = max(s.Weight, entry.Weight)
		}
	}

	for _, check := range rs.Checks {
		result, ran := results[check.Key()]
		cutShort := !result.OK && result.Took >= checkTimeout && check.Timeout > checkTimeout
		if !ran || cutShort && s.Weight > 0 {
			continue // keepalived waits longer, and has kept the server
		}

		c := status.CheckStatus{
			Kind:   check.Kind,
			Target: check.Addr,
			Up:     result.OK,
			HasRun: true,
			At:     result.At,
			Took:   result.Took,
			Reason: result.Reason,
		}

		if check.HTTP != nil && len(check.HTTP.URLs) > 0 {
			c.What = redact.URL(check.HTTP.URLs[0].Path)
		}

		s.Checks = append(s.Checks, c)
		if !c.Up && s.Alive {
			s.Alive = false
			s.Reason = c.Reason
		}
	}

	return s
}
