package datapath

import (
	"net"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestVirtualMAC: a connection's frames for a virtual router's MAC address are taken while this
// host is its MASTER, and left to the host otherwise, as on a segment that floods they would be
// forwarded twice.
func TestVirtualMAC(t *testing.T) {
	r := newScene(t)
	index := uint32(links.Device(t, frontName).Attrs().Index)
	var word uint64
	must.NoError(t, r.objects.IngressMacs.Lookup(index, &word))

	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		in := f.request(p, routePort)
		r.wants("the interface's own", r.front, in.frame(t), xdpRedirect, f.toServer(in, lvs.DirectRoute).frame(t))

		for _, last := range []byte{1, 2} {
			virtual := in
			virtual.destination = net.HardwareAddr{0, 0, 0x5e, 0, last, 51}
			r.passes("BACKUP", r.front, virtual.frame(t))
			must.NoError(t, r.objects.IngressMacs.Put(index, word|ingressVirtual))
			r.wants("MASTER", r.front, virtual.frame(t), xdpRedirect, f.toServer(virtual, lvs.DirectRoute).frame(t))
			r.wants("MASTER, the interface's own", r.front, in.frame(t), xdpRedirect, f.toServer(in, lvs.DirectRoute).frame(t))

			foreign := in
			foreign.destination = net.HardwareAddr{0, 0, 0x5e, 0, 3, 51}
			r.passes("MASTER, another machine's", r.front, foreign.frame(t))
			must.NoError(t, r.objects.IngressMacs.Put(index, word))
		}
	})
}
