package discover

import (
	"context"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/verdict"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/agents"
	"github.com/drover-lvs/drover/test/must"
)

const file = `virtual_server 203.0.113.1 80 {
    lb_algo rr
    lb_kind DR
    protocol TCP
}
drover {
    discover web {
        service 203.0.113.1 80
        network 192.0.2.0/24
        real_server { TCP_CHECK { } }
    }
}
`

// A director is the part in the real frame, with a stand-in for the pools.
type director struct {
	frame   *daemon.Director
	t       *testing.T
	session *cluster.Session
	folder  string
	part    *Part
	stop    func()

	mu         sync.Mutex
	history    []string // the last byte of each server's address, for each configuration that the pools got
	down, used map[netip.AddrPort]bool
}

func (d *director) state(servers *map[netip.AddrPort]bool) map[netip.AddrPort]bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return *servers
}

func (d *director) mark(servers *map[netip.AddrPort]bool, address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	*servers = map[netip.AddrPort]bool{netip.MustParseAddrPort(address + ":0"): true}
}

func (d *director) health(at netip.AddrPort) pool.Health {
	if d.state(&d.down)[at] {
		return pool.Down
	}
	return pool.Up
}

func (d *director) Set(c *config.Config) { d.SetServers(c) }
func (d *director) SetServers(c *config.Config) {
	var ends []string
	for _, rs := range c.VirtualServers[0].RealServers {
		ends = append(ends, strings.TrimPrefix(rs.Destination.Addr.Addr().String(), "192.0.2."))
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	d.history = append(d.history, strings.Join(ends, " "))
}

func (*director) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}
func (*director) Status() any { return nil }

func start(t *testing.T, session *cluster.Session, folder string) *director {
	path := filepath.Join(folder, "keepalived.conf")
	must.NoError(t, os.WriteFile(path, []byte(file), 0o600))

	d := &director{t: t, session: session, folder: folder}
	d.frame = daemon.NewDirector(daemon.DirectorOptions{Log: slog.New(slog.DiscardHandler), Load: func() (*config.Config, error) {
		c, _, err := parts.Load(path, config.Options{})
		return c, err
	}})

	daemon.AddVital(d.frame, d)
	open := func(ctx context.Context) (discovery.Registry, context.Context, error) {
		r, err := agents.New(session, folder)
		return r, ctx, err
	}

	d.part = daemon.Add(d.frame, "discover", New(d.frame.Host(), Options{
		Folder: folder, Open: open, Refresh: d.frame.RefreshServers,
		Health: func(string) discovery.Health { return d.health },
		InUse:  func(string) (discovery.InUse, error) { return d.state(&d.used), nil },
	}))

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = d.frame.Run(ctx) })

	d.stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(d.stop)

	return d
}

// want checks the pool's servers and the verdict's codes, a few seconds later.
func (d *director) want(servers, codes string) {
	d.t.Helper()

	time.Sleep(10 * time.Second)
	s, err := d.frame.Snapshot(d.t.Context())
	must.NoError(d.t, err)

	var problems []string
	for _, p := range verdict.Of(s).Problems {
		problems = append(problems, string(p.Code))
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	if got := d.history[len(d.history)-1]; got != servers || strings.Join(problems, " ") != codes {
		d.t.Fatalf("the pool has %q, with the problems %q; want %q and %q", got, problems, servers, codes)
	}
}

func offer(t *testing.T, s *cluster.Session, serial uint64, names ...string) {
	t.Helper()

	o := agents.Offer{Serial: serial, Run: serial, Names: map[string]time.Time{}, At: time.Now()}
	for _, name := range names {
		o.Names[name] = time.Now()
	}

	if _, err := agents.Publish(t.Context(), s, o); err != nil {
		t.Fatal(err)
	}
}

// inSite runs a test with a director, and three servers at .2, .3 and .4 that offer web.
func inSite(t *testing.T, test func(*testing.T, *clustertest.Cluster, *director, []*cluster.Session)) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d := start(t, c.Add("lb1", cluster.Director), t.TempDir())

		var webs []*cluster.Session
		for _, name := range []string{"web1", "web2", "web3"} {
			webs = append(webs, c.Add(name, cluster.Server))
			offer(t, webs[len(webs)-1], 1, "web")
		}

		d.want("2 3 4", "")
		test(t, c, d, webs)
	})
}

func commit(t *testing.T, c *clustertest.Cluster, txn store.Txn) {
	t.Helper()
	if _, err := c.Server.Client().Commit(t.Context(), txn); err != nil {
		t.Fatal(err)
	}
}

