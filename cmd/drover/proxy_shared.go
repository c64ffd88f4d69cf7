package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/proxy"
)

// overrideInProxies applies an override in each proxy that has the server.
func overrideInProxies(ctx context.Context, env *environment, r api.OverrideRequest, what string, fromDirector error) error {
	return alsoInProxies(ctx, fromDirector, func(p runningProxy) error {
		servers, err := p.Override(ctx, proxy.OverrideRequest(r))
		for _, s := range servers {
			fmt.Fprintf(env.stdout, "%s of pool %s: %s\n", s.RealServer, s.VirtualServer, what)
		}
		return err
	})
}

// alsoInProxies makes a change of one server in each proxy. An unknown server is an error only if no process has it.
// Without a proxy, it returns the director's error unchanged.
func alsoInProxies(ctx context.Context, fromDirector error, change func(runningProxy) error) error {
	proxies := runningProxies(ctx)
	if len(proxies) == 0 {
		return fromDirector
	}
	var failed, unknown error
	found := false
	note := func(err error) {
		switch {
		case err == nil:
			found = true
		case refusalOf(err).Status == http.StatusNotFound:
			unknown = cmp.Or(unknown, err)
		case !errors.Is(err, api.ErrNotRunning):
			failed = errors.Join(failed, err)
		}
	}
	note(fromDirector)
	for _, p := range proxies {
		if p.err != nil {
			note(p.err)
			continue
		}
		note(change(p))
	}
	if found || failed != nil {
		return failed
	}
	return unknown
}

// reloadProxies reloads each proxy of this machine. It takes the error of the director's reload, and returns that error
// unchanged if there is no proxy.
func reloadProxies(ctx context.Context, env *environment, err error) error {
	for _, p := range runningProxies(ctx) {
		if errors.Is(err, api.ErrNotRunning) {
			err = nil
		}
		err = errors.Join(err, reloadProxy(ctx, env, p))
	}
	return err
}

// snapshotWithPools returns the director's snapshot with the proxies' pools as further virtual servers. Without a director,
// it has only those.
func snapshotWithPools(ctx context.Context, env *environment) (*status.Snapshot, error) {
	s, err := directorSnapshot(ctx)
	proxies := runningProxies(ctx)
	if len(proxies) > 0 && errors.Is(err, api.ErrNotRunning) {
		s, err = &status.Snapshot{At: time.Now(), VirtualServers: []status.VirtualStatus{}}, nil
	}
	if err != nil {
		return nil, err
	}
	for _, p := range proxies {
		if p.err != nil {
			fmt.Fprintf(env.stderr, "drover: warning: %v\n", p.err)
		}
		for _, pool := range p.status.Pools {
			v := status.VirtualStatus{
				Name: "pool " + pool.Name, Service: []string{}, Scheduler: pool.Scheduler, Forwarding: "Proxy",
				Quorum: pool.Quorum, Sum: pool.Sum, Needed: pool.Needed, Sorry: pool.Sorry, Servers: []status.ServerStatus{},
			}
			for i := range pool.Servers {
				v.Servers = append(v.Servers, pool.Servers[i].ServerStatus)
			}
			s.VirtualServers = append(s.VirtualServers, v)
		}
	}
	return s, nil
}
