//go:build lamp

package lamp

import (
	"context"
	"crypto/rand"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// TestTwoMachines takes every choice of the guide that the demo does not. Then it follows "When a machine dies" for the
// one that is primary, active director and origin at once, and for the only replica.
func TestTwoMachines(t *testing.T) {
	s := newSite(t, "pair", lab.Nginx, lab.LAMP{Servers: 2, Combined: true})
	ctx := t.Context()
	defer logsOnFailure(t, s)
	useShop(t, s)

	var tokens []string
	orderOn := func(nodes ...string) {
		for _, node := range nodes {
			tokens = append(tokens, order(t, s.BrowserAt(s.Topology.Addr(node, lab.V4))), order(t, s.Browser()))
			must.NoError(t, s.HasOrders(ctx, node, tokens))
		}
	}
	orderOn("rs1", "rs2")

	must.NoError(t, s.StopServer(ctx, "rs1"))
	run(t, s, "rs2", "drover mariadb failover")
	run(t, s, "rs2", "drover files move-origin shop rs2 --force")
	orderOn("rs2")

	must.NoError(t, s.StartServer(ctx, "rs1"))
	must.NoError(t, s.AwaitBoot(ctx, "rs1"))
	run(t, s, "rs1", "drover mariadb rejoin")
	must.NoError(t, s.Until(ctx, "rs1", "drover vrrp | grep MASTER"))
	must.NoError(t, s.Until(ctx, "rs2", "drover mariadb status; drover files diff"))
	orderOn("rs1", "rs2")

	must.NoError(t, s.StopServer(ctx, "rs1"))
	run(t, s, "rs2", "drover mariadb alone --force")
	orderOn("rs2")
}

// order tries until the shop confirms an order, and returns its token.
func order(t *testing.T, b lamp.Browser) (token string) {
	t.Helper()

	must.NoError(t, lamp.Await(t.Context(), func() error {
		ctx, stop := context.WithTimeout(t.Context(), 2*lamp.GiveUp)
		defer stop()

		if err := b.Register(ctx, rand.Text()); err != nil {
			return err
		}

		page, err := b.Get(ctx, lamp.Shop)
		token = page.Form().Get("token")
		if err == nil {
			_, err = b.Post(ctx, lamp.Shop+"/orders", page.Form())
		}

		return err
	}))

	return token
}
