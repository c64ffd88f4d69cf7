package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestProcess(t *testing.T) {
	t.Parallel()

	const usual = " /tmp/k.data /tmp/k.stats 0 0 false"
	for _, c := range []struct{ text, flag, want, finding string }{
		{"", "", usual, ""},
		{"use_pid_dir", "", "/run/keepalived/keepalived.pid" + usual, ""},
		{"instance a", "", "/run/keepalived/keepalived_a.pid" + usual, ""},
		{"instance a;instance b", "", "/run/keepalived/keepalived_a.pid" + usual, "already set"},
		{"instance ../a", "", usual, "not a path"},
		{"net_namespace ..", "", usual, "not a path"},
		{"global_defs { data_use_instance }", "", usual, ""},
		{"net_namespace n;instance a;global_defs { data_use_instance }", "", "/run/keepalived/n/keepalived_a.pid /tmp/k.n_a.data /tmp/k.stats 0 0 false", ""},
		{"net_namespace n;net_namespace_ipvs m", "m", "/run/keepalived/m/keepalived.pid" + usual, ""},
		{"net_namespace n;net_namespace_ipvs", "", "/run/keepalived/n/keepalived.pid" + usual, "another network namespace"},
		{"net_namespace_ipvs", "", usual, ""},
		{"global_defs {;vrrp_priority -20;checker_priority 19;bfd_rt_priority 99;vrrp_rt_priority 1;bfd_no_swap;}", "", " /tmp/k.data /tmp/k.stats -20 99 true", ""},
		{"global_defs { checker_priority 5 }", "", usual, ""},
		{"global_defs { vrrp_priority 100 }", "", usual, "-20 to 19"},
		{"global_defs { vrrp_rt_priority 0 }", "", usual, "1 to 99"},
		{"global_defs { startup_script_timeout 0 }", "", usual, "1 to 1000"},
		{"global_defs { shutdown_script /absent }", "", usual, "shutdown_script: /absent"},
	} {
		conf, findings, err := Load(writeFile(t, strings.ReplaceAll(c.text, ";", "\n")), Options{Namespace: c.flag})
		if err != nil {
			t.Fatal(err)
		}

		p := &conf.Global.Process
		got := fmt.Sprintf("%s %s %s %d %d %v",
			p.PIDFile(), p.DumpPath("/tmp/k.data"), p.DumpPath("/tmp/k.stats"), p.Nice, p.RealTime, p.NoSwap)
		if got != c.want || (len(findings) == 0) != (c.finding == "") || !strings.Contains(fmt.Sprint(findings), c.finding) {
			t.Errorf("%q: got %q and %v, want %q and %q", c.text, got, findings, c.want, c.finding)
		}
	}
}
