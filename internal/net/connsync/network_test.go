package connsync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// A host is an anonymous network namespace that ends with the test. Its interface is called sync.
type host struct{ ns netns.NsHandle }

func (h host) do(f func() error) error {
	return links.In(h.ns, f)
}

// twoHosts returns two hosts joined by a veth pair.
func twoHosts(t *testing.T) [2]host {
	t.Helper()
	need.Root(t)

	var hosts [2]host
	for i := range hosts {
		err := namespace.OnOwnThread(func() (err error) {
			if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
				return fmt.Errorf("make a network namespace (needs root): %w", err)
			}
			hosts[i].ns, err = netns.Get()
			return err
		})
		must.NoError(t, err)
		t.Cleanup(func() { hosts[i].ns.Close() })
	}

	plug(t, hosts)
	return hosts
}

func plug(t *testing.T, hosts [2]host) {
	t.Helper()

	err := hosts[0].do(func() error {
		return netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "sync"}, PeerName: "sync", PeerNamespace: netlink.NsFd(hosts[1].ns)})
	})
	for i, h := range hosts {
		err = errors.Join(err, h.do(func() error {
			link, err := netlink.LinkByName("sync")
			if err != nil {
				return err
			}

			for _, text := range []string{"192.0.2.%d/24", "2001:db8::%d/64"} {
				addr, err := netlink.ParseAddr(fmt.Sprintf(text, i+1))
				if err != nil {
					return err
				}

				addr.Flags = unix.IFA_F_NODAD
				if err := netlink.AddrAdd(link, addr); err != nil {
					return err
				}
			}

			return netlink.LinkSetUp(link)
		}))
	}

	must.NoError(t, err)
}

// start runs f in a host until the test ends or stop is called.
func start(t *testing.T, h host, f func(context.Context) error) (stop func()) {
	t.Helper()

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- h.do(func() error { return f(ctx) }) }()

	stopped := false
	stop = func() {
		if stopped {
			return
		}

		stopped = true
		cancel()

		select {
		case err := <-ended:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(20 * time.Second):
			t.Error("it does not end")
		}
	}
	t.Cleanup(stop)

	return stop
}

// syncTimeout is the timeout for tests on the real clock. A stall during a scan causes a pause that
// is scanPauseFactor times as long, and a master's resends are up to maxFullSyncInterval apart.
const syncTimeout = 3 * time.Minute

// until waits for ok to return true. On a timeout, what describes the current state.
func until(t *testing.T, ok func() bool, what func() string) {
	t.Helper()
	for deadline := time.Now().Add(syncTimeout); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal(what())
		}
	}
}

// TestDaemons runs a master and a backup on two hosts, over IPv4 and IPv6, and removes the link between them.
func TestDaemons(t *testing.T) {
	for _, group := range []string{"", "ff02::8:51"} {
		t.Run("group "+group, func(t *testing.T) {
			hosts := twoHosts(t)
			tables := [2]*fakeTable{newFakeTable(), newFakeTable()}
			stats := [2]*Stats{{}, {}}

			for n := range 20000 {
				tables[0].set(numbered(n))
			}

			d := lvs.SyncDaemon{Interface: "sync", SyncID: 7}
			if group != "" {
				d.Group = netip.MustParseAddr(group)
			}

			for i, role := range []lvs.SyncRole{lvs.SyncMaster, lvs.SyncBackup} {
				d := d
				d.Role = role
				start(t, hosts[i], func(ctx context.Context) error {
					return Run(ctx, d, Options{Table: tables[i], Log: logTo(t), Stats: stats[i]})
				})
			}

			what := func() string { return fmt.Sprintf("sent %+v\nheard %+v", stats[0].Counts(), stats[1].Counts()) }
			tables[0].set(numbered(20001))
			until(t, func() bool { return tables[1].len() > 0 }, what)
			must.NoError(t, hosts[0].do(func() error { return unplug() }))
			tables[0].set(numbered(20002))
			plug(t, hosts)
			until(t, func() bool { return same(tables[0], tables[1]) }, what)
			if refused := stats[1].Counts().Refused; len(refused) > 0 {
				t.Errorf("refused: %v", refused)
			}
		})
	}
}

func unplug() error {
	link, err := netlink.LinkByName("sync")
	if err != nil {
		return err
	}
	return netlink.LinkDel(link)
}

// TestBadDaemons: a daemon with invalid settings fails at once.
func TestBadDaemons(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		name, want string
		d          lvs.SyncDaemon
	}{
		{"no interface", `connection sync: interface "eth99": route ip+net: no such network interface`, lvs.SyncDaemon{Interface: "eth99"}},
		{"no group", "connection sync: group 192.0.2.1: expected a multicast address", lvs.SyncDaemon{Interface: "lo", Group: netip.MustParseAddr("192.0.2.1")}},
	} {
		t.Run(row.name, func(t *testing.T) {
			row.d.Role = lvs.SyncMaster
			err := Run(t.Context(), row.d, Options{Log: slog.New(slog.DiscardHandler)})
			if err == nil || err.Error() != row.want {
				t.Errorf("%v, want %s", err, row.want)
			}
		})
	}
}

// TestPeersOnLink runs two Peers on two hosts, over each supported transport.
func TestPeersOnLink(t *testing.T) {
	key := []byte("0123456789abcdef")
	for _, row := range []struct {
		name    string
		options [2]PeerOptions
	}{
		{"multicast without a key", [2]PeerOptions{{Interface: "sync", NoKey: true}, {Interface: "sync", NoKey: true}}},
		{"IPv6 multicast", [2]PeerOptions{
			{Interface: "sync", Group: netip.MustParseAddr("ff02::8:51"), Key: key},
			{Interface: "sync", Group: netip.MustParseAddr("ff02::8:51"), Key: key},
		}},
		{"named peers", [2]PeerOptions{
			{Peers: []netip.AddrPort{end("192.0.2.2:0")}, Key: key},
			{Peers: []netip.AddrPort{end("192.0.2.1:0")}, Key: key, Interface: "sync"},
		}},
		{"named IPv6 peers", [2]PeerOptions{
			{Peers: []netip.AddrPort{end("[2001:db8::2]:9000")}, Key: key},
			{Peers: []netip.AddrPort{end("[2001:db8::1]:8849")}, Key: key, Port: 9000},
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			hosts := twoHosts(t)
			s := &site{t: t, tables: []*fakeTable{newFakeTable(), newFakeTable()}}
			for n := range 20000 {
				s.tables[n%2].set(numbered(n))
			}

			for i, o := range row.options {
				o.Table = s.tables[i]
				o.Log = logTo(t).With("host", i)
				p, err := NewPeer(o)
				must.NoError(t, err)
				s.peers = append(s.peers, p)
				start(t, hosts[i], p.Run)
			}

			t.Logf("in step after %v", s.waitSynced(syncTimeout, "two hosts"))
			s.tables[0].set(numbered(30000))
			t.Logf("a new connection after %v", s.waitSynced(syncTimeout, "a new connection"))
		})
	}
}
