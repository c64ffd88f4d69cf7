package datapath

import (
	"errors"
	"testing"
	"time"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// Times of bpf/forward/pause.h, in ms.
const (
	firstPause   = 5000
	longestPause = 640_000
	stallTime    = 500
	pauseCheck   = 250
)

// fallbackStatus returns what status would say of an interface at XDP.
func (r *rig) fallbackStatus(t *testing.T, index int) Interface {
	t.Helper()
	interfaces := []Interface{{Index: index, Hook: pins.XDP}}
	must.NoError(t, addFallbacks(interfaces, &r.objects.directorMaps))
	return interfaces[0]
}

// wantFallback compares why TC carries an interface's traffic; "" if it does not.
func (r *rig) wantFallback(t *testing.T, index int, why string) {
	t.Helper()
	got := r.fallbackStatus(t, index)
	if got.EffectiveWhy != why || (got.EffectiveHook == pins.TC) != (why != "") {
		t.Errorf("status has the hook %q because %q, want TC because %q", got.EffectiveHook, got.EffectiveWhy, why)
	}
}

// judge does what the tracepoints do.
func (r *rig) judge(t *testing.T, index int, failure directorFailure, errno unix.Errno, sent, dropped uint32) {
	t.Helper()
	s := directorSending{Ifindex: uint32(index), Failure: uint32(failure), Error: uint32(errno), Sent: sent, Dropped: dropped}
	_, err := r.objects.JudgeOne.Run(&ebpf.RunOptions{Context: s})
	must.NoError(t, err)
}

// wantSent sends datagrams of one flow to a server behind back, by the full path and then by a
// lane. A verdict of xdpPass means that TC gets them.
func (r *rig) wantSent(t *testing.T, when string, in int, verdict uint32) {
	t.Helper()
	request := families[0].request(lvs.UDP, routePort)
	if in != r.front {
		request.destination = backMAC
	}

	for range 3 {
		r.counted(map[string]uint64{"forward route": 1}, func() {
			if got, _ := r.receive(in, request.frame(t)); got != verdict {
				t.Errorf("%s: verdict %d, want %d", when, got, verdict)
			}
		})
	}
}

func TestPauseBacksOff(t *testing.T) {
	r := newScene(t)
	fail := func() { r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, unix.ENXIO, 0, 1) }

	for _, length := range []uint32{5, 10, 20, 40, 80, 160, 320, 640, 640} {
		r.wantSent(t, "before a failure", r.front, xdpRedirect)
		fail()
		fail() // a frame that was on its way
		r.wantSent(t, "after it", r.front, xdpPass)

		r.turn(length*1000 - 1)
		r.wantSent(t, "at the pause's end", r.front, xdpPass)
		r.turn(pauseCheck)
		r.wantFallback(t, r.back, "")
	}

	r.turn(longestPause)
	fail()
	r.turn(1500)
	want := Interface{
		Index: r.back, Hook: pins.XDP, EffectiveHook: pins.TC,
		EffectiveWhy: "sending by XDP failed: it has no transmit queue for XDP",
		Detail:       "XDP stays attached, and is tried again in 4 s",
	}
	if diff := cmp.Diff(want, r.fallbackStatus(t, r.back)); diff != "" {
		t.Errorf("after a long time without a failure (-want +got):\n%s", diff)
	}
}

func TestPauseForEveryError(t *testing.T) {
	for _, errno := range []unix.Errno{unix.EOPNOTSUPP, unix.ENETDOWN, unix.EINVAL, unix.EMSGSIZE, unix.EIO} {
		t.Run(unix.ErrnoName(errno), func(t *testing.T) {
			r := newScene(t)
			r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, errno, 0, 1)
			r.wantSent(t, "after the error", r.front, xdpPass)
		})
	}
}

func TestFullQueueIsNoFailure(t *testing.T) {
	r := newScene(t)
	for _, errno := range []unix.Errno{0, unix.ENOSPC, unix.ENOBUFS, unix.EBUSY} {
		r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, errno, 0, 16)
		r.turn(stallTime - 1)
		r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, errno, 0, 16)
		r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, 0, 16, 0)
		r.turn(stallTime)
		r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, errno, 1, 15)
		r.wantSent(t, "while frames get through", r.front, xdpRedirect)
	}

	r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, 0, 0, 1)
	r.turn(60_000)
	r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, 0, 0, 1)
	r.wantSent(t, "after two drops a minute apart", r.front, xdpRedirect)

	r.turn(stallTime)
	r.judge(t, r.back, directorFailureFAILED_REDIRECT_TO, 0, 0, 1)
	r.wantSent(t, "when none gets through", r.front, xdpPass)
	r.wantFallback(t, r.back, "sending by XDP failed: its transmit queue was stuck")
}

