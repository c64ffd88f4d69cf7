package announce

import (
	"testing"

	"github.com/vishvananda/netlink"
)

func TestNewLink(t *testing.T) {
	base := &netlink.Dummy{LinkAttrs: netlink.LinkAttrs{Index: 7}}
	v := VMAC{Name: "v0", MAC: [6]byte{0, 0, 0x5e, 0, 1, 51}}
	l := v.newLink(base)
	if l.Type() != "macvlan" || l.Attrs().HardwareAddr.String() != "00:00:5e:00:01:33" || l.Attrs().ParentIndex != 7 {
		t.Errorf("a VMAC: got %+v", l)
	}

	v.IPVLAN = "vepa"
	if l, ok := v.newLink(base).(*netlink.IPVlan); !ok || l.Flag != netlink.IPVLAN_FLAG_VEPA || l.Name != "v0" || l.HardwareAddr != nil {
		t.Errorf("an ipvlan: got %+v", l)
	}
}
