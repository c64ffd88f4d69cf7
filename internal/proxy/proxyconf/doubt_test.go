package proxyconf

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

func TestDoubtfulNetworksOpenNothing(t *testing.T) {
	for line, want := range map[string]string{ // x for each of 192.0.2.0 to .7 that is refused
		"allow 192.0.2.0/24 !192.0.2.5":                     ".....x..",
		"allow all !192.0.2.2/31, !192.0.2.7":               "..xx...x",
		"allow 192.0.2.0/30 192.0.2.7 !192.0.2.0":           "x...xxx.",
		"allow 192.0.2.0/31 !192.0.2.0 !192.0.2.1":          "xxxxxxxx",
		"allow 192.0.2.0 255.255.255.252":                   ".xxxxxxx",
		"deny 192.0.2.0/30 !192.0.2.1":                      "xxxx....",
		"deny 192.0.2.0 255.255.255.252":                    "xxxx....",
		"source 192.0.2.4 255.255.255.252 { deny all }":     "....xxxx",
		"source not 192.0.2.4 255.255.255.252 { deny all }": "xxxx.xxx",
	} {
		c, findings, err := Parse("f", "drover { site * { status 204\n"+line+"\n} }")
		must.NoError(t, err)
		table, err := route.Compile(c)
		must.NoError(t, err)

		got := []byte("........")
		for i := range got {
			client := netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}), 1)
			if table.Lookup(&route.Request{Listener: ":80", Host: "a", Path: "/", Client: client}).Forbidden {
				got[i] = 'x'
			}
		}

		if string(got) != want || len(findings) == 0 {
			t.Errorf("%s: got %s and %v, want %s and a warning", line, got, findings, want)
		}
	}
}
