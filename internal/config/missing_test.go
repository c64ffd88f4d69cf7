package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// TestMissingInterfaces: keepalived 2.2.7 warns of these lines. It also warns of the VMAC, which the director creates.
func TestMissingInterfaces(t *testing.T) {
	t.Parallel()

	const file = `static_ipaddress { 192.0.2.7 dev no1 }
static_routes { 203.0.113.0/24 dev no2 }
vrrp_instance V { interface no3
	track_interface { no4 }
	virtual_ipaddress { 192.0.2.100 dev no5 }
	virtual_routes { 203.0.113.0/25 dev no6 }
	virtual_rules { iif no7 table 4 priority 5 }
	virtual_router_id 51
	use_vmac own
	virtual_ipaddress_excluded { 192.0.2.101 dev own }
	track_interface { eth1 }
}
garp_group { interface no13
	garp_interval 1 }
`

	for more, severity := range map[string]syntax.Severity{"": syntax.Warning, "global_defs { dynamic_interfaces }": syntax.Note} {
		c, findings := loadText(t, file+more)
		if c.lacksInterface != (more == "") {
			t.Errorf("with %q: lacksInterface is %v", more, c.lacksInterface)
		}

		var lines []int
		for _, f := range findings {
			if f.Severity == severity && strings.Contains(f.Reason, "has no interface") {
				lines = append(lines, f.At.Line)
			}
		}

		if want := []int{1, 2, 3, 4, 5, 6, 7, 13}; !slices.Equal(lines, want) {
			t.Errorf("with %q: lines %v, want %v: %v", more, lines, want, findings)
		}
	}
}

func instanceWith(lines string) string {
	return "vrrp_instance V {\ninterface eth0\nvirtual_router_id 5\n" + lines + "\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n"
}

func TestMissingPeers(t *testing.T) {
	t.Parallel()

	for lines, want := range map[string]int{
		"unicast_src_ip 192.0.2.1":                        StatusFindings,
		"unicast_peer {\n}":                               StatusFindings,
		"unicast_src_ip 192.0.2.1\nunicast_fault_no_peer": StatusFine,
	} {
		file := writeFile(t, instanceWith(lines))
		_, theirs := runKeepalived(t, file)
		if said, ours := runDrover(t, file); ours != want || theirs != want {
			t.Errorf("%q: exit status %d, keepalived's %d, want %d: %v", lines, ours, theirs, want, said)
		}
	}
}

// TestStrictGARP: in strict mode keepalived answers an advert of lower priority with no gratuitous ARP.
func TestStrictGARP(t *testing.T) {
	t.Parallel()

	for lines, want := range map[string]int{"strict_mode": 0, "lower_prio_no_advert": 5} {
		c, _ := loadText(t, instanceWith(lines))
		if c.VRRP.Instances[0].GARP.LowerRepeat != want || !c.VRRP.Instances[0].LowerNoAdvert {
			t.Errorf("%s: %+v, want %d messages and no advert", lines, c.VRRP.Instances[0], want)
		}
	}
}

// TestMissingProgram: with alpha, a server whose check can't be run stays down.
func TestMissingProgram(t *testing.T) {
	t.Parallel()

	const server = "real_server 192.0.2.11 80 { MISC_CHECK { misc_path /not/there } }"
	c, _ := loadText(t, "virtual_server 192.0.2.100 80 { "+server+" }\nvirtual_server 192.0.2.101 80 { alpha\n"+server+" }")
	if checks := c.VirtualServers[0].RealServers[0].Checks; len(checks) != 0 {
		t.Errorf("without alpha: %+v, want no check", checks)
	}

	checks := c.VirtualServers[1].RealServers[0].Checks
	if len(checks) != 1 || !checks[0].StartDown || checks[0].Misc.Refused == "" {
		t.Errorf("with alpha: %+v, want a check that always fails", checks)
	}
}
