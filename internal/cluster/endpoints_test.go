package cluster_test

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func TestOwnVoterComesFirst(t *testing.T) {
	c := clustertest.New(t)
	_ = c.Add("d1", cluster.Director)
	rs1 := c.Add("rs1", cluster.Server)
	rs2 := c.Add("rs2", cluster.Server)
	c.Change(func(r *cluster.Roster) { r.Machines[1].Voter = true })
	wantEqual(t, "on a voter", cluster.EtcdOptions(rs1).Endpoints(), []string{"192.0.2.2:7421", "192.0.2.1:7421"})
	wantEqual(t, "elsewhere", cluster.EtcdOptions(rs2).Endpoints(), []string{"192.0.2.1:7421", "192.0.2.2:7421"})
}

func TestOutsideEtcd(t *testing.T) {
	s := openOn(t, found(t, "192.0.2.9:2379"), memory.New())
	o := cluster.EtcdOptions(s)
	wantEqual(t, "endpoints", o.Endpoints(), []string{"192.0.2.9:2379"})
	wantEqual(t, "prefix", o.Prefix, "drover/"+s.ClusterID()+"/")
	wantEqual(t, "the founder votes", s.Self().Voter, false)
	wantEqual(t, "TLS without files", o.TLS != nil, false)

	authority := filepath.Join(s.Folder(), cluster.EtcdAuthorityFile)
	must.NoError(t, os.Link(cluster.AuthorityFile(s.Folder()), authority))
	must.NoError(t, os.Link(cluster.CertificateFile(s.Folder()), filepath.Join(s.Folder(), cluster.EtcdClientFile)))
	config, err := cluster.EtcdOptions(s).TLS()
	must.NoError(t, err)
	_, err = config.Certificates[0].Leaf.Verify(x509.VerifyOptions{Roots: config.RootCAs})
	must.NoError(t, err)

	must.NoError(t, os.Truncate(authority, 0))
	_, err = cluster.EtcdOptions(s).TLS()
	wantText(t, "an empty CA", err, "expected a certificate")
}
