package datapath

import (
	"errors"
	"net/netip"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestRulesFollowInterface: an interface that is late, or created again, must not get its hook without its rules.
func TestRulesFollowInterface(t *testing.T) {
	stubPrograms(t)
	mountedFolder(t)
	links.AddVeth(t, "lan", "lan_peer")
	must.Get(Load(Options{Interfaces: []string{"lan", "wan"}, Connections: minConnections, Await: true}))

	must.NoError(t, With(true, func(table *Table) error {
		deny := func(name string) lvs.AccessRule {
			return lvs.AccessRule{Deny: true, Source: netip.MustParsePrefix("203.0.113.0/24"), Interface: name}
		}
		return errors.Join(
			table.setAccessRules([]lvs.AccessRule{deny("lan"), deny("wan")}),
			table.SetMarks([]lvs.MarkRule{{Value: 1, Mask: 1, Interface: "wan"}}),
		)
	}))

	for _, notice := range []func(){
		func() { must.Get(Reconcile()) },
		func() { must.Get(Load(Options{Interfaces: []string{"wan"}})) },
	} {
		wantRuleInterfaces(t, "lan", "wan")
		links.AddVeth(t, "wan", "wan_peer")
		notice()

		lan := links.Device(t, "lan")
		wan := links.Device(t, "wan")
		wantRuleIndexes(t, lan.Attrs().Index, wan.Attrs().Index, wan.Attrs().Index)
		must.NoError(t, netlink.LinkDel(wan))
	}
}

func wantRuleInterfaces(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	must.NoError(t, With(false, func(table *Table) error {
		rules, err := table.AccessRules()
		for _, rule := range rules {
			got = append(got, rule.Interface)
		}
		return err
	}))

	if !slices.Equal(got, want) {
		t.Errorf("the access rules name %q, want %q", got, want)
	}
}

// wantRuleIndexes compares what the programs read: the access rules' indexes, and then the mark rules'.
func wantRuleIndexes(t *testing.T, want ...int) {
	t.Helper()
	var got []int
	note := func(index *uint32) { got = append(got, int(*index)) }
	must.NoError(t, With(false, func(table *Table) error {
		return errors.Join(table.eachAccessInterface(note), table.eachMarkInterface(note))
	}))

	if !slices.Equal(got, want) {
		t.Errorf("the rules have the indexes %v, want %v", got, want)
	}
}
