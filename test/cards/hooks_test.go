//go:build kernel61

package cards

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// checkHooks compares the model with the way that packets take, and with what status says.
func (drover) checkHooks(s *site, want Hooks) {
	err := retry(func() error { // after a link's reset, XDP may pause its sending
		return s.checkPaths(want)
	})
	if err != nil {
		s.Error(err)
	}

	if got := s.reportedHooks(); got != want {
		s.Errorf("status has the hooks %+v, want %+v", got, want)
	}
}

// checkPaths compares the paths of the client's packets and, with NAT, of the replies. A pause can hit either alone.
func (s *site) checkPaths(want Hooks) error {
	client, server := side{"client", s.front}, side{"server", s.back}

	if err := s.checkPath(client, server, want.Path()); err != nil {
		return err
	}
	if s.layout.Mode != lab.NAT {
		return nil
	}
	return s.checkPath(server, client, s.layout.ReplyPath(want))
}

func (s *site) checkPath(from, to side, want Path) error {
	got, err := s.observePath(from, to)
	if err == nil && got != want {
		return fmt.Errorf("the %s's packets take the path %+v, want %+v", from.host, got, want)
	}
	return err
}

func (s *site) reportedHooks() (hooks Hooks) {
	var status struct {
		Interfaces []struct {
			Name          string
			Hook          Hook
			EffectiveHook Hook `json:"effective_hook"` // since 0.5.0
		}
	}
	must.NoError(s.T, json.Unmarshal([]byte(s.run(s.director, "drover datapath status --json")), &status))

	for _, i := range status.Interfaces {
		if i.Name == s.front {
			hooks.Front = cmp.Or(i.EffectiveHook, i.Hook)
		}
		if i.Name == s.back {
			hooks.Back = cmp.Or(i.EffectiveHook, i.Hook)
		}
	}
	return hooks
}

// xdpWarning matches the kernel's only sign that a driver has refused to detach a program.
var xdpWarning = regexp.MustCompile(`WARNING:.*xdp.*`)

// checkKernelLog fails the test if the kernel has warned about XDP since the last call.
func checkKernelLog(t *testing.T) {
	t.Helper()
	log := make([]byte, 1<<20)
	length := must.Get(unix.Klogctl(unix.SYSLOG_ACTION_READ_CLEAR, log))

	if warning := xdpWarning.Find(log[:length]); warning != nil {
		t.Errorf("the kernel has logged: %s", warning)
	}
}

// The datagrams of observePath. No other frame is that long meanwhile.
const (
	probes    = 10
	probeSize = 1000
)

// A side is a host, and the director's interface towards it.
type side struct{ host, device string }

// observePath finds the hooks without asking Drover. A packet socket gets a frame after XDP and before TC, and never
// one that XDP sends. A frame that XDP has balanced and hands to TC no longer has its sender's MAC.
func (s *site) observePath(from, to side) (Path, error) {
	received, sent := s.capture(from.device), s.capture(to.device)
	defer unix.Close(received)
	defer unix.Close(sent)

	if err := s.echo(slices.Repeat([]int{probeSize}, probes)...); err != nil {
		return Path{}, err
	}

	const destination, source = 0, 6 // offsets in a frame
	return Path{
		In:  hookOf(countProbes(received, source, s.link(from.host, "eth0").Attrs().HardwareAddr)),
		Out: hookOf(countProbes(sent, destination, s.link(to.host, "eth0").Attrs().HardwareAddr)),
	}, nil
}

// hookOf returns the hook that explains how many probes a packet socket has got.
func hookOf(captured int) Hook {
	switch captured {
	case 0:
		return XDP
	case probes:
		return TC
	default:
		return Hook(fmt.Sprintf("%d of %d at TC", captured, probes))
	}
}

// capture opens a packet socket on one of the director's interfaces.
func (s *site) capture(device string) (socket int) {
	all := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ALL))
	index := s.link(s.director, device).Attrs().Index

	socket = in(s.network, s.director, func() (int, error) {
		return unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	})
	must.NoError(s.T, unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 4<<20))
	must.NoError(s.T, unix.Bind(socket, &unix.SockaddrLinklayer{Protocol: all, Ifindex: index}))
	return socket
}

// countProbes reads a packet socket empty, and counts the probes that have a MAC at an offset.
func countProbes(socket, offset int, mac net.HardwareAddr) (count int) {
	frame := make([]byte, probeSize)
	for {
		length, err := unix.Read(socket, frame)
		if err != nil {
			return count
		}
		if length == probeSize && slices.Equal(frame[offset:offset+len(mac)], mac) {
			count++
		}
	}
}
