package vrrp

import (
	"encoding/hex"
	"net/netip"
	"testing"
	"time"
)

// TestFrame: VMAC frames match those that keepalived 2.2.7 sent with use_vmac, except for the IP
// ID, which is 0 here, and the flow label.
func TestFrame(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name        string
		advert      Advert
		source, all netip.Addr
		mac         MAC
		want        string
	}{
		{
			"IPv4",
			Advert{Version: 2, VRID: 51, Priority: 150, Interval: time.Second, Addresses: []netip.Addr{addr("192.0.2.100"), addr("192.0.2.101")}},
			addr("192.0.2.1"), addr("224.0.0.18"),
			MAC{0, 0, 0x5e, 0, 1, 0x33},
			"01005e00001200005e000133" + "0800" + "45c0002c00000000ff70188ec0000201e0000012" + "213396020001c3fec0000264c00002650000000000000000",
		},
		{
			"IPv6",
			Advert{Version: 3, VRID: 52, Priority: 150, Interval: time.Second, Addresses: []netip.Addr{addr("fe80::100"), addr("2001:db8::100")}},
			addr("fe80::1"), addr("ff02::12"),
			MAC{0, 0, 0x5e, 0, 2, 0x34},
			"33330000001200005e000234" + "86dd" + "6c000000002870ff" + "fe800000000000000000000000000001" + "ff020000000000000000000000000012" +
				"3134960200640bfc" + "fe800000000000000000000000000100" + "20010db8000000000000000000000100",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := &VMACSocket{mac: c.mac}
			got, err := w.frame(c.advert.Marshal(c.source, c.all, true), c.source, c.all, groupMAC(c.all))
			if text := hex.EncodeToString(got); err != nil || text != c.want {
				t.Errorf("%v\n%s, want\n%s", err, text, c.want)
			}
			if _, err := w.frame(nil, c.source, c.source, MAC{}); err == nil {
				t.Error("a frame to one host has a multicast MAC address")
			}
		})
	}
}
