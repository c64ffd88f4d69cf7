package vrrp

import (
	"net/netip"
	"testing"
	"time"
)

func TestMismatch(t *testing.T) {
	vips := []netip.Addr{addr("192.0.2.100"), addr("192.0.2.101")}
	peer := addr("192.0.2.2")
	ours := Expected{VRID: 51, Version: 2, Interval: time.Second, Addresses: vips, Auth: AuthPass, Password: [8]byte{'a'}}
	for name, row := range map[string]struct {
		change func(*Advert, *Datagram)
		want   Mismatch
	}{
		"the same":     {func(*Advert, *Datagram) {}, Mismatch{}},
		"a VIP fewer":  {func(a *Advert, _ *Datagram) { a.Addresses = vips[:1] }, Mismatch{}},
		"id":           {func(a *Advert, _ *Datagram) { a.VRID = 52 }, Mismatch{peer, false, "virtual_router_id", "51", "52"}},
		"version":      {func(a *Advert, _ *Datagram) { a.Version = 3 }, Mismatch{peer, false, "version", "2", "3"}},
		"no password":  {func(a *Advert, _ *Datagram) { a.Auth = AuthNone }, Mismatch{peer, false, "auth_type", "PASS", "none"}},
		"the password": {func(a *Advert, _ *Datagram) { a.Password[0] = 'b' }, Mismatch{peer, false, "auth_pass", "", ""}},
		"interval":     {func(a *Advert, _ *Datagram) { a.Interval *= 2 }, Mismatch{peer, false, "advert_int", "1s", "2s"}},
		"unicast":      {func(_ *Advert, d *Datagram) { d.Destination = addr("192.0.2.1") }, Mismatch{peer, false, "unicast_peer", "multicast", "unicast"}},
		"another cluster with its own password": {
			func(a *Advert, _ *Datagram) {
				a.Addresses = []netip.Addr{addr("192.0.2.200")}
				a.Password[0] = 'b'
			},
			Mismatch{peer, true, "virtual_ipaddress", "192.0.2.101", "192.0.2.200"},
		},
	} {
		a := &Advert{Version: 2, VRID: 51, Priority: 100, Interval: time.Second, Addresses: vips, Auth: AuthPass, Password: ours.Password}
		d := &Datagram{Source: peer, Destination: addr("224.0.0.18")}
		row.change(a, d)
		if got := ours.Mismatch(d, a); got != row.want || !ours.Concerns(a) {
			t.Errorf("%s: got %+v, want %+v; concerns us: %v", name, got, row.want, ours.Concerns(a))
		}
	}

	six := Expected{VRID: 51, Addresses: []netip.Addr{addr("fe80::1"), addr("2001:db8::100")}}
	if six.Concerns(&Advert{VRID: 52, Addresses: []netip.Addr{addr("fe80::1"), addr("2001:db8::200")}}) {
		t.Error("a shared link-local address makes another router ours")
	}
}
