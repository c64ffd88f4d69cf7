package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const siteInGBK = "\xcd\xf8\xd5\xbe" // 网站

// TestNamesInGBK: names become UTF-8 and still refer to each other. Everything else keeps its bytes.
func TestNamesInGBK(t *testing.T) {
	t.Parallel()

	c, findings := loadText(t, strings.ReplaceAll(`
global_defs {
	router_id %
	lvs_sync_daemon eth0 inst %
}
vrrp_script % { script "/bin/true %" }
track_file % {
	file /%
	weight 0
}
vrrp_track_process % { process % }
bfd_instance % { neighbor_ip 192.0.2.2 }
vrrp_sync_group % { group { % B } }
vrrp_instance % {
	interface eth0
	virtual_router_id 1
	authentication {
		auth_type PASS
		auth_pass %
	}
	virtual_ipaddress { 192.0.2.100 }
	track_script { % } track_file { % } track_process { % } track_bfd { % }
}
vrrp_instance B {
	interface eth0
	virtual_router_id 2
	virtual_ipaddress { 192.0.2.101 }
}
virtual_server_group % { 192.0.2.100 80 }
virtual_server group % {
	lb_algo rr
	lb_kind DR
	protocol TCP
	real_server 192.0.2.11 80 { FILE_CHECK { track_file % } BFD_CHECK { name % } }
}`, "%", siteInGBK))
	if len(findings) > 0 {
		t.Fatal(findings)
	}

	v := &c.VRRP
	server := &c.VirtualServers[0]
	for i, name := range []string{
		c.Global.RouterID, c.Global.Sync.Instance, v.Scripts[0].Name, v.Files[0].Name, v.Processes[0].Name, c.BFD[0].Name,
		v.Groups[0].Name, v.Groups[0].Members[0], v.Instances[0].Name, server.Group,
	} {
		if name != "网站" {
			t.Errorf("name %d is %q", i, name)
		}
	}

	want := []string{siteInGBK, siteInGBK, "/" + siteInGBK, siteInGBK, "[" + siteInGBK + "]:tcp", "B", siteInGBK}
	got := []string{v.Scripts[0].Script.Command[1], v.Instances[0].Auth.Password, v.Files[0].Path, c.Written("网站"), c.Written(server.Name), c.Written("B"), v.Instances[0].WrittenName}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("bytes (-want +got):\n%s", diff)
	}

	var shown strings.Builder
	if err := c.WriteJSON(&shown); err != nil || strings.Contains(shown.String(), `\ufffd`) {
		t.Errorf("%v: %s", err, &shown)
	}
}

func TestNamesStayDifferent(t *testing.T) {
	t.Parallel()

	c, _ := loadText(t, "~LST(N, "+siteInGBK+", 网站, \xfc, \xfd, \\xfd) vrrp_instance $N { }")
	var got []string
	for _, i := range c.VRRP.Instances {
		got = append(got, i.Name)
	}

	if diff := cmp.Diff([]string{`\xcd\xf8\xd5\xbe`, "网站", `\xfc`, `\xfd~`, `\xfd`}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestControlCharacterInName: a name can't steer the terminal, but scripts get it as it was written.
func TestControlCharacterInName(t *testing.T) {
	t.Parallel()

	for written, want := range map[string]string{"a\x1b[2J": `a\x1b[2J`, "网\u009b": `网\x9b`, "\xe9\a": `\xe9\x07`} {
		c, _ := loadText(t, "global_defs {\nrouter_id "+written+"\n}\n")
		if got := c.Global.RouterID; got != want || c.Written(got) != written {
			t.Errorf("%q: shown as %q and written as %q, want %q", written, got, c.Written(got), want)
		}
	}
}
