package vrrpconf_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// TestKeepalived23: lines that keepalived 2.3.3 accepts have their effect, and are no errors.
func TestKeepalived23(t *testing.T) {
	t.Parallel()

	checksum := func(v *vrrpconf.VRRP) any { return v.Instances[0].ChecksumAsV2 }
	vmac := func(v *vrrpconf.VRRP) any { return v.Instances[0].VMAC.Name }
	route := func(v *vrrpconf.VRRP) any { return strings.Join(v.Instances[0].Routes[0].Args[3:], " ") }
	routes := func(options string) string { return "virtual_routes {\n198.51.100.0/24 dev eth0 " + options + "\n}" }
	const global = "global_defs {\nv3_checksum_as_v2\n}"
	for _, c := range []struct {
		before, inside string
		get            func(*vrrpconf.VRRP) any
		want           string
	}{
		{
			"vrrp_script s {\nscript /bin/true\ninterval 0.25\ntimeout 1.5\n}", "track_script {\ns\n}",
			func(v *vrrpconf.VRRP) any { return fmt.Sprint(v.Scripts[0].Interval, v.Scripts[0].Timeout) }, "250ms 1.5s",
		},
		{"", `notify "/bin/true \x41BC"`, func(v *vrrpconf.VRRP) any { return v.Instances[0].Notify.Any.Command[1] }, "ABC"},
		{global, "", checksum, "true"},
		{global, "v3_checksum_as_v2 off", checksum, "false"},
		{"", "v3_checksum_as_v2", checksum, "true"},
		{"", "timer_expired_backup 200", checksum, "false"},
		{"", "use_vmac name group netlink_notify_msg group 5", vmac, "group"},
		{"", "use_vmac group 5 v0", vmac, "v0"},
		{"", "use_vmac group", vmac, "group"},
		{"", "use_ipvlan name bridge 192.0.2.1 group 5", vmac, "bridge"},
		{"", routes("rtt lock 300ms congctl lock cubic rto_min lock 1s rttvar 1s"), route, "rtt lock 300ms congctl lock cubic rto_min 1s rttvar 1s"},
		{"", routes("metric 010 mtu lock 1400 hoplimit 5"), route, "metric 10 mtu lock 1400 hoplimit 5"},
	} {
		text := c.before + "\nvrrp_instance A {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n192.0.2.100\n}\n" + c.inside + "\n}\n"
		conf, findings, err := config.Load(writeFile(t, text), config.Options{})
		if err != nil || slices.ContainsFunc(findings, func(f syntax.Finding) bool { return f.Severity == syntax.Error }) {
			t.Errorf("%v, %v in:\n%s", err, findings, text)
		} else if got := fmt.Sprint(c.get(&conf.VRRP)); got != c.want {
			t.Errorf("got %s, want %s from:\n%s", got, c.want, text)
		}
	}
}

// TestBFDHopLimit: a note says that keepalived's default for IPv6 does not work with routers.
func TestBFDHopLimit(t *testing.T) {
	t.Parallel()

	for lines, want := range map[string]bool{
		"2001:db8::1": true, "2001:db8::1\nhoplimit 255": false, "2001:db8::1\nhoplimit 64": false, "2001:db8::1\nmultihop": false, "192.0.2.1": false,
	} {
		_, findings, err := config.Load(writeFile(t, "bfd_instance b {\nneighbor_ip "+lines+"\n}\n"), config.Options{})
		if err != nil || strings.Contains(fmt.Sprint(findings), "set hoplimit 255") != want {
			t.Errorf("%q: %v, %v; want the note: %v", lines, findings, err, want)
		}
	}
}
