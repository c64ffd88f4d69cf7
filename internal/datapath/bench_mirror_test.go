//go:build bench

package datapath

import (
	"encoding/binary"
	"fmt"
	"math"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// mirrored is the number of connections in TestBenchMirror.
const mirrored = 1_000_000

// TestBenchMirror measures connection sync with a million connections: adopting them from a peer, sending all of them,
// and the regular scan that finds no changes.
func TestBenchMirror(t *testing.T) {
	options, err := rounds.FromEnvironment(1)
	must.NoError(t, err)
	if !options.Chosen("connection sync") {
		return
	}

	r := newRig(t, 1<<20)
	f := families[0]
	r.addService(f.service(lvs.TCP, routePort), f.destination(routePort, lvs.DirectRoute, 1))

	m := r.mirror()
	reported := make([]lvs.SyncedConnection, options.Scale(mirrored))
	for i := range reported {
		client := netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, 0xcb007100+uint32(i/60000))))
		reported[i] = lvs.SyncedConnection{
			Protocol: lvs.TCP, Client: netip.AddrPortFrom(client, uint16(1024+i%60000)), Virtual: netip.AddrPortFrom(f.vip, routePort),
			Destination: netip.AddrPortFrom(f.server, routePort), Forwarding: lvs.DirectRoute, State: lvs.StateEstablished, Timeout: 900 * time.Second,
		}
	}

	measure := func(what string, n int, do func() error) {
		t.Helper()

		var each []time.Duration
		for range n {
			began := time.Now()
			must.NoError(t, do())
			each = append(each, time.Since(began))
		}

		fmt.Printf("connection sync, %s: %v\n", what, each)
	}

	measure("take a million", 1, func() error {
		_, err := m.Adopt(reported)
		return err
	})

	n := 0
	measure("tell of all", 3, func() error {
		n = 0
		m.page(0, math.MaxInt, func(lvs.SyncedConnection) { n++ })
		return nil
	})

	measure("look for changes", 9, func() error { return m.Changes(func(lvs.SyncedConnection) { t.Error("a change") }) })
	fmt.Printf("connection sync: %d connections\n", n)
}
