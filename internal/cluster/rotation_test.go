package cluster_test

import (
	"net/netip"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func TestRotatedCARefusesOldCertificates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		ctx := t.Context()
		roles := []cluster.Role{cluster.Server}
		d1 := c.Director()
		folder := t.TempDir()
		must.NoError(t, os.CopyFS(folder, os.DirFS(c.Add("lvs2", cluster.Director).Folder())))

		away, err := cluster.OpenOn(folder, memory.New().Client())
		must.NoError(t, err)
		defer away.Close()

		server, err := d1.ServerTLS()
		must.NoError(t, err)

		for _, row := range []struct {
			step          cluster.Step
			due           bool
			refusal       error
			keys, invited int
		}{
			{cluster.Accept, false, nil, 2, 1},
			{cluster.Use, true, nil, 2, 0},
			{cluster.Retire, true, cluster.ErrExpired, 2, 0},
			{cluster.Idle, true, cluster.ErrExpired, 1, 0},
		} {
			from := d1.Roster().Authorities.Rotation
			must.NoError(t, d1.AdvanceAuthority(ctx, from))
			wantError(t, "a second command", d1.AdvanceAuthority(ctx, from), cluster.ErrOvertaken)

			r := d1.Roster()
			keys, _ := d1.Stored("ca")
			wantEqual(t, "state", []any{r.Authorities.Step, d1.RenewalDue(), len(keys.Data) / 32, len(r.Invitations)}, []any{row.step, row.due, row.keys, row.invited})
			wantError(t, "an old certificate", server.VerifyConnection(connectionOf(away)), row.refusal)
		}

		_, err = d1.Identify(connectionOf(away))
		must.NoError(t, err)
		must.NoError(t, away.AcceptRoster(d1.SignedRoster()))
		wantEqual(t, "CAs", len(away.AuthoritiesPEM()), 1)
		_, err = away.Issue(away.Self().ID)
		wantError(t, "without the key", err, cluster.ErrNoAuthority)

		sealed, err := d1.SealedAuthority()
		must.NoError(t, err)
		must.NoError(t, away.AcceptAuthority(sealed))

		certificate, err := away.Issue(away.Self().ID)
		must.NoError(t, err)
		must.NoError(t, away.Install(certificate))
		must.NoError(t, server.VerifyConnection(connectionOf(away)))

		wantEqual(t, "a new member's cluster", c.Add("rs1", roles...).ClusterID(), d1.ClusterID())
		token, err := d1.Invite(ctx, roles, time.Hour)
		must.NoError(t, err)

		request := cluster.NewCandidate().Request(token, "old", netip.MustParseAddrPort("192.0.2.9:7420"), "")
		request.Rotates = false
		_, err = d1.Admit(ctx, request)
		wantText(t, "Drover 0.3.0", err, "upgrade this machine")
	})
}

func TestRemovalExposesRotation(t *testing.T) {
	one := cluster.Roster{Revoked: []string{"a"}}
	two := cluster.Roster{Revoked: []string{"a", "b"}}
	r := cluster.Rotation{}.Next(one).Next(two)
	wantEqual(t, "count and exposure", []any{r.Count, r.Exposed(one), r.Exposed(two)}, []any{2, false, true})
}
