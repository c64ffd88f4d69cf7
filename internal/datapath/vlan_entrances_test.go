package datapath

import (
	"maps"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestEntrancesOfEightPorts checks the room that add promises.
func TestEntrancesOfEightPorts(t *testing.T) {
	const ports, ids = 8, 4094

	e := entranceRows{}
	for port := range ports {
		for id := range uint16(ids) {
			e.add(2+port, 1+id, 1+int(id))
		}
	}

	if n := len(slices.Concat(slices.Collect(maps.Values(e))...)); n != ports*ids {
		t.Errorf("%d entrances have room, want %d", n, ports*ids)
	}
}

// TestCrowdedEntrances puts the VLAN of a scene last in a full row, and then takes it out.
func TestCrowdedEntrances(t *testing.T) {
	s := newTrunkScene(t)
	in := withTag(frontID, families[0].request(lvs.TCP, routePort).frame(t))

	write := func(e entranceRows) {
		must.NoError(t, e.write(s.objects.VlanEntrances))

		got := must.Get(readEntrances(s.objects.VlanEntrances))
		if !maps.EqualFunc(got, e, slices.Equal) {
			t.Fatalf("the map has %v, want %v", got, e)
		}
	}

	// Ports whose indexes differ by the number of rows share a row.
	crowd := func(ports int) entranceRows {
		e := entranceRows{}
		for n := range ports {
			e.add(s.trunk+(1+n)<<vlanIDBits, frontID, s.back)
		}
		return e
	}

	write(crowd(rowEntrances - 1))
	s.wantOnTrunk(t, "a frame that only other ports take", in, xdpPass, in)

	withOurs := crowd(rowEntrances - 1)
	withOurs.add(s.trunk, frontID, s.front)
	write(withOurs)
	if verdict, _ := s.onTrunk(t, in); verdict != xdpTX {
		t.Errorf("verdict %d for the last VLAN of a row, want XDP_TX", verdict)
	}

	full := crowd(rowEntrances)
	full.add(s.trunk, frontID, s.front)
	write(full)
	s.wantOnTrunk(t, "a frame without room in its row", in, xdpPass, in)
}
