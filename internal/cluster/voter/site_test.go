package voter_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// A site is a set of voters on loopback ports. All of them and their clients share one self-signed certificate.
type site struct {
	t        testing.TB
	pemFile  string
	config   *tls.Config
	revoked  atomic.Bool // refuses clients
	filtered atomic.Bool // filters expiries

	mu        sync.Mutex
	endpoints []string
}

func newSite(t testing.TB) *site {
	certificate, key := selfsigned.PEM(&x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}})
	text := slices.Concat(certificate, key)
	s := &site{t: t, pemFile: filepath.Join(t.TempDir(), "machine.pem")}
	must.NoError(t, os.WriteFile(s.pemFile+".ca", certificate, 0o600))
	must.NoError(t, os.WriteFile(s.pemFile, text, 0o600))

	pair, err := tls.X509KeyPair(text, text)
	must.NoError(t, err)
	pool := x509.NewCertPool()
	pool.AddCert(pair.Leaf)
	s.config = &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: pool, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert}

	return s
}

func (s *site) tls() (*tls.Config, error) { return s.config, nil }

// options returns those of a new voter, with an open port and an empty folder.
func (s *site) options() voter.Options {
	o := voter.Options{Folder: s.t.TempDir(), TLS: s.tls, CertFile: s.pemFile, KeyFile: s.pemFile, CAFile: s.pemFile + ".ca"}
	o.Admit = func(_ tls.ConnectionState, raft bool) error {
		if !raft && s.revoked.Load() {
			return errors.New("revoked")
		}
		return nil
	}

	o.Authorize = func(context.Context, tls.ConnectionState, voter.Data, any) error { return nil }
	o.FilterExpiries = s.filtered.Load

	var err error
	o.Listener, err = net.Listen("tcp", "127.0.0.1:0")
	must.NoError(s.t, err)
	o.Address = netip.MustParseAddrPort(o.Listener.Addr().String())

	s.mu.Lock()
	defer s.mu.Unlock()

	s.endpoints = append(s.endpoints, o.Address.String())
	o.Name = fmt.Sprint("voter", len(s.endpoints))
	return o
}

func (s *site) start(o voter.Options) *voter.Voter {
	v, err := voter.Start(o)
	must.NoError(s.t, err)
	s.t.Cleanup(v.Close)

	select {
	case <-v.Ready():
	case <-time.After(time.Minute):
		s.t.Fatalf("%s is not ready", o.Name)
	}

	return v
}

// join adds a voter to the running ones.
func (s *site) join(c *etcd.Client) (voter.Options, *voter.Voter) {
	o := s.options()
	var id uint64
	must.Retry(s.t, func() (err error) {
		id, err = c.AddLearner(s.t.Context(), o.Address)
		return err
	})

	members, err := c.Members(s.t.Context())
	must.NoError(s.t, err)
	o.Peers = map[string]netip.AddrPort{o.Name: o.Address}
	for _, m := range members {
		if m.ID != id {
			o.Peers[m.Name] = m.Address
		}
	}

	v := s.start(o)
	must.Retry(s.t, func() error { return c.Promote(s.t.Context(), id) })
	return o, v
}

func (s *site) client() *etcd.Client {
	c := etcd.Dial(etcd.Options{TLS: s.tls, Prefix: "/drover/", Endpoints: func() []string {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.endpoints
	}})
	s.t.Cleanup(c.Close)

	return c
}
