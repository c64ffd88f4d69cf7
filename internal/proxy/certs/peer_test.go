package certs

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func newProxyKey(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "proxy.key")
	must.Get(trust.MakeProxyKey(path))
	return path
}

// cluster returns a node for each key. All list each other.
func cluster(t *testing.T, keys ...string) (nodes []*Manager) {
	var listeners []net.Listener
	var addresses []netip.AddrPort
	for range keys {
		l := must.Get(net.Listen("tcp", "127.0.0.1:0"))
		t.Cleanup(func() { l.Close() })

		listeners = append(listeners, l)
		addresses = append(addresses, netip.MustParseAddrPort(l.Addr().String()))
	}

	for i, key := range keys {
		c := autoConfig("a.example")
		c.Peers = model.Peers{Listen: addresses[i], Nodes: addresses, KeyFile: key}

		m := manager(t, t.TempDir(), c)
		for _, p := range m.config.Load().peers {
			p.client.Timeout = time.Minute
		}

		go m.ServePeers(listeners[i], c.Peers)
		nodes = append(nodes, m)
	}

	return nodes
}

func (m *Manager) syncFirst() PeerStatus {
	m.sync(context.Background(), m.config.Load(), m.config.Load().peers[0])
	return m.Report(time.Now()).Peers[0]
}

func TestOneNodeOrders(t *testing.T) {
	key := newProxyKey(t)
	nodes := cluster(t, key, key, newProxyKey(t))
	nodes[0].order = func(context.Context, *Config, *auto) (string, error) {
		nodes[1].renewFirst()
		expect(t, "the other node's error", nodes[1].first().Error, "")
		return sample{label: "shared", names: "a.example"}.pem(), nil
	}

	nodes[0].renewFirst()
	expect(t, "the peer", nodes[1].served("a.example"), "shared")
	expect(t, "the peer after a restart", manager(t, string(nodes[1].store), autoConfig("a.example")).served("a.example"), "shared")
	expectError(t, "a node with another key", errors.New(nodes[2].syncFirst().Error), "another key")
	expect(t, "a node with another key", nodes[2].served("a.example"), "none")
}

func TestNodeCatchesUp(t *testing.T) {
	key := newProxyKey(t)
	nodes := cluster(t, key, key)
	_ = nodes[0].accept(nodes[0].config.Load().autos[0], directory, sample{label: "missed", names: "a.example"}.pem())
	expect(t, "the error", nodes[1].syncFirst().Error, "")
	expect(t, "the certificate", nodes[1].served("a.example"), "missed")
}

func TestNodesShareOnlyRefusals(t *testing.T) {
	for err, want := range map[error]string{errRefused: "the authority says: no such name", errors.New("no route"): "no order was expected"} {
		key := newProxyKey(t)
		nodes := cluster(t, key, key)
		nodes[0].order = func(context.Context, *Config, *auto) (string, error) { return "", err }
		nodes[0].renewFirst()
		nodes[1].renewFirst()
		expect(t, err.Error(), nodes[1].first().Error, want)
	}
}

func TestReceivedCertificateIsChecked(t *testing.T) {
	root := sample{label: "root", age: 10 * day, life: 900 * day}.pem()
	issuer := must.Get(parsePair("", root, "", root))
	chain, _ := sample{names: "a.example", issuer: issuer}.parts()
	_, otherKey := sample{}.parts()
	for _, row := range []struct{ name, pem, want string }{
		{"good", sample{label: "new", names: "a.example", issuer: issuer}.pem(), "new"},
		{"older", sample{names: "a.example", issuer: issuer, age: 2 * day}.pem(), "own"},
		{"expired", sample{names: "a.example", issuer: issuer, age: time.Hour, life: time.Minute}.pem(), "own"},
		{"from the future", sample{names: "a.example", issuer: issuer, age: -day}.pem(), "own"},
		{"for another name", sample{names: "b.example", issuer: issuer}.pem(), "own"},
		{"self-signed", sample{names: "a.example"}.pem(), "own"},
		{"with another key", chain + otherKey, "own"},
	} {
		c := autoConfig("a.example")
		c.ACME.CAFile = write(t, filepath.Join(t.TempDir(), "root"), root)
		m := manager(t, t.TempDir(), c)
		_ = m.accept(m.config.Load().autos[0], directory, sample{label: "own", names: "a.example", issuer: issuer, age: day}.pem())
		m.answer(peerMessage{Directory: directory, Records: map[string]record{"a.example": {Directory: directory, PEM: row.pem}, "b.example": {}}})
		expect(t, row.name, m.served("a.example"), row.want)
	}

	forged := record{Directory: acme.LetsEncryptURL, PEM: sample{names: "a.example"}.pem()}
	_, err := (&auto{name: "a.example"}).adopt(&authority{directory: forged.Directory}, forged, time.Now())
	expectError(t, "a first certificate from a public authority", err, "no authority that this machine trusts")
}

func TestProxyRefusesOtherKeys(t *testing.T) {
	folder := t.TempDir()
	must.Get(trust.MakeKeys(folder))

	for file, want := range map[string]string{"director.key": "a proxy must not hold", "agent.key": "a proxy must not hold", "absent": "run drover proxy key"} {
		peers := model.Peers{Listen: netip.MustParseAddrPort("127.0.0.1:1"), KeyFile: filepath.Join(folder, file)}
		expectError(t, file, New(Options{}).load(&model.Config{Peers: peers}), want)
	}

	key := newProxyKey(t)
	_, err := trust.ReadKey(key, trust.Director)
	expectError(t, "as a director's key", err, "expected a copy of director.key")
	expect(t, "a second key", must.Get(trust.MakeProxyKey(key)), false)
}
