package system

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// fileInGBK has % for a word in GBK.
const fileInGBK = `
global_defs {
	router_id %
	script_user root
}
drover { metrics 127.0.0.1:9650 }
vrrp_instance VI_% {
	interface eth%
	virtual_router_id 51
	virtual_ipaddress { 192.0.2.101 }
	notify "/bin/sh -c 'echo $0 $2 >>${_PWD}/told' %"
}
virtual_server_group % { 192.0.2.100 80 }
virtual_server group % {
	lb_algo rr
	lb_kind DR
	protocol TCP
	real_server 192.0.2.11 80 { MISC_CHECK { misc_path "/bin/true %" } }
}
`

// TestSlowEncodings: people and Prometheus can read the names of a file in GBK, and scripts get its
// bytes. Rules may begin with a byte-order mark.
func TestSlowEncodings(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	const gbk = "\xcd\xf8\xd5\xbe"
	c := newCluster(t, lab.Config{Mode: lab.DR, Family: lab.V4})

	folder := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}

	shows := func(command, want string) {
		t.Helper()

		eventually(t, limit, func() string {
			out := c.run(lab.Director, "sh "+write("command", command+" || true"))
			if !strings.Contains(out, want) || !utf8.ValidString(out) {
				return command + ": want UTF-8 with " + want + ":\n" + out
			}
			return ""
		})
	}

	c.direct(write("keepalived.conf", strings.ReplaceAll(fileInGBK, "%", gbk)))
	shows("drover status", "[网站]:tcp")
	shows("drover vrrp --json", "VI_网站")
	shows("curl -s 127.0.0.1:9650/metrics", `instance="VI_网站",interface="eth网站"`)
	shows("grep -q '"+gbk+" VI_"+gbk+"' "+folder+"/told && echo same", "same")

	rules := write("rules", "\ufeff-d -t 192.0.2.100:80 -r 192.0.2.11:80\r\n")
	shows("ipvsadm -R <"+rules+" && echo deleted", "deleted")
	c.run(lab.Director, "drover reload")
	shows("ipvsadm -Sn", "-r 192.0.2.11:80")
}
