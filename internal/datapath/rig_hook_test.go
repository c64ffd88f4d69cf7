package datapath

import (
	"errors"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// atTC reports whether a test's rigs use the TC hook, as they do below TestSlowAtTC. Otherwise they use XDP.
func atTC(t testing.TB) bool { return strings.HasPrefix(t.Name(), "TestSlowAtTC/") }

// xdpContext is struct xdp_md of linux/bpf.h.
type xdpContext struct {
	Data, DataEnd, DataMeta                uint32
	IngressIfindex, RxQueueIndex, EgressIf uint32
}

// skbContext is the beginning of struct __sk_buff.
type skbContext struct {
	_                       [9]uint32
	IngressIfindex, Ifindex uint32
	_                       [9]uint32
	DataEnd                 uint32 // bytes in the linear part; 0: all
}

// asXDP translates the verdicts of TC (linux/pkt_cls.h). Any other becomes xdpAborted.
var asXDP = map[int32]uint32{-1: xdpPass, 2: xdpDrop, 7: xdpRedirect}

const (
	shortestSKB = ethernetHeader + 40 // test runs at TC want a whole IP header in the linear part
	longestSKB  = 3500                // and that part, with its overhead, in one page
)

// receive runs the entry program on a frame as if it arrived on an interface, and returns the verdict and the resulting
// frame.
func (r *rig) receive(ifindex int, frame []byte) (verdict uint32, out []byte) {
	r.t.Helper()
	verdict, out, err := r.run(ifindex, frame, false)
	must.NoError(r.t, err)
	return verdict, out
}

// run is receive. At TC, summed gives the packet a network card's sum (CHECKSUM_COMPLETE), and the kernel returns
// EBADMSG unless that sum is still right afterwards. It does so for answers too, although they have given the sum up.
func (r *rig) run(ifindex int, frame []byte, summed bool) (verdict uint32, out []byte, err error) {
	options := ebpf.RunOptions{Data: frame, DataOut: make([]byte, len(frame)+1024)}
	if r.tc != nil {
		verdict, err = r.runAtTC(&options, uint32(ifindex), summed)
		if !errors.Is(err, unix.EINVAL) || len(frame) >= shortestSKB && len(frame) <= longestSKB {
			return asXDP[int32(verdict)], options.DataOut, err
		}
		// This kernel makes no socket buffer of such a frame. XDP takes it, so that the test can go on.
	}

	options.Flags = 0
	options.Context = xdpContext{DataEnd: uint32(len(frame)), IngressIfindex: uint32(ifindex)}
	verdict, err = r.objects.DroverXdp.Run(&options)

	return verdict, options.DataOut, err
}

// runAtTC tries the hardest packet first. Older kernels refuse non-linear ones, and the oldest the sum too.
func (r *rig) runAtTC(options *ebpf.RunOptions, ifindex uint32, summed bool) (verdict uint32, err error) {
	var sum uint32
	if summed {
		sum = unix.BPF_F_TEST_SKB_CHECKSUM_COMPLETE
	}

	for _, try := range []struct{ linear, flags uint32 }{{shortestSKB, sum}, {0, sum}, {0, 0}} {
		if r.linear {
			try.linear = 0
		}

		options.Flags = try.flags
		options.Context = skbContext{IngressIfindex: ifindex, Ifindex: ifindex, DataEnd: try.linear}

		verdict, err = r.tc.DroverTc.Run(options)
		if !errors.Is(err, unix.EINVAL) {
			break
		}
	}

	return verdict, err
}

// isAnswer reports whether the director has made a frame itself: only those leave with a TTL of 64.
func isAnswer(frame []byte) bool {
	if len(frame) < shortestSKB {
		return false
	}
	ip := frame[ethernetHeader:]
	return ip[0]>>4 == 4 && ip[8] == 64 || ip[0]>>4 == 6 && ip[7] == 64
}
