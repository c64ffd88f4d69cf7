package mariadb

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/net/sqlconn/sqltest"
	"github.com/drover-lvs/drover/test/must"
)

// A site is a Cluster whose servers are mocks. At first db1 is the primary, and the others are its witnesses.
type site struct {
	*Cluster
	t        *testing.T
	machines *clustertest.Cluster // with failover auto
	trips    atomic.Int32         // the requests that the mocks have received

	mu        sync.Mutex // guards the mocks and the fields below
	mocks     []*mock
	confirmed gtid.ID         // the last commit that an application has seen succeed
	dumped    topology.Record // in the last dump
}

// isolate returns a configuration that reaches nothing of this machine. MariaDB's client programs
// only read their input.
func isolate(t *testing.T) Config {
	folder := t.TempDir()
	config := defaults()

	for _, program := range []string{"mariadb", "mariadb-dump", "mariadb-binlog"} {
		must.NoError(t, os.WriteFile(filepath.Join(folder, program), []byte("#!/bin/sh\nexec /bin/cat >/dev/null\n"), 0o700))
	}

	t.Setenv("PATH", folder)
	t.Setenv("DROVER_CLUSTER_DIR", folder)
	port, err := net.Listen("tcp", "127.0.0.1:0") // for checkPort
	must.NoError(t, err)
	t.Cleanup(func() { port.Close() })

	config.AdminPort = int(netip.MustParseAddrPort(port.Addr().String()).Port())
	config.Restart = []string{"no-restart"}
	config.Socket = folder + "/socket"
	config.SettingsFile = folder + "/settings"
	config.SecretFile = folder + "/secret"
	config.RescueFolder = folder
	must.NoError(t, os.WriteFile(config.SecretFile, []byte(newSecret()), 0o600))

	return config
}

// newSite takes a layout such as "db2 of 3": the local server, and the number of servers. Sessions use no sockets.
func newSite(t *testing.T, config Config, layout string) *site {
	var self, n int
	_, err := fmt.Sscanf(layout, "db%d of %d", &self, &n)
	must.NoError(t, err)

	s := &site{t: t, confirmed: gtid.ID{Server: 1, Seq: 100}}
	l := healthy(n)
	for i := range l { // only the local server has an address of this machine, 127.0.0.1
		l[i].Address = netip.AddrFrom4([4]byte{127, 0, byte(i + 1 - self), 1})
	}

	var known topology.Ackers
	for _, from := range l {
		config.Members = append(config.Members, from.Member)
		known.Servers = append(known.Servers, from.Address.String())
		s.mocks = append(s.mocks, &mock{Member: from.Member, Facts: from.Facts, site: s, beatAt: time.Now(), triggers: map[string]func(){}})
	}

	s.Cluster, err = Open(config, nil)
	must.NoError(t, err)
	t.Cleanup(s.Close)
	t.Cleanup(s.journal().Remove)

	for _, m := range s.mocks {
		m.setUp(known)
	}

	for _, network := range []string{"tcp", "unix"} {
		mysql.RegisterDialContext(network, s.dial)
		t.Cleanup(func() { mysql.DeregisterDialContext(network) })
	}

	s.advance()
	return s
}

func (m *mock) setUp(known topology.Ackers) {
	m.Writable = !m.Witness
	m.SemiSync = !m.Witness
	if m.Witness {
		m.follow(m.site.mocks[0])
	}

	m.note(topology.AckersNote, topology.EncodeNote(known))
	m.log("Gtid_list", m.History.String())
	m.variables = sqlconn.Row{"server_id": fmt.Sprint(m.ID), "log_bin_basename": "bin", "relay_log_basename": "relay", "skip_name_resolve": "ON"}
	for _, s := range (mariaDB{}).settings(m.site.Cluster, m.variables) {
		m.variables[s.name] = s.value
	}

	m.answers = map[string][]sqlconn.Row{
		"@@version": result("version", "10.11.9-MariaDB"), "GET_LOCK": result("locked", 1), "IS_FREE_LOCK": result("free", 1),
		"COUNT(*) n": result("n", 0), "schema_name name": result("name", "shop"),
	}
}

func (m *mock) follow(p *mock) {
	m.Source = topology.Source{Host: p.Address.String(), Port: m.site.config.AdminPort, IO: "No", ByGTID: true}
	m.start(true, true)
}

func (s *site) at(host string) *mock {
	for _, m := range s.mocks {
		if m.Address.String() == host || m.Name == host {
			return m
		}
	}
	return nil
}

func (s *site) dial(ctx context.Context, address string) (net.Conn, error) {
	host, _, remote := strings.Cut(address, ":")
	if !remote {
		host = s.self.Name
	}

	s.mu.Lock()
	m := s.at(host)

	err := m.dialErr
	s.mu.Unlock()
	if errors.Is(err, context.DeadlineExceeded) {
		<-ctx.Done()
	}
	if err != nil {
		return nil, err
	}

	client, server := net.Pipe()
	go sqltest.Serve(server, &s.trips, m.answer)
	return client, nil
}

// advance lets replication, the applications and the heartbeat go on.
func (s *site) advance() {
	replicate := func() {
		for _, m := range s.mocks {
			m.replicate()
		}
	}

	replicate()

	for _, m := range s.mocks {
		switch {
		case m.down || !m.Writable || m.blocked():
		case m.Record.ServerID == m.ID && time.Since(m.beatAt) >= beatEvery:
			m.beat()
		case m.busy:
			m.insert()
		}
	}

	replicate()
}
