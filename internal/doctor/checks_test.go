package doctor

import (
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func loadConfig(t *testing.T, text string) *config.Config {
	t.Helper()
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	c, _, err := parts.Load(file, config.Options{})
	must.NoError(t, err)
	return c
}

func instance(lines string) string {
	return "vrrp_instance VI_1 {\ninterface eth0\nvirtual_router_id 51\n" + lines + "\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n"
}

func virtualServer(method, port, serverPort string) string {
	return "virtual_server 192.0.2.100 " + port + " {\nprotocol TCP\nlb_algo rr\nlb_kind " + method + "\nreal_server 192.0.2.12 " + serverPort + " {\n}\n}\n"
}

func announcing(lines string) string {
	return "drover {\nbgp {\nlocal_as 64497\nneighbor 192.0.2.254 {\nremote_as 64496\n" + lines + "\n}\n}\n}\n" + virtualServer("DR", "80", "80")
}

// TestChecks has the problems that need neither probes nor connections.
func TestChecks(t *testing.T) {
	now := time.Now()
	tooBig := func(gaps ...time.Duration) func(*Facts) {
		return func(f *Facts) {
			for _, ago := range gaps {
				f.incidents = append(f.incidents, Incident{At: now.Add(-ago * time.Millisecond), Counter: "too_big", From: netip.AddrPortFrom(farAway, 1024), To: vip})
			}
		}
	}

	persistent := func(templates ...uint32) func(*Facts) {
		return func(f *Facts) {
			f.Services[0].Flags = lvs.Persistent
			for i, n := range templates {
				f.Services[0].Destinations[i].PersistConns = n
				f.Services[0].Destinations[i].InactConns = 20
			}
		}
	}

	inState := func(state string) func(*Facts) {
		return func(f *Facts) { f.Routers = []status.RouterStatus{{Name: "VI_1", State: state}} }
	}
	for _, row := range []struct {
		name, config string
		site         *site
		edit         func(*Facts)
		want         []string
	}{
		{"MASTER", instance(""), dr(), inState("MASTER"), nil},
		{"VIP on a BACKUP", instance(""), dr(), inState("BACKUP"), []string{"vip_on_backup: ip address flush dev eth0 to 192.0.2.100/32"}},
		{"BACKUP that is a server", instance(""), dr(), func(f *Facts) { inState("BACKUP")(f); f.Host.Addresses[2].Interface = "lo" }, nil},
		{"nopreempt", instance("state MASTER\nnopreempt"), dr(), inState("MASTER"), []string{"nopreempt_ignored: "}},
		{"another port", virtualServer("DR", "80", "8080"), dr(), inState(""), []string{"port_not_translated: "}},
		{"ip_vs without the VIP", "", dr(), func(f *Facts) {
			f.IPVS = true
			f.Host.Addresses = f.Host.Addresses[:2]
		}, []string{"vip_not_held: ip address add 192.0.2.100/32 dev eth0"}},
		{"repeated too big", "", tun(), tooBig(1500, 1300, 900, 100), []string{"tunnel_icmp_filtered: "}},
		{"one window too big", "", tun(), tooBig(103, 102, 101, 100), nil},
		{"one persistent client", "", dr(), persistent(1), []string{"persistence_one_client: "}},
		{"two persistent clients", "", dr(), persistent(1, 1), nil},
		{"own next hop", announcing("next_hop 192.0.2.1"), dr(), inState(""), nil},
		{"another director's next hop", announcing("next_hop 192.0.2.2"), dr(), inState(""), []string{"bgp_next_hop: "}},
		{"forwarded VIP", announcing(""), dr(), func(f *Facts) { f.Host.loop = vip.Addr() }, []string{"bgp_loop: ip address add 192.0.2.100/32 dev lo"}},
		{"mark with a rule", "", dr(), func(f *Facts) {
			f.Services[0].ServiceKey = lvs.ServiceKey{Mark: 3, Family: lvs.IPv4}
			f.Marks = []lvs.MarkRule{{Value: 1, Mask: 1}, {Value: 2, Mask: 2}}
		}, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := &Facts{Director: row.site.Director, Host: row.site.host, At: now}
			f.Config = loadConfig(t, row.config)
			row.edit(f)
			f.derive()

			var got []string
			for _, p := range f.judge() {
				got = append(got, string(p.Code)+": "+p.Command)
			}

			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestAdviseOfFTP(t *testing.T) {
	c := loadConfig(t, virtualServer("NAT", "80", "80")+virtualServer("FNAT", "21", "21"))
	findings := new(Facts).advise(c)
	if len(findings) != 1 || findings[0].At.Line != 8 || config.ExitStatus(c, findings, false) != config.StatusFine {
		t.Errorf("want advice about line 8, got %v", findings)
	}

	for _, method := range []string{"DR", "NAT", "FNAT\npersistence_timeout 300"} {
		if findings := new(Facts).advise(loadConfig(t, virtualServer(method, "21", "21"))); findings != nil {
			t.Errorf("with %s: %v", method, findings)
		}
	}
}
