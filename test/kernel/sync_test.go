//go:build kernel61

package kernel

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/test/must"
)

// syncServices are those of ip_vs in the tests of connection sync.
const syncServices = `-A -t 192.0.2.1:80 -s rr
-a -t 192.0.2.1:80 -r 198.51.100.1:8080 -m
-A -t 192.0.2.1:81 -s rr -p 100
-a -t 192.0.2.1:81 -r 198.51.100.2:81 -g
-A -u 192.0.2.1:53 -s rr
-a -u 192.0.2.1:53 -r 198.51.100.3:53 -i
-A -t [2001:db8:9::1]:80 -s rr
-a -t [2001:db8:9::1]:80 -r [2001:db8:2::1]:80 -g
-A -f 5 -s rr -p 100
-a -f 5 -r 198.51.100.4:0 -g
-A -f 6 -6 -s rr -p 100
-a -f 6 -6 -r [2001:db8:2::4]:0 -g
`

// syncedConnections are one of each service, with templates, as ip_vs itself tells them.
func syncedConnections() []lvs.SyncedConnection {
	to := netip.MustParseAddrPort
	tcp := lvs.SyncedConnection{Protocol: lvs.TCP, State: lvs.StateEstablished, Timeout: 900 * time.Second}

	with := func(c lvs.SyncedConnection, how lvs.Forwarding, client, virtual, server string) lvs.SyncedConnection {
		c.Forwarding = how
		c.Client = to(client)
		c.Virtual = to(virtual)
		c.Destination = to(server)
		c.NoOutput = how != lvs.Masquerade
		return c
	}

	marked, marked6 := tcp, tcp
	marked.Mark = 5
	marked6.Mark = 6

	udp := lvs.SyncedConnection{Protocol: lvs.UDP, Timeout: 300 * time.Second}
	template := lvs.SyncedConnection{Protocol: lvs.TCP, Template: true, State: 1, Timeout: 100 * time.Second}
	markTemplate, markTemplate6 := template, template
	markTemplate.Protocol = 0
	markTemplate.Mark = 5
	markTemplate6.Protocol = 0
	markTemplate6.Mark = 6

	return []lvs.SyncedConnection{
		with(tcp, lvs.Masquerade, "203.0.113.5:1001", "192.0.2.1:80", "198.51.100.1:8080"),
		with(tcp, lvs.DirectRoute, "203.0.113.5:1002", "192.0.2.1:81", "198.51.100.2:81"),
		with(template, lvs.DirectRoute, "203.0.113.5:0", "192.0.2.1:81", "198.51.100.2:81"),
		with(udp, lvs.Tunnel, "203.0.113.5:1003", "192.0.2.1:53", "198.51.100.3:53"),
		with(tcp, lvs.DirectRoute, "[2001:db8:c::5]:1004", "[2001:db8:9::1]:80", "[2001:db8:2::1]:80"),
		with(marked, lvs.DirectRoute, "203.0.113.5:1005", "192.0.2.1:90", "198.51.100.4:90"),
		with(markTemplate, lvs.DirectRoute, "203.0.113.5:0", "0.0.0.5:0", "198.51.100.4:0"),
		with(marked6, lvs.DirectRoute, "[2001:db8:c::5]:1006", "[2001:db8:9::1]:90", "[2001:db8:2::4]:90"),
		with(markTemplate6, lvs.DirectRoute, "[2001:db8:c::5]:0", "[0:6::]:0", "[2001:db8:2::4]:0"),
	}
}

// A syncedTable is a connection table in this process.
type syncedTable struct {
	mu  sync.Mutex // protects has
	has []lvs.SyncedConnection
}

func (t *syncedTable) Changes(func(lvs.SyncedConnection)) error { return nil }

func (t *syncedTable) Page(_ int, f func(lvs.SyncedConnection)) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for _, c := range t.has {
		f(c)
	}

	return 0, nil
}

func (t *syncedTable) Adopt(connections []lvs.SyncedConnection) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.has = append(t.has, connections...)
	return len(connections), nil
}

// texts returns what the table has, sorted, each as it came last.
func (t *syncedTable) texts() []string {
	t.mu.Lock()
	defer t.mu.Unlock()

	last := map[string]string{}
	for _, c := range t.has {
		last[fmt.Sprint(c.Protocol, c.Client, c.Virtual)] = fmt.Sprintf("%d %s %s %s %s state %d, %v, mark %d, template %v",
			c.Protocol, c.Client, c.Virtual, c.Destination, c.Forwarding, c.State, c.Timeout, c.Mark, c.Template)
	}

	var texts []string
	for _, text := range last {
		texts = append(texts, text)
	}

	slices.Sort(texts)
	return texts
}

