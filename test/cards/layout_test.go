package cards

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A printed seed repeats a layout only while Draw stays as it is.
func TestDrawRepeats(t *testing.T) {
	want := []string{
		"Linux 6.12, virtio, bridge, out by virtio, MTU 1500, tun v4: pull a port",
		"Linux 6.1, vmxnet3, active-backup, MTU 9000, dr v4: pull a port",
	}

	got := []string{Draw(1).String(), Draw(2).String()}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestDrawFitsTheMachine(t *testing.T) {
	for seed := range uint64(1000) {
		l := Draw(seed)

		if l.Kernel == Draw(seed+1).Kernel {
			t.Errorf("seeds %d and %d have the same kernel", seed, seed+1)
		}
		if l.Bond != NoBond && l.Back == l.Card {
			t.Errorf("seed %d needs three cards of a model: %v", seed, l)
		}
		if l.Event == ChangeQueues && (l.Card == VMXNet3 || l.Card == E1000E) {
			t.Errorf("seed %d changes queues that are fixed: %v", seed, l)
		}
		if l.FinalMTU() > l.MTU && (l.Card == VMXNet3 || l.Back == VMXNet3) {
			t.Errorf("seed %d raises the MTU of vmxnet3: %v", seed, l)
		}
	}
}

// The layouts of one soak give each card every choice, and take every path on both kernels.
func TestDrawCovers(t *testing.T) {
	seen := map[string]map[string]bool{}
	note := func(what string, values ...any) {
		if seen[what] == nil {
			seen[what] = map[string]bool{}
		}
		seen[what][fmt.Sprintln(values...)] = true
	}

	for seed := range uint64(200) {
		l := Draw(seed)
		note("kernel", l.Card, l.Kernel)
		note("bond", l.Card, l.Bond)
		note("VLANs", l.Card, l.VLANs)
		note("bridge", l.Card, l.Bridge)
		note("MTU", l.Card, l.MTU)
		note("mode", l.Card, l.Mode)
		note("family", l.Card, l.Family)
		note("event", l.Card, l.Event)
		note("back", l.Back)
		note("path", l.Kernel, l.HooksAtLoad().Path())
	}

	got := map[string]int{}
	for what, values := range seen {
		got[what] = len(values)
	}
	want := map[string]int{
		"kernel": 8, "bond": 12, "VLANs": 8, "bridge": 8, "MTU": 8, "mode": 12, "family": 8,
		"event": 10, "back": 5, "path": 6,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("combinations (-want +got):\n%s", diff)
	}
}

func TestModel(t *testing.T) {
	for _, row := range []struct {
		name          string
		layout        Layout
		atLoad, after Hooks
	}{
		{"a bond of igb", Layout{Card: IGB, Bond: LACP, MTU: Standard}, Hooks{XDP, XDP}, Hooks{XDP, XDP}},
		{"igb gets jumbo frames", Layout{Card: IGB, MTU: Standard, Event: ChangeMTU}, Hooks{XDP, XDP}, Hooks{TC, TC}},
		{"igb loses them", Layout{Card: IGB, MTU: Jumbo, Event: ChangeMTU}, Hooks{TC, TC}, Hooks{TC, TC}},
		{"jumbo virtio on 6.1", Layout{Kernel: "6.1", Card: Virtio, MTU: Jumbo}, Hooks{TC, TC}, Hooks{TC, TC}},
		{"jumbo virtio on 6.12", Layout{Kernel: "6.12", Card: Virtio, MTU: Jumbo}, Hooks{TC, TC}, Hooks{TC, TC}},
		{
			"virtio gets jumbo frames",
			Layout{Kernel: "6.12", Card: Virtio, MTU: Standard, Event: ChangeMTU},
			Hooks{XDP, XDP},
			Hooks{XDP, XDP},
		},
		{"VLANs, and a card", Layout{Card: IGB, VLANs: true, Back: IGB, MTU: Standard}, Hooks{TC, XDP}, Hooks{TC, XDP}},
		{"VLANs at XDP", Layout{Card: IGB, VLANs: true, VLANXDP: true, MTU: Standard}, Hooks{XDP, XDP}, Hooks{XDP, XDP}},
		{
			"a bridge on one of them",
			Layout{Card: IGB, VLANs: true, VLANXDP: true, Bridge: true, MTU: Standard},
			Hooks{TC, XDP},
			Hooks{TC, XDP},
		},
		{"a bridge", Layout{Card: Virtio, Bridge: true, MTU: Standard}, Hooks{TC, TC}, Hooks{TC, TC}},
		{"cards without XDP", Layout{Card: VMXNet3, Back: E1000E, MTU: Standard}, Hooks{TC, TC}, Hooks{TC, TC}},
	} {
		t.Run(row.name, func(t *testing.T) {
			got := []Hooks{row.layout.HooksAtLoad(), row.layout.HooksAfterEvent()}
			if diff := cmp.Diff([]Hooks{row.atLoad, row.after}, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestModelOfReplies(t *testing.T) {
	for _, row := range []struct {
		name   string
		layout Layout
		want   Path
	}{
		{"two cards", Layout{Card: IGB, Back: Virtio, MTU: Standard}, Path{XDP, XDP}},
		{"to a card without XDP", Layout{Card: E1000E, Back: Virtio, MTU: Standard}, Path{XDP, TC}},
		{"from a card without XDP", Layout{Card: IGB, Back: E1000E, MTU: Standard}, Path{TC, TC}},
		{"from VLAN to VLAN", Layout{Card: IGB, VLANs: true, VLANXDP: true, MTU: Standard}, Path{XDP, XDP}},
		{"from a card to a VLAN", Layout{Card: IGB, VLANs: true, VLANXDP: true, Back: Virtio, MTU: Standard}, Path{XDP, TC}},
	} {
		if got := row.layout.ReplyPath(row.layout.HooksAtLoad()); got != row.want {
			t.Errorf("%s: the replies take the path %+v, want %+v", row.name, got, row.want)
		}
	}
}
