package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/test/must"
)

func TestOnlyDirectorsRepairForgeries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Director()
		rs1 := c.Add("rs1", cluster.Server)

		write(t, d1, "lost", "one")
		plant(t, c, "lost", nil)
		plant(t, c, "forged", []byte("x"))
		plant(t, c, "no name", []byte("x"))
		wantEqual(t, "at first", rs1.Faults(), map[string]error{"lost": cluster.ErrStale, "forged": cluster.ErrForged})
		wantError(t, "Repair on a server", rs1.Repair(t.Context()), cluster.ErrForged)
		synctest.Wait()
		wantEqual(t, "after the server", rs1.Faults(), map[string]error{"forged": cluster.ErrForged})
		must.NoError(t, d1.Repair(t.Context()))
		synctest.Wait()
		wantEqual(t, "after the director", rs1.Faults(), map[string]error{})
	})
}

func TestOverruleCancelsTokensAndSignsNoForgery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Director()
		token := invite(t, d1, time.Hour)

		plant(t, c, "forged", []byte("x"))
		must.NoError(t, d1.Overrule(t.Context(), nil))
		wantDocument(t, d1, "forged", "", cluster.ErrForged)

		_, err := d1.Admit(t.Context(), cluster.NewCandidate().Request(token, "rs1", newAddress, ""))
		wantText(t, "Admit", err, "does not know this token")
	})
}
