package vrrpconf_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/test/must"
)

func TestUnicastSettingsWithoutPeersWarn(t *testing.T) {
	t.Parallel()

	const instance = "vrrp_instance V {\ninterface eth0\nvirtual_router_id 1\n%s\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n"

	for _, row := range []struct {
		name, settings string
		warns          bool
	}{
		{"multicast", "mcast_src_ip 192.0.2.1", false},
		{"a peer", "unicast_peer {\n192.0.2.2\n}", false},
		{"an empty list of peers", "unicast_peer {\n}", true},
		{"only a source", "unicast_src_ip 192.0.2.1", true},
		{"only a check of sources", "check_unicast_src", true},
		{"FAULT without peers", "unicast_src_ip 192.0.2.1\nunicast_fault_no_peer", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			_, findings, err := config.Load(writeFile(t, fmt.Sprintf(instance, row.settings)), config.Options{})
			must.NoError(t, err)

			if warns := strings.Contains(fmt.Sprint(findings), "adverts go by multicast"); warns != row.warns {
				t.Errorf("warns: got %t, want %t; findings: %v", warns, row.warns, findings)
			}
		})
	}
}
