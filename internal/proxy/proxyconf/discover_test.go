package proxyconf

import (
	"strings"
	"testing"
)

func TestDiscover(t *testing.T) {
	const network, file, checked = "network 192.0.2.0/24\n", "file /web.json\n", "real_server {\nmax_conn 4\nTCP_CHECK {\n}\n}\n"
	parse := func(block, more string) string {
		return "drover {\npool web {\ndiscover {\n" + block + "}\n" + more + "\n}\nsite * {\npool web\n}\n}\n"
	}

	c, _, err := Parse("conf", parse(network+file+checked, "weight 3\nquorum 9"))
	if err != nil {
		t.Fatal(err)
	}

	d := c.Pools[0].Discover
	if d.Settings.Name != "web" || d.Server.Weight != 3 || d.Server.MaxConn != 4 || len(d.Server.Checks) != 1 {
		t.Errorf("got %+v", d)
	}

	for _, row := range []struct{ block, more, want string }{
		{network + checked, "", "conf:3: discover: expected a source in it"},
		{file + checked, "", "conf:3: discover: expected a network in it"},
		{"network 192.0.2/24\n" + file + checked, "", `conf:4: network: "192.0.2/24"`},
		{network + "dns _web.example.com {\nserver 192.0.2\n}\n" + checked, "", "conf:6: server: expected an IP address"},
		{network + file, "", "conf:3: discover: expected real_server { } in it, with a check"},
		{network + file + "real_server 192.0.2.1 80\n", "", "conf:6: real_server: expected only a port"},
		{network + "dns web.example.com\n" + checked, "", "conf:3: discover: expected a port after real_server"},
		{network + file + "service 192.0.2.100 80\n" + checked, "", "conf:6: service: unknown keyword in discover"},
		{network + file + checked, "quorum 50%", "conf:2: pool: expected weights for quorum"},
	} {
		_, _, err := Parse("conf", parse(row.block, row.more))
		if err == nil || !strings.HasPrefix(err.Error(), row.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("got %v, want only %q", err, row.want)
		}
	}
}
