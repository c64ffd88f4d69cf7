package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// definedTrackers begins the file of a test. Each tracker has a weight.
const definedTrackers = `vrrp_script s { script /bin/false ; weight -60 ; } ; track_file f { file /f ; weight 2 ; } ; track_file one { file /f ; } ; ` +
	`vrrp_track_process p { process p ; weight 5 ; } ; bfd_instance b { neighbor_ip 192.0.2.9 ; weight 5 ; } ; `

// loadLines loads a text in which " ; " stands for a line break, and so does the blank after a brace.
func loadLines(t *testing.T, text string) *Config {
	t.Helper()
	c, _ := loadText(t, strings.NewReplacer(" ; ", "\n", "{ ", "{\n").Replace(text))
	return c
}

func routerWith(name, lines string) string {
	return fmt.Sprintf("vrrp_instance %s { interface eth0 ; virtual_router_id %d ; virtual_ipaddress { 192.0.2.100 ; } ; %s ; } ; ",
		name, name[0], lines)
}

func groupWith(lines string) string {
	return routerWith("B", "") + "vrrp_sync_group G { group { A ; B ; } ; " + lines + " ; } ; "
}

func TestIgnoredTrackers(t *testing.T) {
	t.Parallel()

	const (
		all     = "track_script { s ; } ; track_file { f ; one ; } ; track_process { p ; } ; track_bfd { b ; } ; track_interface { eth1 weight 5 ; }"
		inGroup = " of A: a weight has no effect in a sync group: set weight 0, or sync_group_tracking_weight"
		owner   = " of A: a weight has no effect with priority 255: set weight 0"
		server  = "virtual_server 192.0.2.100 80 { protocol TCP ; real_server 192.0.2.11 80 { %s ; } ; }"
	)

	for name, row := range map[string]struct {
		text string
		want []string
	}{
		"a wrong VIP":         {routerWith("A", "virtual_ipaddress_excluded { 192.0.2.1000 ; }"), []string{`address 192.0.2.1000 is ignored: "drover config check" says why`}},
		"a misspelt instance": {"vrrp_instanse A { interface eth0 ; }", []string{"vrrp_instanse is an unknown keyword"}},
		"all count":           {routerWith("A", all), nil},
		"sync group":          {routerWith("A", all) + groupWith(""), []string{"track_script s" + inGroup, "track_file f" + inGroup, "track_bfd b" + inGroup}},
		"owner": {
			routerWith("A", "priority 255 ; "+all),
			[]string{"track_interface eth1" + owner, "track_script s" + owner, "track_file f" + owner, "track_bfd b" + owner, "track_process p" + owner},
		},
		"owner, weight 0":         {routerWith("A", "priority 255 ; track_process { p weight 0 ; } ; track_script { s weight 0 ; }"), nil},
		"a group with weights":    {routerWith("A", all) + groupWith("sync_group_tracking_weight"), nil},
		"the group tracks it too": {routerWith("A", "track_script { s ; }") + groupWith("track_script { s ; }"), nil},
		"the group tracks others": {
			routerWith("A", "track_file { f ; }") + groupWith("track_file { one ; } ; track_interface { f ; }"), []string{"track_file f" + inGroup},
		},
		"undefined": {
			routerWith("A", "track_script { x ; y ; } ; track_bfd { x ; }"),
			[]string{
				"track_script x: no such vrrp_script is defined before this line", "track_script y: no such vrrp_script is defined before this line",
				"track_bfd x: no such bfd_instance for VRRP is defined before this line",
			},
		},
		"wrong words": {
			routerWith("A", "track_script { s t ; s weight ; }"),
			[]string{`track_script s: "t": expected weight N`, "track_script s: weight: expected a number"},
		},
		"twice":           {routerWith("A", "track_script { s ; s ; }"), nil},
		"an empty block":  {routerWith("A", "track_script { }"), nil},
		"no block":        {routerWith("A", "track_script s"), []string{"track_script s: expected the names in a block { ... }"}},
		"misspelt":        {routerWith("A", "track_scirpt { s ; } ; priorty 5"), []string{"track_scirpt is an unknown keyword in vrrp_instance"}},
		"misplaced":       {routerWith("A", "") + "track_script { s ; }", []string{"track_script is an unknown keyword"}},
		"own interface":   {routerWith("A", "track_interface { eth0 ; }"), nil},
		"not even as own": {routerWith("A", "dont_track_primary ; track_interface { eth0 ; }"), []string{"track_interface eth0 of A: it has dont_track_primary"}},
		"a group without members": {
			"vrrp_sync_group G { group { X ; } ; track_script { s ; } ; }", []string{"track_script s: vrrp_sync_group G has no instances"},
		},
		"no such member": {"track_group T { group { X ; } ; }", []string{"track_group T: vrrp_instance X does not exist"}},
		"no such track_group": {
			"static_ipaddress { 192.0.2.5 dev eth0 track_group T ; }", []string{"track_group T: it is not defined before this line"},
		},
		"track_group in an instance": {
			routerWith("A", "virtual_routes { 198.51.100.0/24 dev eth0 track_group T ; }"), []string{"track_group T: it is for static addresses, routes and rules"},
		},
		"a check that works":  {fmt.Sprintf(server, "FILE_CHECK { track_file f ; }"), nil},
		"an incomplete check": {fmt.Sprintf(server, "FILE_CHECK { track_file x ; }"), []string{`FILE_CHECK is ignored: "drover config check" says why`}},
		"a missing program":   {fmt.Sprintf(server, "MISC_CHECK { misc_path /no/such ; }"), []string{`MISC_CHECK is ignored: "drover config check" says why`}},
	} {
		var got []string
		for _, l := range loadLines(t, definedTrackers+row.text).LeftOut {
			got = append(got, l.Reason)
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
