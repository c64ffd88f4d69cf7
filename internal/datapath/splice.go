package datapath

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/cilium/ebpf/features"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// spliceFlags are the settings that make a service's connections splices: see bpf/splice/splice_state.h.
const spliceFlags = lvs.SynProxy | lvs.ProxyProtocol

const (
	adjustProxied = 0x1   // ADJUST_PROXIED
	stepHeader    = 4     // STEP_HEADER: from this step on, a splice knows its server's numbers
	synAckRows    = 16384 // SYN_ACKS
)

// Lend passes the data path a packet in which to repeat the SYN proxy's overdue SYNs and SYN-ACKs
// (bpf/splice/overdue.h). Nothing is sent if none is overdue. Lend takes no lock, and returns
// fs.ErrNotExist if no data path is loaded.
func Lend() error {
	own, err := ownFolder()
	if err != nil {
		return err
	}

	egress, err := ebpf.LoadPinnedProgram(own.Pin(programPrefix+tcName(tcProgLeaveByInterface)), nil)
	if err != nil {
		return fmt.Errorf("lend a packet: %w", err)
	}
	defer egress.Close()

	return lend(egress)
}

// lend shows the program of the egress hook an empty IP packet, which no device sends.
func lend(egress *ebpf.Program) error {
	var frame [60]byte
	binary.BigEndian.PutUint16(frame[12:], unix.ETH_P_IP)
	if _, err := egress.Run(&ebpf.RunOptions{Data: frame[:]}); err != nil {
		return fmt.Errorf("lend a packet: %w", err)
	}
	return nil
}

// requireSynCookies returns an error if the kernel lacks the cookie helpers, without which the code
// for splices does not load. It leaves other errors to that load.
func requireSynCookies() error {
	if errors.Is(features.HaveProgramHelper(ebpf.XDP, asm.FnTcpRawGenSyncookieIpv4), ebpf.ErrNotSupported) {
		return errors.New("syn_proxy and proxy_protocol need a kernel with CONFIG_SYN_COOKIES")
	}
	return nil
}

// bypassesSynProxy reports whether the service has the SYN proxy, and the server's replies would not pass it.
func (s *stagedService) bypassesSynProxy(d *directorDest) bool {
	return lvs.ServiceFlags(s.desired.Flags)&lvs.SynProxy != 0 &&
		(!lvs.Forwarding(d.Forwarding).Translates() || d.Flags&destLocal != 0)
}

// spliceOf returns what a peer needs to take over the entry with that index and state word. It is zero if both sides
// use the same numbers, as they do after a PROXY header alone.
func (v *view) spliceOf(index uint32, state uint64) lvs.Splice {
	if state&stateSpliced == 0 || index >= uint32(v.splices.len()) {
		return lvs.Splice{}
	}

	x := v.splices.at(index)
	if uint64(x.Generation) != generationOf(state) || x.Step < stepHeader || x.Adjust.Flags&adjustProxied == 0 {
		return lvs.Splice{}
	}

	a := x.Adjust
	return lvs.Splice{
		Seq:         a.Seq,
		Timestamp:   a.Stamp,
		ClientShift: a.ClientShift,
		ServerShift: a.ServerShift,
		MSS:         max(a.Mss, 1),
	}
}

// adjustmentOf returns the adjustment of a peer's connection. Its handshake is over, so it needs no other fields.
func adjustmentOf(s lvs.Splice) directorAdjustment {
	return directorAdjustment{
		Seq:         s.Seq,
		Stamp:       s.Timestamp,
		ClientShift: s.ClientShift,
		ServerShift: s.ServerShift,
		Mss:         s.MSS,
		Flags:       adjustProxied,
	}
}
