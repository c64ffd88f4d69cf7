package vrrp

import (
	"encoding/hex"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// ahByKeepalived is the first datagram that keepalived 2.2.7 sent with auth_type AH and the password secret12.
const ahByKeepalived = "45c0004000010000ff3318b6c0000201e0000012" + "70040000c000020100000001357913b05e266bc7cffdf4b5" + "2133960102018465c00002640000000000000000"

// TestAH: our AH datagrams match keepalived's, and AH errors are detected before any other check.
func TestAH(t *testing.T) {
	t.Parallel()

	source, all := addr("192.0.2.1"), addr("224.0.0.18")
	password := [8]byte([]byte("secret12"))
	theirs, err := hex.DecodeString(ahByKeepalived)
	must.NoError(t, err)

	expected := Expected{VRID: 51, Version: 2, Interval: time.Second, Addresses: []netip.Addr{addr("192.0.2.100")}, Auth: AuthAH, Password: password}
	a := &Advert{Version: 2, VRID: 51, Priority: 150, Interval: time.Second, Addresses: expected.Addresses, Auth: AuthAH}
	ours := newRouter(&Instance{Expected: expected}).ahDatagrams(a.Marshal(source, all, true), source, all)[0]
	theirsUnchecked := append([]byte(nil), theirs...)
	clear(theirsUnchecked[10:12]) // the kernel fills in the checksum
	if got, want := hex.EncodeToString(ours), hex.EncodeToString(theirsUnchecked); got != want {
		t.Errorf("sealed %s, want %s", got, want)
	}

	for _, c := range []struct {
		name   string
		change func(*router, []byte)
		want   string
	}{
		{"as it came", func(*router, []byte) {}, ""},
		{"once more", func(x *router, _ []byte) { x.last = 1 }, "sequence 1 after 1"},
		{"another password", func(x *router, _ []byte) { x.Password[0]++ }, "another password"},
		{"another priority", func(_ *router, b []byte) { b[46]++ }, "another password, or the advert was changed"},
		{"of another source", func(_ *router, b []byte) { b[24]++ }, "SPI"},
	} {
		t.Run(c.name, func(t *testing.T) {
			x := newRouter(&Instance{Expected: expected})
			b := append([]byte(nil), theirs...)
			c.change(x, b)

			got, err := x.check(&Datagram{Source: source, Destination: all, TTL: 255, Payload: unwrapAH(b), AH: b})
			var fault *ParseError
			switch {
			case c.want == "":
				if err != nil || got.Priority != 150 {
					t.Errorf("%+v, %v", got, err)
				}
			case !errors.As(err, &fault) || fault.Kind != FaultAuth || !strings.Contains(fault.Reason, c.want):
				t.Errorf("%v, want %s", err, c.want)
			}
		})
	}

	x := newRouter(&Instance{Expected: expected})
	if _, err := x.check(&Datagram{Source: source, Destination: all, TTL: 255, Payload: a.Marshal(source, all, true)}); err == nil {
		t.Error("an advert without the header is taken that says that it has one")
	}
}

// unicastByKeepalived is the first datagram that keepalived 2.2.7 sent to a unicast_peer, without the IP checksum.
const unicastByKeepalived = "45c0004000010000ff330000c0000201c0000202" + "70040000c0000201000000012e17d113577f823dc77f3818" + "213364010201b665c00002640000000000000000"

func TestSealUnicast(t *testing.T) {
	t.Parallel()

	a, b := addr("192.0.2.1"), addr("192.0.2.2")
	theirs, err := hex.DecodeString(unicastByKeepalived)
	must.NoError(t, err)

	advert := unwrapAH(theirs)
	instance := &Instance{Expected: Expected{Password: [8]byte([]byte("secret12"))}}
	ours := newRouter(instance).ahDatagrams(advert, a, b)
	if len(ours) != 1 || hex.EncodeToString(ours[0]) != unicastByKeepalived {
		t.Errorf("sealed %x, want %s", ours, unicastByKeepalived)
	}

	theirs[ttlOffset]--
	x := newRouter(instance)
	for _, c := range []struct {
		peer  string
		sent  []byte
		forms int
	}{
		{"keepalived behind a router", theirs, 1},
		{"Drover 0.1.0", wrapAH(advert, a, b, 10, x.Password, maxTTL, true), 2},
		{"after its upgrade", wrapAH(advert, a, b, 20, x.Password, maxTTL, false), 1},
	} {
		if err := x.ahSequence.check(&Datagram{Source: a, Destination: b, AH: c.sent}, x.Password); err != nil {
			t.Errorf("%s: %v", c.peer, err)
		}
		if got := len(x.ahDatagrams(advert, b, a)); got != c.forms {
			t.Errorf("%s: it gets %d datagrams, want %d", c.peer, got, c.forms)
		}
	}
}
