package mariadb_test

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
)

// A site is a director and two or three database servers.
type site struct {
	options
	t              *testing.T
	lab            *lab.Lab
	folder         string
	writer, reader netip.Addr
	nodes          []*node
}

type options struct {
	servers int
	ipv6    bool
	onDisk  bool   // not in a tmpfs
	release string // an older drover for the servers

	drainTimeout string
	writerCheck  string // more lines for the writer's MYSQL_CHECK
}

var sites atomic.Int32

// bareSite has servers that are installed, and not started.
func bareSite(t *testing.T, o options) *site {
	s := &site{options: o, t: t}
	var err error
	s.folder, err = os.MkdirTemp("", "db")
	s.must(err)
	t.Cleanup(func() { s.must(os.RemoveAll(s.folder)) })

	family := lab.V4
	prefix := "192.0.2."
	if o.ipv6 {
		family = lab.V6
		prefix = "2001:db8:2::"
	}

	s.writer = netip.MustParseAddr(prefix + "101")
	s.reader = netip.MustParseAddr(prefix + "102")

	for i := range o.servers {
		name := fmt.Sprint("db", i+1)
		s.nodes = append(s.nodes, &node{site: s, program: cmp.Or(o.release, "drover"), name: name, host: lab.Servers[i], addr: netip.MustParseAddr(fmt.Sprint(prefix, 11+i)), dir: filepath.Join(s.folder, name)})
	}

	conf := filepath.Join(s.folder, "keepalived.conf")
	s.must(os.WriteFile(conf, []byte(s.virtualServer(s.writer, 0.05, "role writer\n"+o.writerCheck)+s.virtualServer(s.reader, 0.5, "role reader\nmax_lag 2")), 0o600))
	s.lab, err = lab.Up(t.Context(), lab.Config{Name: fmt.Sprint(leftover.Prefix(), "m", sites.Add(1)), Family: family, Keepalived: conf, Program: program})
	s.must(err)
	t.Cleanup(func() { s.must(s.lab.Down()) })

	for _, vip := range []netip.Addr{s.writer, s.reader} {
		s.in(lab.Director, "ip", "address", "add", vip.String(), "dev", "eth0", "preferred_lft", "0")
	}

	for _, n := range s.nodes {
		n.install()
	}

	t.Cleanup(s.explain)

	return s
}

func (s *site) virtualServer(vip netip.Addr, delay float64, check string) string {
	text := fmt.Sprintf("virtual_server %s 3306 {\nprotocol TCP\nlb_algo rr\nlb_kind DR\ndelay_loop %g\n", vip, delay)
	for _, n := range s.nodes {
		text += fmt.Sprintf("real_server %s 3306 {\nMYSQL_CHECK {\n%s\npasswd_file %s\n}\n}\n",
			n.addr, check, s.nodes[0].path("mariadb-check.secret"))
	}
	return text + "}\n"
}

const shop = `CREATE DATABASE shop; CREATE TABLE shop.orders (id BIGINT PRIMARY KEY); GRANT ALL ON shop.* TO shop IDENTIFIED BY 'shop'`

// newSite follows the guide. db1 is the primary.
func newSite(t *testing.T, o options) *site {
	s := bareSite(t, o)
	for i, n := range s.nodes {
		n.start()
		n.startAgent()
		if i == 0 {
			n.ok("init", "--primary")
			n.sql(shop)
			continue
		}

		n.copySecret()
		n.ok("init")
	}

	return s
}

func (s *site) in(host string, args ...string) string {
	s.t.Helper()
	out, err := s.lab.Exec(s.t.Context(), host, args...)
	s.must(err)
	return string(out)
}

func (s *site) except(n *node) []*node {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(other *node) bool { return other == n })
}

func (s *site) named(name string) *node {
	return s.nodes[slices.IndexFunc(s.nodes, func(n *node) bool { return n.name == name })]
}

// pool names the servers to which the director sends new connections.
func (s *site) pool(vip netip.Addr) string {
	var names []string
	for line := range strings.Lines(s.in(lab.Director, "ipvsadm", "-Ln", "-t", netip.AddrPortFrom(vip, 3306).String())) {
		for _, n := range s.nodes {
			if strings.Contains(line, netip.AddrPortFrom(n.addr, 3306).String()) && strings.Fields(line)[3] != "0" {
				names = append(names, n.name)
			}
		}
	}

	return strings.Join(names, " ")
}

func (s *site) awaitPool(vip netip.Addr, want string) {
	s.t.Helper()
	s.await(fmt.Sprintf("%q behind %s", want, vip), func() bool { return s.pool(vip) == want })
}

// healthy waits until status finds no problem, and returns the primary.
func (s *site) healthy() (primary *node) {
	s.t.Helper()

	s.await("a cluster without problems", func() bool {
		if status := s.nodes[0].status(); len(status.Problems) == 0 {
			primary = s.named(status.Primary)
		}
		return primary != nil
	})

	return primary
}

// explain logs what helps to understand a failure.
func (s *site) explain() {
	if !s.t.Failed() {
		return
	}

	pools, _ := s.lab.Exec(context.Background(), lab.Director, "drover", "status")
	status, _ := s.nodes[1].drover("status")
	s.t.Logf("%s\n%s", pools, status)

	for _, n := range s.nodes {
		for _, file := range []string{"log.err", "agent.log"} {
			text, _ := os.ReadFile(n.path(file))
			s.t.Logf("%s, %s:\n%s", n.name, file, text[max(0, len(text)-3000):])
		}
	}
}
