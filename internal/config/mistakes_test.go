package config_test

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
)

// TestMistakesShow: a director starts despite a mistake, so its status must name that, and its services must stay.
func TestMistakesShow(t *testing.T) {
	t.Parallel()

	const file = "drover {\nbgp {\nlocal_as 64512\nneighbor 198.51.100.1 {\nremote_as 64511\nbfd\n}\n}\n" +
		"discover web {\nservice 192.0.2.1 80\nnetwork 198.51.100.0/24\nzookeeper {\nhosts a.test\napplication shop\n}\nreal_server {\nTCP_CHECK {\n}\n}\n}\n}\n" +
		"virtual_server 192.0.2.1 80 {\nlvs_method DR\nprotocol TCP\n}\n"
	for _, row := range []struct{ good, bad, want string }{
		{"", "", ""},
		{"local_as 64512", "local_as AS64512", `bgp: local_as: "AS64512": expected a number`},
		{"remote_as", "remote-as", "bgp: remote-as: unknown keyword"},
		{"a.test", "a.test;b.test", `discover web: hosts: "a.test;b.test": expected HOST`},
		{"a.test", "a.test，b.test", "expected HOST"},
		{"application shop", "", "discover web: zookeeper: expected an interface"},
	} {
		c, _ := configtest.Load(t, strings.Replace(file, row.good, row.bad, 1), parts.All()...)
		if len(c.LeftOut) != min(len(row.want), 1) || row.want != "" && !strings.Contains(c.LeftOut[0].Reason, row.want) {
			t.Errorf("%q: left out %v, want %q", row.bad, c.LeftOut, row.want)
		}
		if len(c.BFD) > 1 || row.bad == "" && c.BFD[0].Name != bgpconf.Of(c).Neighbors[0].BFD {
			t.Errorf("%q: BFD sessions %v, want the neighbor's", row.bad, c.BFD)
		}
		if bgpconf.Of(c) == nil || len(c.VirtualServers) != 1 || !c.VirtualServers[0].Announced {
			t.Errorf("%q: the bgp block or the service is gone", row.bad)
		}
	}
}
