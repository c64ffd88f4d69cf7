package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// TestChanges: each row has the words that tell its changes since 0.2.0 apart.
func TestChanges(t *testing.T) {
	t.Parallel()

	const script = "vrrp_script s { script /bin/true ; } ; "
	process := func(lines string) string { return "vrrp_track_process p { " + lines + " ; }" }
	vip := func(line string) string { return routerWith("A", "virtual_ipaddress_excluded { "+line+" ; }") }
	server := func(pool, lines string) string {
		return fmt.Sprintf("track_file f { file /f ; } ; virtual_server 192.0.2.100 80 { %s ; real_server 192.0.2.11 80 { %s ; } ; }", pool, lines)
	}
	for text, want := range map[string][]string{
		routerWith("A", ""): nil,
		script:              {"does not run"},
		script + routerWith("A", "track_script { s ; }"):                         {"waits for the first"},
		script + routerWith("A", "track_script { s weight 0 reverse ; }"):        {"waits for the first"},
		script + routerWith("A", "track_script { s weight 5 ; }"):                nil,
		script + routerWith("A", "track_script { s weight 5 reverse ; }"):        {"the sign"},
		script + routerWith("A", "priority 255 ; track_script { s weight 5 ; }"): {"ignored with priority 255", "does not run"},
		routerWith("A", "track_interface { eth1 weight 5 ; }") + groupWith(""):   {"applies the weight"},
		"track_file f { file /f ; } ; " + routerWith("A", "track_file { f ; }"):  {"number at its start"},
		process("process p"):                                                                         {"missing process means FAULT", "ps -e"},
		process("process p ; weight 0 ; full_command"):                                               nil,
		process("process p -x ; weight 1"):                                                           {"match exactly"},
		process("process p -x ; weight 1 ; param_match initial"):                                     {"swapped"},
		process("process p -x ; weight 1 ; param_match partial"):                                     {"swapped"},
		"track_group T { }":                                                                          {"static address"},
		routerWith("A", "unicast_src_ip 192.0.2.1 ; unicast_peer { 192.0.2.2 ; }"):                   {"until the host has"},
		routerWith("A", "unicast_peer { 192.0.2.2 ; }"):                                              nil,
		routerWith("A", "mcast_src_ip 192.0.2.1"):                                                    nil,
		routerWith("A", "use_vmac"):                                                                  nil,
		routerWith("A", "use_vmac ; virtual_ipaddress_excluded { 192.0.2.9 dev eth0 ; }"):            {"moves to the VMAC"},
		routerWith("A", "notify /bin/true ; notify_master /bin/true"):                                {"not killed"},
		routerWith("A", "virtual_routes { 198.51.100.0/24 dev eth0 ; }"):                             {"protocol 68"},
		vip("192.0.2.9 dev eth1"):                                                                    {"no_track"},
		vip("192.0.2.9 dev eth0 ; 192.0.2.8 dev eth1 no_track ; 2001:db8::1"):                        nil,
		vip("192.0.2.9/24"):                                                                          {"brd"},
		vip("192.0.2.9/24 brd + ; 192.0.2.8/24 brd 192.0.2.255 ; 2001:db8::1/64 preferred_lft 1000"): nil,
		vip("2001:db8::1/64"):                                                                        {"deprecated"},
		"static_rules { table 7 priority 7 ; }":                                                      {"protocol 68"},
		"static_rules { table 7 protocol 9 ; } ; static_routes { 198.51.100.0/24 dev e proto 9 ; }":  {"16384"},
		"drover { webhook generic http://192.0.2.9/ ; }":                                             {"redirect"},
		server("", "REDIS_CHECK { }"):                                                                nil,
		server("", "REDIS_CHECK { request PING ; receive PONG ; }"):                                  {"whole answer"},
		server("", "FILE_CHECK { track_file f ; }"):                                                  {"from the start"},
		server("quorum_down /bin/true", ""):                                                          {"more cases", "not killed"},
		server("", "notify_up /bin/true"):                                                            {"more cases", "not killed"},
		server("", "notify_down /bin/true"):                                                          {"more cases", "not killed"},
	} {
		c := loadLines(t, text)
		got := slices.DeleteFunc(c.Changes("0.2.0"), isAboutConsole)
		for i := range max(len(got), len(want)) {
			if len(got) != len(want) || !strings.Contains(got[i].Reason, want[i]) {
				t.Errorf("%s:\ngot  %v\nwant %q", text, got, want)
				break
			}
		}

		if got := slices.DeleteFunc(c.Changes("0.3.0"), isAboutConsole); (len(got) == 1) != strings.Contains(fmt.Sprint(want), "more cases") {
			t.Errorf("%s: since 0.3.0: %v", text, got)
		}
	}
}

func isAboutConsole(f syntax.Finding) bool { return strings.Contains(f.Reason, "the console hangs up") }

func TestChangesOfConsole(t *testing.T) {
	t.Parallel()

	const service = "virtual_server 192.0.2.77 80 { real_server 192.0.2.11 80 { } ; } ; "
	for text, want := range map[string]bool{
		service: true,
		service + routerWith("A", "virtual_ipaddress { 192.0.2.77 ; }"): false,
		routerWith("A", "virtual_ipaddress_excluded { 192.0.2.9 ; }"):   true,
	} {
		if got := loadLines(t, text).Changes("0.4.0"); slices.ContainsFunc(got, isAboutConsole) != want {
			t.Errorf("%s: got %v", text, got)
		}
	}
}

func TestChangesOfRegistries(t *testing.T) {
	t.Parallel()
	c := &Config{VirtualServers: []VirtualServer{{Discover: []*Template{{}}}}}
	if got := c.Changes("0.3.0"); len(got) != 1 || got[0].Keyword != "discover" {
		t.Errorf("got %v", got)
	}
}

func TestChangesByVersion(t *testing.T) {
	t.Parallel()

	c := &Config{newEffects: []parse.NewEffect{{Keyword: "k", Release: "0.4.0", Effect: "it acts"}}}
	for version, changes := range map[string]bool{"0.3.0": true, "0.3.12+abc": true, "0.4.0": false, "0.10.0": false, "1.0.0": false, "": false} {
		var want []syntax.Finding
		if changes {
			want = []syntax.Finding{{Severity: syntax.Warning, Keyword: "k", Reason: "unlike in " + version + ", it acts", Advice: true}}
		}
		if diff := cmp.Diff(want, c.Changes(version)); diff != "" {
			t.Errorf("%q (-want +got):\n%s", version, diff)
		}
	}
}
