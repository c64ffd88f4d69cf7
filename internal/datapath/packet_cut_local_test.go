package datapath

import (
	"net/netip"
	"testing"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// atEgress runs an egress program on a frame that the host sends, and returns the resulting frame.
func (r *rig) atEgress(program *ebpf.Program, frame []byte) []byte {
	r.t.Helper()
	run := ebpf.RunOptions{Data: frame, DataOut: make([]byte, 2048)}
	_, err := program.Run(&run)
	must.NoError(r.t, err)
	return run.DataOut
}

// TestFragmentsOfLocalServer: the host fragments a NAT server's reply before Drover sees it. Each
// fragment gets the VIP.
func TestFragmentsOfLocalServer(t *testing.T) {
	r := newRig(t, 4096)
	r.table.network = new(nexthop.Resolver)
	defer r.table.network.Close()

	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		server := f.destination(serverPort, lvs.Masquerade, 1)
		server.Addr = netip.AddrPortFrom(f.director(), serverPort)
		r.addService(f.service(p, masqPort), server)
		r.receive(r.front, f.request(p, masqPort).frame(t))

		reply := f.reply(p).snat(server.Addr)
		reply.payload = pattern(300)

		want := reply.snat(netip.AddrPortFrom(f.vip, masqPort)).fragments(t, cuts...)
		for i, frame := range reply.fragments(t, cuts...) {
			sameBytes(t, "a fragment", want[i], r.atEgress(r.borrowed.programsAtTC(t).LeaveByInterface, frame))
		}
	})
}

// TestFragmentsOfLocalClient: once it knows the MTU, a client on the director sends fragments into lo.
func TestFragmentsOfLocalClient(t *testing.T) {
	r := newScene(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		in := f.datagram(p, masqPort)
		in.source = make([]byte, 6)
		in.destination = make([]byte, 6)

		want := f.toServer(in, lvs.Masquerade).fragments(t, cuts...)
		for i, frame := range in.fragments(t, cuts...) {
			sameBytes(t, "a fragment", want[i], r.atEgress(r.borrowed.programsAtTC(t).LeaveByLo, frame))
		}
	})
}
