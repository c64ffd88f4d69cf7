package cluster_test

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/test/must"
)

// connectionOf returns what a peer sees of s.
func connectionOf(s *cluster.Session) tls.ConnectionState {
	return tls.ConnectionState{PeerCertificates: []*x509.Certificate{s.Certificate()}}
}

func TestTLSAdmitsOnlyMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Director()
		rs1 := c.Add("rs1", cluster.Server)
		stranger := clustertest.New(t).Director()
		for _, row := range []struct {
			name, id string
			server   *cluster.Session
			want     string
		}{
			{"any member", "", rs1, ""},
			{"the named member", rs1.Self().ID, rs1, ""},
			{"another member", d1.Self().ID, rs1, "rs1 has answered in place of"},
			{"another cluster", "", stranger, "not a member"},
		} {
			client, err := d1.ClientTLS(row.id)
			must.NoError(t, err)
			wantText(t, row.name, handshake(t, client, row.server), row.want)
		}

		server, err := d1.ServerTLS()
		must.NoError(t, err)
		wantEqual(t, "ClientAuth", server.ClientAuth, tls.RequireAnyClientCert)
		wantError(t, "a member", server.VerifyConnection(connectionOf(rs1)), nil)
		wantError(t, "a stranger", server.VerifyConnection(connectionOf(stranger)), cluster.ErrStranger)
		wantError(t, "no certificate", server.VerifyConnection(tls.ConnectionState{}), cluster.ErrStranger)
		wantText(t, "another member's certificate", rs1.Install(d1.Certificate().Raw), "not for this machine")
		c.Remove(rs1)
		wantError(t, "a removed member", server.VerifyConnection(connectionOf(rs1)), cluster.ErrRevoked)
		_, err = d1.Issue(rs1.Self().ID)
		wantError(t, "its renewal", err, cluster.ErrRevoked)
	})
}
