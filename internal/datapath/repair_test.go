package datapath

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestTrashIsForgotten: a server that spent two minutes in the trash without connections starts from zero, whether or
// not a command has emptied the trash meanwhile.
func TestTrashIsForgotten(t *testing.T) {
	r := newRig(t, 64)
	server := at("198.51.100.10:80")
	must.NoError(t, addBoth(r.table, ruleKey, server))
	r.held(ruleKey)
	must.NoError(t, r.table.DeleteDestination(ruleKey, server.Addr))
	r.expireAll()

	for _, slot := range r.table.trash.slots {
		r.table.dests.at(slot).Removed -= trashTime
	}

	must.NoError(t, r.table.AddDestination(ruleKey, server))
	if got := r.figures(ruleKey); got != (figures{}) {
		t.Errorf("figures %+v, want none", got)
	}
}

// TestSwitchesAreSetAgain: a changing command switches forwarding on lo back on after ip_forward was set to 0.
// Unloading restores the earlier values.
func TestSwitchesAreSetAgain(t *testing.T) {
	stubPrograms(t)
	mountedFolder(t)
	links.AddVeth(t, frontName, "peer")
	must.NoError(t, writeSettings(map[string]string{"net/ipv4/ip_forward": "1"}))

	_, err := Load(Options{Interfaces: []string{frontName}, Connections: minConnections})
	must.NoError(t, err)
	must.NoError(t, writeSettings(map[string]string{"net/ipv4/ip_forward": "0"}))

	table, err := Open(true)
	must.NoError(t, err)
	during, err := sysctl.Get(loopback.Sysctls[0])
	must.NoError(t, err)
	must.NoError(t, table.Close())
	must.NoError(t, Unload())

	after, err := sysctl.Get(loopback.Sysctls[0])
	must.NoError(t, err)
	if diff := cmp.Diff([2]string{"1", "0"}, [2]string{during, after}); diff != "" {
		t.Errorf("forwarding on lo: with a table open, unloaded (-want +got):\n%s", diff)
	}
}

// TestInterfaceMovedAway: an interface that moved to another network namespace counts as deleted, and blocks neither
// reading nor changing the data path.
func TestInterfaceMovedAway(t *testing.T) {
	stubPrograms(t)
	mountedFolder(t)
	links.AddVeth(t, frontName, "front_peer")
	links.AddVeth(t, backName, "back_peer")

	_, err := Load(Options{Interfaces: []string{frontName, backName}, Connections: minConnections})
	must.NoError(t, err)
	var there netns.NsHandle
	in := links.Other(t)
	in(func() { there, err = netns.Get() })
	must.NoError(t, err)
	defer there.Close()

	must.NoError(t, netlink.LinkSetNsFd(links.Device(t, frontName), int(there)))

	table, err := Open(true)
	if err != nil {
		t.Fatalf("open to change: %v", err)
	}

	must.NoError(t, table.Close())
	status, err := ReadStatus()
	must.NoError(t, err)

	want := []Interface{{Name: backName, Index: links.Device(t, backName).Attrs().Index, Mode: pins.ModeGeneric, Hook: pins.TC, Why: pins.VirtualDevice.String()}}
	want[0].EffectiveHook = want[0].Hook
	want[0].EffectiveWhy = want[0].Why
	if diff := cmp.Diff(want, status.Interfaces); diff != "" {
		t.Errorf("interfaces (-want +got):\n%s", diff)
	}

	must.NoError(t, Unload())
	in(func() {
		front := Interface{Index: links.Device(t, frontName).Attrs().Index}
		place, err := pins.FindTC(pins.TCHook{Name: entryHook.filter(), To: front, Ingress: true}, "/none")
		if err != nil || place.Attached || len(place.Before) > 0 {
			t.Errorf("the interface that was moved away still runs %+v (%v)", place, err)
		}
	})
}
