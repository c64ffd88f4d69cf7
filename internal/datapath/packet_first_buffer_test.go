package datapath

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// receiveSplit runs XDP on a frame with only its first bytes in the first buffer, as mlx5 does at a large MTU. If XDP
// passes it, TC gets it next, as in the kernel.
func (r *rig) receiveSplit(t *testing.T, ifindex int, frame []byte, first int) (verdict uint32, out []byte) {
	t.Helper()

	atXDP := ebpf.RunOptions{
		Data:    frame,
		DataOut: make([]byte, len(frame)+1024),
		Context: xdpContext{DataEnd: uint32(first), IngressIfindex: uint32(ifindex)},
	}

	verdict, err := r.objects.DroverXdp.Run(&atXDP)
	if errors.Is(err, unix.EINVAL) {
		t.Skip("before Linux 6.18, a test run can't choose the length of the first buffer")
	}

	must.NoError(t, err)
	if verdict != xdpPass {
		return verdict, atXDP.DataOut
	}

	atTC := ebpf.RunOptions{
		Data:    atXDP.DataOut,
		DataOut: make([]byte, len(frame)+1024),
		Context: skbContext{IngressIfindex: uint32(ifindex), Ifindex: uint32(ifindex)},
	}

	verdict, err = r.borrowed.programsAtTC(t).TakeFromXdp.Run(&atTC)
	must.NoError(t, err)
	return asXDP[int32(verdict)], atTC.DataOut
}

// TestFirstBuffer: wherever the first buffer ends, a frame is balanced, guarded and counted like a whole one.
func TestFirstBuffer(t *testing.T) {
	r := newScene(t)
	stranger := func(f family) netip.Addr { return f.client.Next() }
	var rules []lvs.AccessRule
	for _, f := range families {
		rules = append(rules, lvs.AccessRule{Deny: true, Source: netip.PrefixFrom(stranger(f), f.client.BitLen())})
	}
	setRules, err := r.table.PrepareAccessRules(rules)
	must.NoError(t, err)
	must.NoError(t, setRules())

	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		route := f.request(p, routePort)
		masq := f.request(p, masqPort)
		reply := f.reply(p)
		ssh := f.request(p, sshPort)
		refused := f.request(p, emptyPort)
		established := f.request(p, routePort)
		established.flags = "A"
		denied := f.request(p, routePort)
		denied.from = netip.AddrPortFrom(stranger(f), clientPort)

		for _, row := range []struct {
			outcome string
			by      int
			in, out []byte
			verdict uint32
		}{
			{"forward route", r.front, route.frame(t), f.toServer(route, lvs.DirectRoute).frame(t), xdpRedirect},
			{"forward route", r.front, established.frame(t), f.toServer(established, lvs.DirectRoute).frame(t), xdpRedirect},
			{"forward masq_in", r.front, masq.frame(t), f.toServer(masq, lvs.Masquerade).frame(t), xdpRedirect},
			{"forward masq_out", r.back, reply.frame(t), f.toClient(reply).frame(t), xdpRedirect},
			{"answer unreachable", r.front, refused.frame(t), f.answer(t, refused, f.unreachable).frame(t), xdpRedirect},
			{"pass not_ours", r.front, ssh.frame(t), ssh.frame(t), xdpPass},
			{"drop access", r.front, denied.frame(t), nil, xdpDrop},
		} {
			outcomes := r.outcomes()
			for first := ethernetHeader; first <= len(row.in) && !t.Failed(); first++ {
				what := fmt.Sprintf("%s, %d bytes first", row.outcome, first)
				verdict, out := r.receiveSplit(t, row.by, row.in, first)
				if verdict != row.verdict || row.out != nil && !bytes.Equal(out, row.out) {
					t.Errorf("%s: verdict %d, want %d; frame (-want +got):\n%s",
						what, verdict, row.verdict, cmp.Diff(row.out, out))
				}

				outcomes = r.countedSince(outcomes, map[string]uint64{row.outcome: 1})
			}

			r.turn(receiptTime) // also renews the allowance of ICMP answers
		}
	})
}

// receiptTime is RECEIPT_TIME of bpf/hook/receipt.h, in ms.
const receiptTime = 1000

// TestMissedFrames: TC forwards what never met XDP, and status then names TC. What XDP has passed takes the path once.
func TestMissedFrames(t *testing.T) {
	r := newScene(t)
	attachAtIngress(t, r.borrowed.programsAtTC(t).TakeFromXdp, frontName)
	front := listen(t, frontName+"_peer")
	back := listen(t, backName+"_peer")

	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		in := f.request(p, masqPort)
		must.NoError(t, unix.Send(front, in.frame(t), 0))
		wantFrames(t, back, f.toServer(in, lvs.Masquerade).frame(t))
	})

	r.wantFallback(t, r.front, "its driver hides frames from XDP")

	attachForTest(t, r.objects.DroverXdp, frontName)
	must.NoError(t, forgetMissedFrames(r.objects.Cards))

	host := listen(t, frontName)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		before := r.outcomes()["pass not_ours"]
		ssh := f.request(p, sshPort).frame(t)
		after := f.request(p, masqPort)
		must.NoError(t, unix.Send(front, ssh, 0))
		wantFrames(t, host, ssh)

		// Once a later frame has left, the first has been through TC.
		r.flagDevice(t, 2, 0)
		must.NoError(t, unix.Send(front, after.frame(t), 0))
		wantFrames(t, back, f.toServer(after, lvs.Masquerade).frame(t))
		if n := r.outcomes()["pass not_ours"] - before; n != 1 {
			t.Errorf("a frame for the host is counted %d times", n)
		}
	})

	r.wantFallback(t, r.front, "")
}

// TestNoBorrowedReceipt: a frame that XDP has missed can't reach the host with the receipt of a similar one.
func TestNoBorrowedReceipt(t *testing.T) {
	r := newScene(t)
	f := families[0]
	attachAtIngress(t, r.borrowed.programsAtTC(t).TakeFromXdp, frontName)
	front := listen(t, frontName+"_peer")
	back := listen(t, backName+"_peer")
	in := f.request(lvs.UDP, masqPort)

	for name, similar := range map[string][]byte{
		"too long for its frame": changed(in.frame(t), ethernetHeader+2, 0x05, 0),
		"for another machine":    changed(in.frame(t), 0, 2, 0, 0, 0, 0, 0x77),
	} {
		r.passes(name, r.front, similar)
		must.NoError(t, unix.Send(front, in.frame(t), 0))
		wantFrames(t, back, f.toServer(in, lvs.Masquerade).frame(t))
	}
}

// TestForgedMarkInLaterBuffer: TC trusts a note, so XDP must drop a forged one that it can't parse, too.
func TestForgedMarkInLaterBuffer(t *testing.T) {
	r := newScene(t)
	r.flagDevice(t, 2, 0)
	verdict, handed := r.receive(r.front, families[0].request(lvs.UDP, routePort).frame(t))
	if verdict != xdpPass {
		t.Fatalf("verdict %d: the frame is not handed to TC", verdict)
	}

	r.counted(map[string]uint64{"drop forged": 1}, func() { r.receiveSplit(t, r.front, handed, ethernetHeader) })
}
