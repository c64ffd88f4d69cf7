package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// startEtcd runs an etcd that Drover does not manage at the machine's port 2379. It requires a client certificate. The
// two files have its certificate, which is also its CA and its clients', and the key.
func (m *Machine) startEtcd() (certFile, keyFile string, stop func()) {
	s := m.site
	certificate, key := selfsigned.PEM(&x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{m.Addr.AsSlice()}})
	certFile = filepath.Join(m.Home, "etcd.crt")
	keyFile = filepath.Join(m.Home, "etcd.key")
	s.Must(os.WriteFile(certFile, certificate, 0o600))
	s.Must(os.WriteFile(keyFile, key, 0o600))

	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	s.Must(err)
	config := &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: x509.NewCertPool(), ClientAuth: tls.RequireAndVerifyClientCert}
	config.ClientCAs.AddCert(pair.Leaf)

	o := voter.Options{
		Authorize:      func(context.Context, tls.ConnectionState, voter.Data, any) error { return nil },
		FilterExpiries: func() bool { return false },
		Folder:         filepath.Join(m.Home, "etcd"), Name: m.Name, Address: netip.AddrPortFrom(m.Addr, 2379),
		CertFile: certFile, KeyFile: keyFile, CAFile: certFile,
		TLS: func() (*tls.Config, error) { return config, nil }, Admit: func(tls.ConnectionState, bool) error { return nil },
	}

	s.Must(m.Do(func() (err error) {
		o.Listener, err = net.Listen("tcp", o.Address.String())
		return err
	}))

	v, err := voter.Start(o)
	s.Must(err)
	s.t.Cleanup(v.Close)

	return certFile, keyFile, v.Close
}

func TestSlowOutsideEtcd(t *testing.T) {
	t.Parallel()

	s := New(t)
	etcd := s.Add("etcd")
	cert, key, stop := etcd.startEtcd()
	lvs1 := s.Add("lvs1", fmt.Sprintf("cluster {\nport 9000\nendpoints https://%s:2379\netcd_ca_file %s\netcd_cert_file %[2]s\netcd_key_file %s\n}",
		etcd.Addr, cert, key))
	lvs1.Run("drover cluster init --name lvs1", lvs1.Addr.String()+":9000")

	rs1 := s.Add("rs1") // it gets the files for etcd from the director
	rs1.Run(fmt.Sprintf("drover cluster join %s:9000 %s --name rs1", lvs1.Addr, lvs1.Token("server")))
	s.Settle(lvs1, rs1)
	rs1.Run("drover cluster status", "2 machines. Its etcd is at "+etcd.Addr.String()+":2379")
	rs1.fence()
	lvs1.Run("test ! -e cluster/etcd")
	lvs1.Fails("drover cluster backup", "etcd of your own")

	stop()
	rs1.Fails("drover cluster status --check", "can't use its etcd")
	rs1.Run("drover cluster leave --force", "has left", "drover cluster remove m-")
}
