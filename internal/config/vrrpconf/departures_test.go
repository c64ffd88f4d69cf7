package vrrpconf_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
)

func TestDepartures(t *testing.T) {
	t.Parallel()

	const (
		trackers = "vrrp_script s {;script /bin/true;};vrrp_script f {;script /bin/true;init_fail;};vrrp_track_process p {;process nginx;};"
		instance = "vrrp_instance V {;interface eth0;virtual_router_id 1;"
		vip      = "virtual_ipaddress {;192.0.2.100;};"
	)

	for _, c := range []struct {
		name, lines string
		want        []string // the line's number, counted from the first of lines, and the note's last word
	}{
		{"plain", vip + "track_script {;s;}", nil},
		{"VMAC", "use_vmac;virtual_ipaddress {;192.0.2.100/24;}", []string{"1 MASTER", "1 arp_filter"}},
		{"subnet, named once", "virtual_ipaddress {;192.0.2.100/24;192.0.2.101/24;}", []string{"2 promote_secondaries"}},
		{"subnet with the keyword", "promote_secondaries;virtual_ipaddress {;192.0.2.100/24;}", nil},
		{"IPv6", "virtual_ipaddress {;fe80::100/64;2001:db8::100/64;}", []string{"3 subnet"}},
		{"no_accept", vip + "no_accept", []string{"-2 pass"}},
		{"routes", vip + "virtual_routes {;203.0.113.0/25 via 192.0.2.9 dev eth0;203.0.113.128/25 dev eth0;}", []string{"5 18", "6 link"}},
		{"routes that say it all", vip + "virtual_routes {;203.0.113.0/24 dev eth0 scope global protocol 18;}", nil},
		{"init_fail", vip + "track_script {;f;}", []string{"5 result"}},
		{"dont_track_primary", vip + "dont_track_primary", []string{"-2 fault"}},
		{"unicast", vip + "unicast_src_ip 192.0.2.1;unicast_peer {;192.0.2.2;}", []string{"-2 address"}},
		{"unicast with track_src_ip", vip + "unicast_src_ip 192.0.2.1;unicast_peer {;192.0.2.2;};track_src_ip", nil},
		{"priority changes", vip + "notify_priority_changes", []string{"-2 priority"}},
		{"owner", vip + "priority 255", []string{"-2 MASTER"}},
		{"rule", vip + "virtual_rules {;table 7 priority 7;}", []string{"5 18"}},
		{"trackers", vip + "track_script {;s weight 5 reverse;};track_process {;p;}", []string{"5 reload", "8 second"}},
	} {
		conf, _, err := config.Load(writeFile(t, strings.ReplaceAll(trackers+instance+c.lines+";};", ";", "\n")), config.Options{})
		if err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, f := range conf.VRRP.Departures() {
			got = append(got, fmt.Sprint(f.At.Line-strings.Count(trackers+instance, ";"), f.Reason[strings.LastIndex(f.Reason, " "):]))
		}

		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}
