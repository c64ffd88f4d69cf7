//go:build kernel61

package cards

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// TestVLANXDP takes a bond of igb, which strips tags by default, through the life of --vlan-xdp.
func TestVLANXDP(t *testing.T) {
	addNodes(t, "drover")
	layout := Layout{Card: IGB, Bond: LACP, VLANs: true, MTU: Standard, Mode: lab.NAT, Family: lab.V4}
	s := newSite(t, layout, "drover")
	ports := s.uplinks[0].cables
	const turnOn = "drover datapath load --vlan-xdp"

	step := func(name string, hook Hook, strips bool, commands ...string) {
		t.Log(name)
		for _, command := range commands {
			s.run(s.director, command)
		}

		must.NoError(t, s.awaitLinks())
		must.NoError(t, s.checkTCP())
		must.NoError(t, s.checkUDP())
		drover{}.checkHooks(s, Hooks{hook, hook})

		if suggests := strings.Contains(s.run(s.director, "drover datapath status"), turnOn); suggests != (hook == TC) {
			t.Errorf("%s: status suggests --vlan-xdp: %t", name, suggests)
		}
		for _, port := range ports {
			if s.strips(port.name) != strips {
				t.Errorf("%s: %s strips tags: %t", name, port.name, !strips)
			}
		}
	}

	drover{}.serve(s)
	step("without the flag", TC, true)
	step("with it", XDP, false, turnOn)
	step("after an upgrade", XDP, false, "drover datapath upgrade --force")
	step("stripping is back", TC, true, "ethtool -K "+ports[0].name+" rxvlan on", "ethtool -K "+ports[1].name+" rxvlan on")
	step("after status's advice", XDP, false, turnOn)
	step("switched off", TC, true, turnOn+"=false")

	s.ip(s.director, "link set %s type vlan reorder_hdr off", s.front)
	if text := s.run(s.director, "drover datapath status"); !strings.Contains(text, s.front+" keeps VLAN tags") {
		t.Errorf("with reorder_hdr off, status says:\n%s", text)
	}
	step("after the advice on reorder_hdr", TC, true, "ip link set "+s.front+" type vlan reorder_hdr on")

	s.run(s.director, turnOn+" --hook auto --interface "+s.uplinks[0].name)
	s.run(s.director, "drover datapath unload")
	if !s.strips(ports[0].name) {
		t.Error("the unload leaves stripping off")
	}
	checkKernelLog(t)
}

func (s *site) strips(card string) bool {
	return strings.Contains(s.run(s.director, "ethtool -k "+card), "rx-vlan-offload: on")
}
