//go:build bench

package sync

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/cilium/ebpf"
	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/test/must"
)

// Each tick opens a batch of connections through the next director, and closes the batch that has had its time.
const (
	tick      = 10 * time.Millisecond
	fullBatch = rate * int(tick/time.Millisecond) / 1000
	openTicks = int(openTime/tick) / senders * senders // so that both batches of a tick have the same director

	firstPort       = 1024
	batchesEachHost = 64000 / fullBatch
	hosts           = 250
)

// clientOf returns the client of a batch's first connection. The others have the ports that follow.
func clientOf(batch int) netip.AddrPort {
	host := netip.AddrFrom4([4]byte{203, 0, 113, byte(1 + batch/batchesEachHost%hosts)})
	return netip.AddrPortFrom(host, uint16(firstPort+batch%batchesEachHost*fullBatch))
}

// An entrance passes frames to the TC program of one director. Its verdict is not carried out, so no frame leaves.
type entrance struct {
	clientsObjects
	node   string
	device *net.Interface
}

func openEntrance(t *testing.T, f *fleet.Fleet, node string) *entrance {
	t.Helper()

	e := &entrance{node: node}
	must.NoError(t, loadClientsObjects(&e.clientsObjects, nil))
	t.Cleanup(func() { must.NoError(t, e.Close()) })

	link := func() error {
		folder, err := pins.Own(pins.Director)
		if err != nil {
			return err
		}

		entry, err := ebpf.LoadPinnedProgram(folder.Pin("program_drover_tc"), nil)
		if err != nil {
			return err
		}
		defer entry.Close()

		e.device, err = net.InterfaceByName("eth0")
		return errors.Join(err, e.Director.Put(uint32(0), entry))
	}

	must.NoError(t, f.Do(node, func() error { return pins.InInitialMounts(link) }))
	return e
}

// send sends a segment from each of n ports of a client. Call it in the director's network namespace.
func (e *entrance) send(from, to netip.AddrPort, n int, tcp layers.TCP) error {
	tcp.DstPort = layers.TCPPort(to.Port())
	frame := gopacket.NewSerializeBuffer()
	err := gopacket.SerializeLayers(frame, gopacket.SerializeOptions{FixLengths: true},
		&layers.Ethernet{SrcMAC: net.HardwareAddr{2, 0, 0, 0, 0, 1}, DstMAC: e.device.HardwareAddr, EthernetType: layers.EthernetTypeIPv4},
		&layers.IPv4{Version: 4, TTL: 64, Protocol: layers.IPProtocolTCP, SrcIP: from.Addr().AsSlice(), DstIP: to.Addr().AsSlice()}, &tcp)
	batch := clientsBatch{Port: from.Port(), End: from.Port() + uint16(n)}
	copy(batch.Frame[:], frame.Bytes())
	if err := errors.Join(err, e.Batch.Set(batch)); err != nil {
		return err
	}

	skb := [11]uint32{10: uint32(e.device.Index)} // struct __sk_buff, up to its ifindex
	_, err = e.SendSegment.Run(&ebpf.RunOptions{Data: frame.Bytes(), Context: skb, Repeat: uint32(n)})
	return err
}

// start opens and closes connections until stop is called. If it falls behind, it catches up.
func (b *bench) start() (stop func()) {
	ctx, cancel := context.WithCancel(b.t.Context())
	ended := make(chan error, 1)
	go func() {
		var err error
		for next := time.Now(); err == nil && sleep.For(ctx, time.Until(next)) == nil; next = next.Add(tick) {
			err = b.tick()
		}
		ended <- err
	}()

	return func() {
		cancel()
		must.NoError(b.t, <-ended)
	}
}

func (b *bench) tick() error {
	n := int(b.ticks.Load())
	service := b.Services()[0]
	defer b.ticks.Add(1)

	e := b.entrances[n%senders]
	return b.Do(e.node, func() error {
		err := errors.Join(e.send(clientOf(n), service, b.batch, layers.TCP{SYN: true}), e.send(clientOf(n), service, b.batch, layers.TCP{ACK: true}))
		if n >= openTicks {
			err = errors.Join(err, e.send(clientOf(n-openTicks), service, b.batch, layers.TCP{FIN: true, ACK: true}))
		}
		return err
	})
}
