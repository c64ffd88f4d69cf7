package reach

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
)

func instance(n int) string {
	return fmt.Sprintf("vrrp_instance VI_%d {\ninterface eth0\nvirtual_router_id %[1]d\nvirtual_ipaddress {\n192.0.2.%[1]d\n}\n}\n", n)
}

func virtual(head, method, more string) string {
	return fmt.Sprintf("virtual_server %s {\nprotocol TCP\nlb_algo rr\nlb_kind %s\ndelay_loop 5\n%s\nreal_server 198.51.100.11 80 {\nTCP_CHECK {\n}\n}\n}\n",
		head, method, more)
}

func load(t *testing.T, text string) *config.Config {
	t.Helper()
	c, _ := configtest.Load(t, text, bgpconf.Part)
	return c
}

func TestUnits(t *testing.T) {
	t.Parallel()

	const web = "[{[192.0.2.1]:tcp:80 false}]"
	three := instance(1) + instance(2) + instance(3)
	fullNAT := virtual("192.0.2.1 80", "FNAT", "")
	for name, row := range map[string]struct {
		file string
		want []string
	}{
		"a plain file":      {three + virtual("192.0.2.1 80", "NAT", "") + virtual("192.0.2.2 80", "DR", ""), nil},
		"FULLNAT, no VRRP":  {fullNAT, nil},
		"FULLNAT beside DR": {three + fullNAT + virtual("192.0.2.1 81", "DR", "") + virtual("192.0.2.2 80", "DR", ""), []string{"VI_1 [VI_1] " + web + " 5s"}},
		"a sync group":      {three + fullNAT + "vrrp_sync_group G {\ngroup {\nVI_3\nVI_1\n}\n}\n", []string{"VI_3 [VI_3 VI_1] " + web + " 5s"}},
		"NAT's gateway":     {three + fullNAT + virtual("192.0.2.1 81", "NAT", "") + virtual("192.0.2.2 80", "DR", ""), []string{"VI_1 [VI_1 VI_3] " + web + " 5s"}},
		"ha_suspend":        {three + virtual("192.0.2.2 80", "FNAT", "ha_suspend"), []string{"VI_2 [VI_2] [{[192.0.2.2]:tcp:80 true}] 5s"}},
		"a firewall mark":   {three + virtual("fwmark 5", "FNAT", ""), []string{"VI_1 [VI_1] [{FWM 5 false}] 5s"}},
		"another instance's local address": {
			three + "local_address_group g {\n192.0.2.2\n}\n" + virtual("192.0.2.1 80", "FNAT", "laddr_group_name g"), []string{"VI_1 [VI_1 VI_2] " + web + " 5s"},
		},
		"BGP": {
			"drover {\nbgp {\nlocal_as 64497\nneighbor 192.0.2.254 {\nremote_as 64496\n}\n}\n}\n" + virtual("192.0.2.1 80", "DR", ""), []string{"192.0.2.1 [] " + web + " 0s"},
		},
	} {
		var got []string
		for _, u := range unitsOf(load(t, row.file)) {
			got = append(got, fmt.Sprintf("%s %v %v %v", u.name, u.instances, u.services, u.lag))
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
