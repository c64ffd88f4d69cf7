package console

import (
	"context"
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy"
)

func TestOverrideReachesTheNamedProxy(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	ops := s.admin().add("ops", control.Operator)
	const route = "PUT /console/proxy/override"
	request := proxy.OverrideRequest{ServerQuery: status.ServerQuery{RealServer: "192.0.2.1"}, Clear: true}
	ops.want("not_found", route, ProxyOverride{"shop", request})

	s.stop()
	calls := make(chan string, 2)
	clients := []*proxy.Client{proxy.NewClient("shop", s.file("stale.sock"))}
	for _, name := range []string{"blog", "shop"} {
		s.listen(name, control.Typed(control.Op{Pattern: "PUT /v1/override", Role: control.Operator},
			func(ctx context.Context, r proxy.OverrideRequest) ([]status.ServerID, error) {
				calls <- fmt.Sprintf("%s: %s by %s %s",
					name, r.RealServer, control.CallerOf(ctx).Name, control.CallerOf(ctx).Role)
				return nil, nil
			}))

		clients = append(clients, proxy.NewClient(name, s.file(name)))
	}

	s.findProxies = func() []*proxy.Client { return clients }
	s.start()
	ops.want("not_found", route, ProxyOverride{"wiki", request}).want("ok", route, ProxyOverride{"shop", request})
	equal(t, "call", "shop: 192.0.2.1 by ops operate", <-calls)
}
