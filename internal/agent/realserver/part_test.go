package realserver

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/test/must"
)

// TestPartHeals: when something else undoes a setting, the part repairs it, reports it, and then finds nothing more.
func TestPartHeals(t *testing.T) {
	cfg := newServer(t)
	var reported []string
	p := newPart(daemon.Host{Log: slog.New(slog.DiscardHandler), Emit: func(e daemon.Event) {
		reported = append(reported, e.State+" "+e.Message)
	}}).(*part)
	p.Set(cfg)
	must.NoError(t, p.up())

	eth0 := func() netlink.Link { return &netlink.Device{LinkAttrs: named("eth0")} }
	for _, c := range []struct {
		name string
		undo func() error
		want string
	}{
		{"nothing", func() error { return nil }, ""},
		{"somebody runs sysctl -p", func() error {
			return kernel{}.setSysctl("net/ipv4/conf/all/arp_ignore", "0")
		}, "HEALED arp_ignore was 0, and is 1 again"},
		{"a stricter setting is somebody's own", func() error {
			return kernel{}.setSysctl("net/ipv4/conf/all/arp_ignore", "2")
		}, ""},
		{"a network manager takes a VIP", func() error { return kernel{}.deleteVIP(vip4) }, "HEALED " + vip4.String() + " was gone from lo, and is back"},
		{"the programs are detached", Detach, "HEALED the attached programs had changed, and tunnels are set up again"},
		{"a network manager makes the interface anew", func() error {
			defer addLink(t, "eth0", "198.51.100.11/24", "2001:db8:3::11/64")
			return netlink.LinkDel(eth0())
		}, "HEALED an interface or its MTU had changed, and tunnels are set up again; the attached programs had changed, and tunnels are set up again"},
		{"segment sizes alone are no drift", func() error {
			p.Set(Config{VIPs: cfg.VIPs, Interfaces: cfg.Interfaces, ClampMSS: true})
			return p.up()
		}, ""},
		{"the MTU is lowered", func() error { return netlink.LinkSetMTU(eth0(), 1400) }, "HEALED an interface or its MTU had changed, and tunnels are set up again"},
	} {
		reported = nil // no t.Run: a goroutine of its own would be in another network namespace
		if err := c.undo(); err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if err := p.reconcile(true); err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if diff := cmp.Diff(c.want, strings.Join(reported, "\n")); diff != "" {
			t.Errorf("%s: told (-want +got):\n%s", c.name, diff)
		}
		if found, err := drift(kernel{}, cfg); len(found) > 0 || err != nil {
			t.Errorf("%s: afterwards: %q, %v", c.name, found, err)
		}
	}

	if healed := p.Status().(PartState).Healed; healed != 5 {
		t.Errorf("healed %d times, want 5", healed)
	}
	if s, err := ReadStatus(cfg.Record); err != nil || s.MSS4 != 1400-header6-headersGRE-header4-headerTCP {
		t.Errorf("segment sizes have not followed the MTU: %+v, %v", s, err)
	}

	must.NoError(t, p.Remove())
	if held, err := (kernel{}).vips(); len(held) > 0 || err != nil {
		t.Errorf("after Remove lo has %v, %v", held, err)
	}
}

// TestPartChecksAllWhileAddressesChurn: a host that keeps removing other addresses still gets the full check.
func TestPartChecksAllWhileAddressesChurn(t *testing.T) {
	newServer(t)
	ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()

	var reported string
	p := newPart(daemon.Host{Log: slog.New(slog.DiscardHandler), Emit: func(e daemon.Event) {
		reported = e.Message
		stop()
	}}).(*part)
	p.Set(Config{VIPs: []netip.Addr{vip4}})

	eth0 := must.Get(netlink.LinkByName("eth0"))
	must.NoError(t, netlink.AddrAdd(eth0, &netlink.Addr{IPNet: vipAddr(vip4).IPNet}))

	handle := must.Get(netlink.NewHandle(unix.NETLINK_ROUTE)) // it stays in this namespace
	defer handle.Close()

	var churn sync.WaitGroup
	churn.Go(func() {
		other := must.Get(netlink.ParseAddr("203.0.113.9/32"))
		for sleep.For(ctx, restoreDelay/10) == nil {
			if err := errors.Join(handle.AddrAdd(eth0, other), handle.AddrDel(eth0, other)); err != nil {
				t.Error(err)
			}
		}
	})

	err := p.Run(ctx)
	stop()
	churn.Wait()

	if err != nil || !strings.Contains(reported, vip4.String()) {
		t.Errorf("the part reports %q, and ends with %v; want the VIP on eth0", reported, err)
	}
}

// TestPartEmits: a VIP on an interface that clients can see stays there, and is reported once.
func TestPartEmits(t *testing.T) {
	cfg := newServer(t)
	var reported []string
	p := newPart(daemon.Host{Log: slog.New(slog.DiscardHandler), Emit: func(e daemon.Event) { reported = append(reported, e.Message) }}).(*part)
	p.Set(Config{VIPs: []netip.Addr{vip4}})
	must.NoError(t, p.up())

	eth0, err := netlink.LinkByName("eth0")
	if err == nil {
		err = netlink.AddrAdd(eth0, &netlink.Addr{IPNet: vipAddr(vip4).IPNet})
	}

	must.NoError(t, err)
	for range 2 {
		must.NoError(t, p.reconcile(true))
	}

	if len(reported) != 1 || !strings.Contains(reported[0], "ip address delete "+vip4.String()+"/32 dev eth0") {
		t.Errorf("told %q, want the command that removes it, once", reported)
	}
	if _, err := datapath.Load(datapath.Options{Interfaces: []string{"eth0"}}); err != nil {
		t.Fatal(err)
	}

	cfg.VIPs = []netip.Addr{vip4}
	up1(t, cfg)
	if order := ingressOf(t, "eth0").Before; len(order) < 2 || order[len(order)-1] != "drover_decap_tc" {
		t.Errorf("programs at ingress: %q; the director must not see unpacked packets", order)
	}

	err = errors.Join(p.reconcile(true), datapath.Unload())
	if problem := p.Status().(PartState).Problem; problem != "" || err != nil {
		t.Errorf("on a server that is the director too: %q, %v", problem, err)
	}
}
