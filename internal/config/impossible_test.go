package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// TestImpossible: servers that the data path would refuse are skipped with a warning, and the others are loaded.
func TestImpossible(t *testing.T) {
	t.Parallel()

	pool := func(vip, rest string, servers ...string) string {
		text := "virtual_server " + vip + " 80 {\n lvs_sched rr\n lvs_method DR\n protocol TCP\n" + rest
		for _, s := range servers {
			text += " real_server " + s + " 80 {\n }\n"
		}
		return text + "}\n"
	}

	many := make([]string, 8193)
	for i := range many {
		many[i] = fmt.Sprintf("2001:db8::%x", i+1)
	}

	for _, row := range []struct {
		name, text string
		loaded     string // virtual servers with their numbers of real servers
		findings   []string
		leftOut    int
	}{
		{"servers", pool("192.0.2.1", "", "198.51.100.1", "224.0.0.9", "0.0.0.0", "255.255.255.255"), "192.0.2.1:1", []string{
			"7: real_server: [224.0.0.9]:tcp:80: expected the address of one host, not a multicast address: it is left out",
			"9: real_server: [0.0.0.0]:tcp:80: expected the address of a host: it is left out",
			"11: real_server: [255.255.255.255]:tcp:80: expected the address of one host, not the broadcast address: it is left out",
		}, 3},
		{"a link-local server", pool("2001:db8::1", "", "2001:db8::2", "fe80::1"), "2001:db8::1:1", []string{
			"7: real_server: [fe80::1]:tcp:80: the data path can't send to a link-local address: it is left out",
		}, 1},
		{"a sorry server", pool("192.0.2.1", " sorry_server 224.0.0.9 80\n", "198.51.100.1"), "192.0.2.1:1", []string{
			"5: sorry_server: [224.0.0.9]:tcp:80: expected the address of one host, not a multicast address: it is left out",
		}, 1},
		{"a whole pool", pool("192.0.2.1", "", "224.0.0.9") + pool("192.0.2.2", "", "198.51.100.1"), "192.0.2.2:1", []string{
			"1: virtual_server: 192.0.2.1:80: none of its real servers can be used: it is left out",
			"5: real_server: [224.0.0.9]:tcp:80: expected the address of one host, not a multicast address: it is left out",
		}, 2},
		{"a VIP", pool("224.0.0.9", "", "198.51.100.1"), "224.0.0.9:1", []string{
			"1: virtual_server: TCP 224.0.0.9:80: expected the address of one host: clients can't reach this service",
		}, 0},
		{
			"lthreshold alone", pool("192.0.2.1", "", "198.51.100.1") + "virtual_server 192.0.2.2 80 {\n lvs_sched rr\n lvs_method DR\n protocol TCP\n real_server 198.51.100.1 80 {\n  lthreshold 5\n }\n}\n",
			"192.0.2.1:1 192.0.2.2:1",
			[]string{"12: lthreshold: it has no effect without uthreshold"},
			0,
		},
		{"too many servers", pool("2001:db8:1::1", "", many...), "2001:db8:1::1:8193", []string{
			"1: virtual_server: [2001:db8:1::1]:80 has 8193 real servers, but a service can have only 8192: the others wait until there is room",
		}, 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			file := filepath.Join(t.TempDir(), "test.conf")
			must.NoError(t, os.WriteFile(file, []byte(row.text), 0o600))
			c, findings, err := Load(file, Options{})
			must.NoError(t, err)

			var got, loaded []string
			for _, f := range findings {
				got = append(got, strings.TrimPrefix(f.String(), file+":"))
			}

			for i := range c.VirtualServers {
				v := &c.VirtualServers[i]
				loaded = append(loaded, fmt.Sprintf("%s:%d", v.Services[0].Addr.Addr(), len(v.RealServers)))

				for _, r := range v.RealServers {
					if d := r.Destination; d.Upper > 0 && d.Lower > d.Upper {
						t.Errorf("%s has an lthreshold of %d and an uthreshold of %d", r.Name, d.Lower, d.Upper)
					}
				}
			}

			diff := cmp.Diff(row.findings, got)
			if diff != "" || strings.Join(loaded, " ") != row.loaded || len(c.LeftOut) != row.leftOut {
				t.Errorf("loaded %q, want %q; left out %v; findings (-want +got):\n%s",
					loaded, row.loaded, c.LeftOut, diff)
			}
		})
	}
}
