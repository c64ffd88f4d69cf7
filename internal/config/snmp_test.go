package config_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/lvs"
)

func TestSNMP(t *testing.T) {
	for lines, c := range map[string]struct {
		want     config.SNMP
		on       bool
		shown    string
		findings []string
	}{
		"enable_snmp_keepalived": {want: config.SNMP{VRRP: true}, on: true, shown: "SNMP VRRP"},
		"enable_snmp_checker":    {want: config.SNMP{Checker: true}, on: true, shown: "SNMP checker"},
		"enable_snmp_rfcv2":      {want: config.SNMP{RFCv2: true}, on: true, shown: "SNMP RFCv2"},
		"enable_snmp_rfcv3":      {want: config.SNMP{RFCv3: true}, on: true, shown: "SNMP RFCv3"},
		"enable_snmp_rfc":        {want: config.SNMP{RFCv2: true, RFCv3: true}, on: true},
		"enable_traps":           {want: config.SNMP{Traps: true}, shown: "SNMP traps"},
		"snmp_rs_stats_update_interval 2\nsnmp_vs_stats_update_interval 3": {want: config.SNMP{Refresh: 2 * time.Second}},
		"snmp_socket": {findings: []string{"snmp_socket: expected one socket, such as /var/agentx/master"}},
		"snmp_socket /a\nsnmp_socket /b": {
			want: config.SNMP{Socket: "/a"}, shown: "SNMP socket", findings: []string{"snmp_socket: it is already set: this one is ignored"},
		},
		"snmp_socket a/b": {want: config.SNMP{Socket: "a/b"}, findings: []string{`snmp_socket: "a/b": expected a path from /, or tcp:HOST:PORT`}},
	} {
		got, findings := configtest.Load(t, "global_defs {\n"+lines+"\n}\n")
		if diff := cmp.Diff([]any{c.want, c.on, c.findings}, []any{got.Global.SNMP, got.Global.SNMP.On(), findings}); diff != "" {
			t.Errorf("%s (-want +got):\n%s", lines, diff)
		}
		configtest.Shows(t, got, c.shown)
	}
}

func TestDefaults(t *testing.T) {
	c, _ := configtest.Load(t, "virtual_server 192.0.2.1 80 {\nlvs_method DR\nprotocol TCP\nweight 4\nretry 2\nvirtualhost outer\n"+
		"real_server 192.0.2.11 80 {\nalpha\nwarmup 3\n}\n}\n")
	v := &c.VirtualServers[0]
	want := config.CheckDefaults{Retry: 2, HasRetry: true, Delay: time.Minute, Timeout: 5 * time.Second, VirtualHost: "outer"}
	if got := v.Defaults(); got != (config.ServerDefaults{CheckDefaults: want, Destination: lvs.Destination{Forwarding: lvs.DirectRoute, Weight: 4}, Protocol: lvs.TCP, Family: lvs.IPv4}) {
		t.Errorf("the virtual server: %+v", got)
	}

	want.Alpha = true
	want.Warmup = 3 * time.Second
	want.VirtualHost = ""
	want.HasWarmup = true
	if got := v.DefaultsOf(&v.RealServers[0]); got != want {
		t.Errorf("the real server: %+v, want %+v", got, want)
	}
}

// SNMP numbers the files by their order.
func TestTrackFilesKeepTheirOrder(t *testing.T) {
	c, _ := configtest.Load(t, "track_file b {\nfile /b\n}\ntrack_file a {\nfile /a\n}\n")
	if files := c.VRRP.Files; files[0].Name != "b" || files[1].Name != "a" {
		t.Errorf("%+v", files)
	}
}