func TestFailedTX(t *testing.T) {
	r := newScene(t)
	r.flagDevice(t, 2, deviceTX|deviceTakes)
	r.wantSent(t, "at first", r.back, xdpTX)

	r.judge(t, r.back, directorFailureFAILED_TX, 0, 0, 1)
	r.wantSent(t, "after XDP_TX has failed", r.back, xdpRedirect)
	r.wantFallback(t, r.back, "")
	r.turn(firstPause)
	r.wantSent(t, "after the pause", r.back, xdpTX)

	r.flagDevice(t, 2, deviceTX)
	r.judge(t, r.back, directorFailureFAILED_TX, 0, 0, 1)
	r.wantSent(t, "if the card takes no redirects", r.back, xdpPass)
	r.wantFallback(t, r.back, "sending by XDP failed: its driver dropped frames")
}

// TestDriverWithoutRedirect: ixgbevf before Linux 6.3.
func TestDriverWithoutRedirect(t *testing.T) {
	r := newScene(t)
	r.flagDevice(t, 2, deviceTX|deviceTakes)
	r.judge(t, r.front, directorFailureFAILED_REDIRECT, unix.ENOSYS, 0, 1)

	r.wantSent(t, "to another card", r.front, xdpPass)
	r.wantSent(t, "by the same card", r.back, xdpTX)
	r.wantFallback(t, r.front, "sending by XDP failed: its driver can't redirect frames")
	r.turn(firstPause)
	r.wantSent(t, "after the pause", r.front, xdpRedirect)
}

// TestBondSendsBack: XDP sees the index of a port, and so do the tracepoints.
func TestBondSendsBack(t *testing.T) {
	r := newScene(t)
	port := rigLink(t, "port", backMAC)
	must.NoError(t, r.objects.XdpPorts.Put(uint32(port), uint32(r.back)))
	r.flagDevice(t, 2, deviceTX|deviceTakes|deviceHasPorts)

	r.wantSent(t, "in by its port", port, xdpTX)
	r.wantSent(t, "in by another card", r.front, xdpRedirect)

	r.judge(t, port, directorFailureFAILED_REDIRECT_TO, unix.ENETDOWN, 0, 1)
	r.wantSent(t, "after a redirect between its ports has failed", port, xdpPass)
	r.wantFallback(t, r.back, "sending by XDP failed: it was down")
}

// TestStuckQueue runs the tracepoints with a real driver: a tap's queue fills if nobody reads it.
func TestStuckQueue(t *testing.T) {
	const queueLength = 4

	r, ends := refusingScene(t, 4096)
	r.traceRefusals(t)
	tap := &netlink.Tuntap{
		LinkAttrs: netlink.LinkAttrs{Name: "tap"}, Mode: netlink.TUNTAP_MODE_TAP,
		Flags: netlink.TUNTAP_NO_PI, Queues: 1, NonPersist: true,
	}
	must.NoError(t, netlink.LinkAdd(tap))
	t.Cleanup(func() { tap.Fds[0].Close() })
	must.NoError(t, errors.Join(netlink.LinkSetTxQLen(tap, queueLength), netlink.LinkSetUp(tap)))

	index := links.Device(t, "tap").Attrs().Index
	f := families[0]
	must.NoError(t, netlink.RouteAdd(&netlink.Route{LinkIndex: index, Dst: netlink.NewIPNet(f.server.AsSlice())}))
	permanent(t, index, f.server.String(), serverMAC(2))
	r.describe(3, index, backMAC)

	frame := f.request(lvs.UDP, routePort).frame(t)
	for range queueLength {
		r.sendCounted(t, ends[frontName], frame, "forward route")
	}
	r.sendCounted(t, ends[frontName], frame, "drop device")
	r.wantFallback(t, index, "")

	r.turn(stallTime)
	r.sendCounted(t, ends[frontName], frame, "drop device")
	r.wantFallback(t, index, "sending by XDP failed: its transmit queue was stuck")
}

// traceRefusals attaches the tracepoints until the test ends.
func (r *rig) traceRefusals(t *testing.T) {
	t.Helper()

	err := traceRefusals(&r.objects.directorMaps, func(_ string, l link.Link) error {
		t.Cleanup(func() { must.NoError(t, l.Close()) })
		return nil
	})
	if errors.Is(err, ebpf.ErrNotSupported) {
		t.Skip(err)
	}

	must.NoError(t, err)
}

func TestRemaining(t *testing.T) {
	for _, row := range []struct {
		name               string
		began, length, now uint32
		want               time.Duration
	}{
		{"never", 0, 0, 0, 0},
		{"running", 100, 5000, 1100, 4 * time.Second},
		{"just over", 100, 5000, 5100, 0},
		{"across the clock's wrap", 1<<32 - 1000, 5000, 1000, 3 * time.Second},
		{"begun by a CPU with a later time", 1025, 5000, 1000, 5025 * time.Millisecond},
	} {
		if got := remaining(row.began, row.length, row.now); got != row.want {
			t.Errorf("%s: %v, want %v", row.name, got, row.want)
		}
	}
}
