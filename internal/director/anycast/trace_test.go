package anycast

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// routedSite joins the test's namespace to a router. That sends 203.0.113.1 here and .2 to a second
// router, drops .3, and has no route to .4.
func routedSite(t *testing.T) {
	links.Enter(t)
	router, upstream := links.Other(t), links.Other(t)
	set := func(name, value string) {
		must.NoError(t, os.WriteFile("/proc/sys/net/ipv4/"+name, []byte(value), 0o600))
	}
	links.AddVethTo(t, "eth0", "down", router)
	links.AddAddress(t, "eth0", "192.0.2.1/24")
	links.AddRoute(t, "0.0.0.0/0", "192.0.2.254")

	var mac net.HardwareAddr
	links.AddVethTo(t, "up", "wan", upstream)

	var ns netns.NsHandle
	router(func() {
		var err error
		ns, err = netns.Get()
		must.NoError(t, err)
	})
	defer ns.Close()

	must.NoError(t, netlink.LinkSetNsFd(links.Device(t, "up"), int(ns)))
	router(func() {
		must.NoError(t, netlink.LinkSetUp(links.Device(t, "up")))
		links.AddAddress(t, "down", "192.0.2.254/24")
		links.AddAddress(t, "up", "198.51.100.1/24")
		links.AddRoute(t, "203.0.113.1/32", "192.0.2.1")
		links.AddRoute(t, "203.0.113.2/32", "198.51.100.2")
		must.NoError(t, netlink.RouteAdd(&netlink.Route{Dst: netlink.NewIPNet(net.IP{203, 0, 113, 3}), Type: unix.RTN_BLACKHOLE}))
		mac = links.Device(t, "down").Attrs().HardwareAddr
		set("ip_forward", "1")
		set("conf/all/send_redirects", "0") // a redirect would delay the next error
		set("conf/down/send_redirects", "0")
	})

	upstream(func() {
		links.AddAddress(t, "wan", "198.51.100.2/24")
		links.AddRoute(t, "0.0.0.0/0", "198.51.100.1")
		set("ip_forward", "1")
	})

	must.NoError(t, netlink.NeighSet(&netlink.Neigh{
		LinkIndex: links.Device(t, "eth0").Attrs().Index, IP: net.IP{192, 0, 2, 254}, HardwareAddr: mac, State: netlink.NUD_PERMANENT,
	}))
}

func TestTraceOffers(t *testing.T) {
	routedSite(t)
	at := func(router, vip string) offer { return offer{netip.MustParseAddr(router), netip.MustParseAddr(vip)} }
	const router = "192.0.2.254"
	for o, fate := range map[offer]*probe.Fate{
		at(router, "203.0.113.1"):         {Arrived: true},
		at(router, "203.0.113.2"):         {ExpiredAt: netip.MustParseAddr("198.51.100.2")},
		at(router, "203.0.113.4"):         {Unreachable: true},
		at(router, "2001:db8::100"):       nil, // we have no such address
		at("192.0.2.253", "203.0.113.1"):  nil, // no neighbour
		at("198.51.100.2", "203.0.113.1"): nil, // multihop
	} {
		want := map[offer]traced{}
		if fate != nil {
			want[o] = traced{Fate: *fate}
		}

		must.Retry(t, func() error { // a new link may lose a packet
			got, err := traceOffers(t.Context(), []offer{o}, true)
			must.NoError(t, err)
			if !maps.Equal(want, got) {
				return fmt.Errorf("got %+v, want %+v", got, want)
			}
			return nil
		})
	}

	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()

	dropped := at(router, "203.0.113.3")
	got, err := traceOffers(ctx, []offer{dropped}, false)
	if err != nil || len(got) != 1 || got[dropped] != (traced{}) {
		t.Errorf("a black hole: %v, %v", got, err)
	}
}