func TestStoreDecidesNothing(t *testing.T) {
	inSite(t, func(t *testing.T, c *clustertest.Cluster, d *director, webs []*cluster.Session) {
		key := func(s *cluster.Session) string { return agents.Key(s.Self().ID) }
		old, _ := d.session.Store().Get(t.Context(), key(webs[2]))
		offer(t, webs[2], 2)
		d.want("2 3", "")

		idle := c.Add("idle", cluster.Server)
		witness := c.Add("witness", cluster.Witness)
		offer(t, witness, 1, "web")

		wanted := []byte(`{"serial":9,"names":{"web":"2000-01-01T00:00:00Z"}}`)
		commit(t, c, store.Txn{Delete: []string{key(webs[0])}, Put: map[string][]byte{
			old.Key:            old.Data,
			key(idle):          webs[2].Sign(key(idle), wanted),
			key(webs[1]):       webs[2].Sign(key(webs[1]), []byte(`{"serial":9}`)),
			agents.Key("m-no"): wanted,
		}})

		d.want("2 3", "")
		d.stop()
		start(t, d.session, d.folder).want("2 3", "")
	})
}

func TestStartWithoutStore(t *testing.T) {
	inSite(t, func(t *testing.T, c *clustertest.Cluster, d *director, webs []*cluster.Session) {
		d.stop()
		c.Cut(d.session, true)
		d = start(t, d.session, d.folder)
		d.want("2 3 4", "discover_stale")
		if len(d.history) != 1 {
			t.Errorf("the pools got %q, want all servers from the start", d.history)
		}

		c.Remove(webs[0])
		d.want("3 4", "discover_stale")
		c.Cut(d.session, false)
		d.want("3 4", "")
	})
}

func TestGuardAndForget(t *testing.T) {
	inSite(t, func(t *testing.T, c *clustertest.Cluster, d *director, webs []*cluster.Session) {
		other := start(t, c.Add("lb2", cluster.Director), t.TempDir())
		other.want("2 3 4", "")

		for _, web := range webs {
			offer(t, web, 2)
			synctest.Wait()
		}

		d.want("3 4", "found_held found_held")
		if _, err := d.part.forget(t.Context(), status.ForgetRequest{Server: "Web2"}); err != nil {
			t.Fatal(err)
		}

		other.want("4", "found_held")
		offer(t, webs[1], 3, "web")
		other.want("3 4", "found_held") // the list was three long less than 30 s ago
		other.want("3", "")
		if _, err := d.part.forget(t.Context(), status.ForgetRequest{Server: "web9"}); err == nil {
			t.Error("forgot an unknown server")
		}
	})
}

func TestRefusedAndForgottenAreShown(t *testing.T) {
	inSite(t, func(t *testing.T, c *clustertest.Cluster, d *director, webs []*cluster.Session) {
		offer(t, c.AddAt("far", netip.MustParseAddr("198.51.100.9"), cluster.Server), 1, "web")
		d.want("2 3 4", "found_refused")

		silent := agents.Offer{Serial: 2, Run: 1, Names: map[string]time.Time{"web": {}}, At: time.Now().Add(20*time.Second - status.ForgottenAfter)}
		if _, err := agents.Publish(t.Context(), webs[0], silent); err != nil {
			t.Fatal(err)
		}

		d.want("2 3 4", "found_refused")
		time.Sleep(10 * time.Second)
		d.want("2 3 4", "found_refused found_forgotten")
	})
}

func TestWithdrawnServerKeepsItsConnections(t *testing.T) {
	inSite(t, func(t *testing.T, _ *clustertest.Cluster, d *director, webs []*cluster.Session) {
		d.mark(&d.used, "192.0.2.2")
		offer(t, webs[0], 2)
		d.want("3 4 2", "")
		d.mark(&d.down, "192.0.2.2")
		d.want("3 4", "")
	})
}

func TestDeadServerGivesUpItsPlace(t *testing.T) {
	inSite(t, func(t *testing.T, _ *clustertest.Cluster, d *director, _ []*cluster.Session) {
		must.NoError(t, os.WriteFile(filepath.Join(d.folder, "keepalived.conf"), []byte(strings.Replace(file, "network", "max 2\nnetwork", 1)), 0o600))
		must.NoError(t, d.frame.Reload(t.Context(), status.Cause{}))
		d.want("2 3", "found_refused")
		d.mark(&d.down, "192.0.2.2")
		time.Sleep(10 * time.Second)
		d.want("3 4", "found_refused")
	})
}
