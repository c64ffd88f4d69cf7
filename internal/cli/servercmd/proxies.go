package servercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/proxy"
)

// overrideInProxies applies an override in each proxy that has the server.
func overrideInProxies(ctx context.Context, env *ui.Env, r api.OverrideRequest, what string, fromDirector error) error {
	return alsoInProxies(ctx, fromDirector, func(p local.Proxy) error {
		servers, err := p.Override(ctx, proxy.OverrideRequest(r))
		for _, s := range servers {
			fmt.Fprintf(env.Stdout, "%s of pool %s: %s\n", s.RealServer, s.VirtualServer, what)
		}
		return err
	})
}

// alsoInProxies makes a change of one server in each proxy. An unknown server is an error only if no process has it.
// Without a proxy, it returns the director's error unchanged.
func alsoInProxies(ctx context.Context, fromDirector error, change func(local.Proxy) error) error {
	proxies := local.Proxies(ctx)
	if len(proxies) == 0 {
		return fromDirector
	}

	var failed, unknown error
	found := false
	note := func(err error) {
		switch {
		case err == nil:
			found = true
		case operation.RefusalOf(err).Status == http.StatusNotFound:
			unknown = cmp.Or(unknown, err)
		case !errors.Is(err, api.ErrNotRunning):
			failed = errors.Join(failed, err)
		}
	}

	note(fromDirector)

	for _, p := range proxies {
		if p.Err != nil {
			note(p.Err)
			continue
		}
		note(change(p))
	}

	if found || failed != nil {
		return failed
	}

	return unknown
}
