package realserver

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"github.com/mdlayher/packet"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// newQuietServer returns the Config of a DR server with the quiet ports 80 and 443, in a new network namespace.
func newQuietServer(t *testing.T) Config {
	cfg := newServer(t)
	return Config{VIPs: []netip.Addr{v4.vip, v6.vip}, Record: cfg.Record, QuietPorts: []uint16{80, 443}}
}

// A wire is the far end of eth0. It sends segments as a client behind a director, and reads the server's answers.
type wire struct {
	t    *testing.T
	conn *packet.Conn
	eth0 *netlink.LinkAttrs
}

func newWire(t *testing.T) *wire {
	t.Helper()

	eth0 := links.Device(t, "eth0").Attrs()
	peer := links.Device(t, "eth0_peer")
	err := netlink.LinkSetUp(peer)
	for _, f := range families {
		err = errors.Join(err,
			netlink.RouteAdd(&netlink.Route{LinkIndex: eth0.Index, Dst: vipAddr(f.client).IPNet}),
			netlink.NeighAdd(&netlink.Neigh{LinkIndex: eth0.Index, IP: f.client.AsSlice(), HardwareAddr: []byte{2, 0, 0, 0, 0, 1}, State: netlink.NUD_PERMANENT}))
	}

	must.NoError(t, err)
	conn, err := packet.Listen(&net.Interface{Index: peer.Attrs().Index}, packet.Raw, unix.ETH_P_ALL, nil)
	must.NoError(t, err)
	t.Cleanup(func() { conn.Close() })

	return &wire{t, conn, eth0}
}

func (w *wire) send(f family, to netip.Addr, tcp layers.TCP) {
	w.t.Helper()

	header := ip(f, f.client, to, layers.IPProtocolTCP, 0)
	must.NoError(w.t, tcp.SetNetworkLayerForChecksum(header.(gopacket.NetworkLayer)))
	data := frame(w.t, f, serialize(w.t, header, &tcp))
	copy(data, w.eth0.HardwareAddr)
	if _, err := w.conn.WriteTo(data, &packet.Addr{HardwareAddr: w.eth0.HardwareAddr}); err != nil {
		w.t.Fatal(err)
	}
}

// resets reports whether the server answers a segment with a reset. It does not wait for silence:
// it sends a second segment, which is always reset, and reads up to that answer.
func (w *wire) resets(f family, to netip.Addr, tcp layers.TCP) (reset bool) {
	w.t.Helper()

	const asking, closing = 40000, 40001
	tcp.SrcPort = asking
	w.send(f, to, tcp)
	w.send(f, f.server, layers.TCP{SrcPort: closing, DstPort: 1, SYN: true})
	must.NoError(w.t, w.conn.SetReadDeadline(time.Now().Add(time.Minute)))

	for data := make([]byte, 2048); ; {
		n, _, err := w.conn.ReadFrom(data)
		must.NoError(w.t, err)

		answer, ok := gopacket.NewPacket(data[:n], layers.LayerTypeEthernet, gopacket.Default).TransportLayer().(*layers.TCP)
		if ok && answer.DstPort == closing {
			return reset
		}

		reset = reset || ok && answer.DstPort == asking && answer.RST
	}
}

// TestQuietPorts sends segments to the closed ports of a real kernel, with our program and with nftables.
func TestQuietPorts(t *testing.T) {
	for _, means := range []string{"BPF", "nftables"} {
		t.Run(means, func(t *testing.T) {
			if means == "nftables" {
				withoutBPF(t)
			}

			cfg := newQuietServer(t)
			w := newWire(t)
			up1(t, cfg)

			for _, f := range families {
				for _, row := range []struct {
					name  string
					to    netip.Addr
					tcp   layers.TCP
					reset bool
				}{
					{"a client's SYN", f.vip, layers.TCP{DstPort: 80, SYN: true, Seq: 7}, false},
					{"the second port", f.vip, layers.TCP{DstPort: 443, SYN: true, Seq: 7}, false},
					{"another port", f.vip, layers.TCP{DstPort: 81, SYN: true, Seq: 7}, true},
					{"a health check", f.server, layers.TCP{DstPort: 80, SYN: true, Seq: 7}, true},
					{"the doctor's SYN", f.vip, layers.TCP{DstPort: 80, SYN: true, Seq: 5<<24 | probe.Mark}, true},
					{"the listener died before the ACK", f.vip, layers.TCP{DstPort: 80, ACK: true, Seq: 8, Ack: 9}, true},
					{"an ACK whose reset has the number 0", f.vip, layers.TCP{DstPort: 80, ACK: true, Seq: 8}, true},
				} {
					check(t, f.name+", "+row.name+": reset", row.reset, w.resets(f, row.to, row.tcp))
				}
			}

			s := up1(t, cfg)
			check(t, "ports", cfg.QuietPorts, s.QuietPorts)
			check(t, "dropped resets", uint64(4), s.Quieted)

			cfg.QuietPorts = nil
			check(t, "ports without the keyword", []uint16(nil), up1(t, cfg).QuietPorts)
			check(t, "reset without the keyword", true, w.resets(v4, v4.vip, layers.TCP{DstPort: 80, SYN: true}))
			check(t, "pins", []string(nil), pinsLeft(t))
			check(t, "rules", false, hasRules())
		})
	}
}

// TestQuietPortsAreOptional: a server that can't have quiet ports gets its VIPs, and a warning.
func TestQuietPortsAreOptional(t *testing.T) {
	withoutBPF(t)
	cfg := newQuietServer(t)
	t.Setenv("PATH", "")

	warnings, err := Up(cfg)
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "have no effect") || !strings.Contains(warnings[0], "install nftables") {
		t.Errorf("Up: %q, %v", warnings, err)
	}

	s := up1(t, cfg)
	check(t, "VIPs", cfg.VIPs, s.VIPs)
	check(t, "quiet ports", []uint16(nil), s.QuietPorts)
}

// TestQuietPortsOverOlderPins: older versions pinned no maps for quiet ports.
func TestQuietPortsOverOlderPins(t *testing.T) {
	cfg := newQuietServer(t)
	older := Config{VIPs: cfg.VIPs, Record: cfg.Record, ClampMSS: true}
	up1(t, older)

	err := pins.With(pins.RealServer, false, func(folder string) error {
		return errors.Join(os.Remove(filepath.Join(folder, "quiet")), os.Remove(filepath.Join(folder, "quieted")))
	})
	if _, errStatus := ReadStatus(cfg.Record); err != nil || errStatus != nil {
		t.Fatal(err, errStatus)
	}

	check(t, "ports", cfg.QuietPorts, up1(t, cfg).QuietPorts)
}

// TestQuietPortsFollowInterfaces: the agent attaches to a new interface, and reports no drift.
func TestQuietPortsFollowInterfaces(t *testing.T) {
	cfg := newQuietServer(t)
	p := newPart(daemon.Host{Log: slog.New(slog.DiscardHandler), Emit: func(e daemon.Event) { t.Errorf("event: %s", e.Message) }}).(*part)
	p.Set(cfg)
	must.NoError(t, p.up())
	addLink(t, "eth1", "203.0.113.11/24")
	must.NoError(t, p.reconcile(true))
	check(t, "interfaces", []string{"eth0", "eth1"}, clampedOn(t))
	check(t, "ports", cfg.QuietPorts, p.Status().(PartState).QuietPorts)
}
