package voter_test

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/cluster/voter"
)

// A site is a set of voters on loopback ports. All of them and their clients share one self-signed certificate.
type site struct {
	t       testing.TB
	pemFile string
	config  *tls.Config
	revoked atomic.Bool // refuses clients

	mu        sync.Mutex
	endpoints []string
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// eventually repeats f until it succeeds.
func eventually(t testing.TB, f func() error) {
	t.Helper()
	err := f()
	for deadline := time.Now().Add(time.Minute); err != nil && time.Now().Before(deadline); err = f() {
		time.Sleep(50 * time.Millisecond)
	}
	check(t, err)
}

func newSite(t testing.TB) *site {
	public, private, err := ed25519.GenerateKey(nil)
	check(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(nil, template, template, public, private)
	check(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	check(t, err)
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	s := &site{t: t, pemFile: filepath.Join(t.TempDir(), "machine.pem")}
	check(t, os.WriteFile(s.pemFile+".ca", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	check(t, os.WriteFile(s.pemFile, text, 0o600))
	pair, err := tls.X509KeyPair(text, text)
	check(t, err)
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
	var err error
	o.Listener, err = net.Listen("tcp", "127.0.0.1:0")
	check(s.t, err)
	o.Address = netip.MustParseAddrPort(o.Listener.Addr().String())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endpoints = append(s.endpoints, o.Address.String())
	o.Name = fmt.Sprint("voter", len(s.endpoints))
	return o
}

func (s *site) start(o voter.Options) *voter.Voter {
	v, err := voter.Start(o)
	check(s.t, err)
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
	eventually(s.t, func() (err error) { id, err = c.AddLearner(s.t.Context(), o.Address); return err })
	members, err := c.Members(s.t.Context())
	check(s.t, err)
	o.Peers = map[string]netip.AddrPort{o.Name: o.Address}
	for _, m := range members {
		if m.ID != id {
			o.Peers[m.Name] = m.Address
		}
	}
	v := s.start(o)
	eventually(s.t, func() error { return c.Promote(s.t.Context(), id) })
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