// syncWithKernel returns ip_vs and a daemon of ours, which has the other role, on one link.
func syncWithKernel(t *testing.T, role lvs.SyncRole, table connsync.Table, version0 bool) *director {
	t.Helper()

	kernel := newKernel(t)
	ours := newNamespace(t)
	var other netns.NsHandle
	must.NoError(t, ours.run(func() (err error) {
		other, err = netns.Get()
		return err
	}))
	t.Cleanup(func() { other.Close() })

	must.NoError(t, kernel.run(func() error {
		return netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "sync"}, PeerName: "sync", PeerNamespace: netlink.NsFd(other)})
	}))

	for i, n := range []*namespace{kernel.namespace, ours} {
		must.NoError(t, n.run(func() error {
			link, err := netlink.LinkByName("sync")
			if err != nil {
				return err
			}

			addr, err := netlink.ParseAddr(fmt.Sprintf("169.254.9.%d/24", i+1))
			if err != nil {
				return err
			}

			return firstError(netlink.AddrAdd(link, addr), netlink.LinkSetUp(link))
		}))
	}

	must.NoError(t, kernel.must("ipvsadm", []string{"-R"}, syncServices))
	kernels := map[lvs.SyncRole]string{lvs.SyncMaster: "backup", lvs.SyncBackup: "master"}[role]
	must.NoError(t, kernel.must("ipvsadm", []string{"--start-daemon", kernels, "--mcast-interface", "sync", "--syncid", "7"}, ""))

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		ended <- ours.run(func() error {
			return connsync.Run(ctx, lvs.SyncDaemon{Role: role, Interface: "sync", SyncID: 7},
				connsync.Options{Table: table, Version0: version0, Log: slog.New(slog.NewTextHandler(t.Output(), nil))})
		})
	}()
	t.Cleanup(func() {
		cancel()
		must.NoError(t, <-ended)
	})

	return kernel
}

// kernelsConnections lists ip_vs's connections without when they end.
func kernelsConnections(t *testing.T, kernel *director) []string {
	t.Helper()

	var got result
	must.NoError(t, kernel.run(func() (err error) {
		got, err = kernel.command("ipvsadm", []string{"-Lnc"}, "")
		return err
	}))

	var all []string
	for _, line := range strings.Split(got.Stdout, "\n") {
		if f := strings.Fields(line); len(f) == 6 && strings.Contains(f[1], ":") {
			all = append(all, strings.Join(append(f[:1], f[2:]...), " "))
		}
	}

	slices.Sort(all)
	return all
}

// soon tries until the two are the same, or the time is over.
func soon(t *testing.T, want []string, got func() []string) {
	t.Helper()

	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		diff := cmp.Diff(want, got())
		if diff == "" {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("connections (-want +got):\n%s", diff)
		}
	}
}

// TestSyncToKernel has ip_vs as the backup of our master.
func TestSyncToKernel(t *testing.T) {
	four := []string{
		"IP ASSURED 203.0.113.5:0 0.0.0.5:0 198.51.100.4:0",
		"TCP ASSURED 203.0.113.5:0 192.0.2.1:81 198.51.100.2:81",
		"TCP ESTABLISHED 203.0.113.5:1001 192.0.2.1:80 198.51.100.1:8080",
		"TCP ESTABLISHED 203.0.113.5:1002 192.0.2.1:81 198.51.100.2:81",
		"TCP ESTABLISHED 203.0.113.5:1005 192.0.2.1:90 198.51.100.4:90",
		"UDP UDP 203.0.113.5:1003 192.0.2.1:53 198.51.100.3:53",
	}

	six := []string{
		"IP ASSURED [2001:db8:c::5]:0 [0:6::]:0 [2001:db8:2::4]:0",
		"TCP ESTABLISHED [2001:db8:c::5]:1004 [2001:db8:9::1]:80 [2001:db8:2::1]:80",
		"TCP ESTABLISHED [2001:db8:c::5]:1006 [2001:db8:9::1]:90 [2001:db8:2::4]:90",
	}

	for version, want := range [][]string{four, append(six, four...)} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			kernel := syncWithKernel(t, lvs.SyncMaster, &syncedTable{has: syncedConnections()}, version == 0)
			slices.Sort(want)
			soon(t, want, func() []string { return kernelsConnections(t, kernel) })
		})
	}
}

// TestSyncFromKernel has ip_vs as the master of our backup. Its connections are made by packets.
func TestSyncFromKernel(t *testing.T) {
	table := &syncedTable{}
	kernel := syncWithKernel(t, lvs.SyncBackup, table, false)
	must.NoError(t, kernel.run(func() error { return os.WriteFile("/proc/sys/net/ipv4/vs/sync_threshold", []byte("1 3"), 0o644) }))
	must.NoError(t, kernel.must("nft", []string{"-f", "-"}, nftMarks+`add rule inet marks pre ip daddr 192.0.2.1 tcp dport 90 meta mark set 5
add rule inet marks pre ip6 daddr 2001:db8:9::1 tcp dport 90 meta mark set 6
`))

	for _, c := range syncedConnections() {
		if c.Template {
			continue
		}

		p := packet{protocol: strings.ToLower(c.Protocol.String()), client: c.Client, vip: c.Virtual}
		for i := range 8 {
			p.flags = "A"
			if i == 0 {
				p.flags = "S"
			}
			must.NoError(t, kernel.send(&p))
			time.Sleep(5 * time.Millisecond) // not for the test: the order of packets on their way
		}
	}

	want := (&syncedTable{has: syncedConnections()}).texts()
	soon(t, want, func() []string { return table.texts() })
}
