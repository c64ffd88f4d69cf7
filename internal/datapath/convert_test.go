package datapath

import (
	"errors"
	"os"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/btf"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// pretend replaces a pinned map, as if another version had created it.
func (d *installed) pretend(name string, spec *ebpf.MapSpec, fill func(*ebpf.Map)) {
	d.t.Helper()

	m, err := ebpf.NewMap(spec)
	must.NoError(d.t, err)
	defer m.Close()

	if fill != nil {
		fill(m)
	}
	if err := os.Remove(d.Pin(name)); !errors.Is(err, os.ErrNotExist) {
		must.NoError(d.t, err)
	}

	must.NoError(d.t, m.Pin(d.Pin(name)))
}

// action is what an upgrade did with a map.
func (u *Upgraded) action(name string) string {
	for _, m := range u.Maps {
		if m.Name == name {
			return m.Action
		}
	}
	return ""
}

// refusesToChange fails the test unless commands refuse the maps of another version, and status shows it.
func (d *installed) refusesToChange() {
	d.t.Helper()

	origins, err := ebpf.LoadPinnedMap(d.Pin(directorMapOrigins), nil)
	must.NoError(d.t, err)
	defer origins.Close()

	must.NoError(d.t, copyOrigin(origins, origins, 1))

	for _, change := range []bool{true, false} {
		_, err := Open(change)
		var other *OtherVersionError
		if !errors.As(err, &other) {
			d.t.Errorf("open: %v, want an OtherVersionError", err)
		}
	}

	status, err := ReadStatus()
	must.NoError(d.t, err)
	if len(status.Maps) == 0 || status.Counters != nil {
		d.t.Errorf("status has %d maps and %d counters", len(status.Maps), len(status.Counters))
	}
}

// TestSlowUpgradeConvertsDevices: next hops point to rows, so each keeps its own.
func TestSlowUpgradeConvertsDevices(t *testing.T) {
	tier.Slow(t)

	d := install(t)
	index := uint32(links.Device(t, backName+"_peer").Attrs().Index)
	before := d.spec()
	swap(before, directorMapDevices, "ifindex", "flags") // where the other version had them
	d.pretend(directorMapDevices, before.Maps[directorMapDevices], func(m *ebpf.Map) {
		must.NoError(t, m.Put(uint32(7), directorDevice{Ifindex: 3, Flags: index, Mtu: 1400}))
	})
	d.refusesToChange()

	done, err := Upgrade(false)
	must.NoError(t, err)
	if done.Already || done.action(directorMapDevices) != mapConverted {
		t.Errorf("%+v", done)
	}

	maps, err := d.openMaps()
	must.NoError(t, err)
	defer maps.Close()

	var got directorDevice
	must.NoError(t, maps.Devices.Lookup(uint32(7), &got))
	if diff := cmp.Diff(directorDevice{Ifindex: index, Flags: 3, Mtu: 1400}, got); diff != "" {
		t.Errorf("row 7 (-want +got):\n%s", diff)
	}

	rows, err := readDevices(maps.Devices)
	must.NoError(t, err)

	for row, name := range map[uint32]string{1: frontName, 2: backName} {
		if int(rows[row].Ifindex) != links.Device(t, name).Attrs().Index {
			t.Errorf("row %d is not that of %s: %+v", row, name, rows)
		}
	}

	d.whole("devices converted")
}

// TestSlowUpgradeConvertsOutcomes: counters are found by their names, where the numbers have changed.
func TestSlowUpgradeConvertsOutcomes(t *testing.T) {
	tier.Slow(t)

	d := install(t)
	d.pretendOutcomes(func(e *btf.Enum) {
		e.Values[2].Name, e.Values[3].Name = e.Values[3].Name, e.Values[2].Name
	})

	d.change(directorMapOutcomes, func(m *ebpf.Map) {
		each := make([]uint64, ebpf.MustPossibleCPU())
		each[0] = 33
		must.NoError(t, m.Put(uint32(2), each))
		each[0] = 22
		must.NoError(t, m.Put(uint32(3), each))
	})

	d.refusesToChange()
	done, err := Upgrade(false)
	must.NoError(t, err)
	if done.Already || done.action(directorMapOutcomes) != mapConverted {
		t.Errorf("%+v", done)
	}

	var got [2]uint64
	d.change(directorMapOutcomes, func(m *ebpf.Map) {
		for i := range got {
			var each []uint64
			must.NoError(t, m.Lookup(uint32(2+i), &each))
			got[i] = each[0]
		}
	})

	if got != [2]uint64{22, 33} {
		t.Errorf("rows 2 and 3: %v, want 22 and 33", got)
	}

	d.whole("outcomes converted")
	done, err = Upgrade(false)
	if err != nil || !done.Already {
		t.Errorf("once more: %+v, %v", done, err)
	}
}

// TestSlowUpgradeWithMoreOutcomes: if a version only adds outcomes, the upgrade keeps the counters'
// map and loses no count.
func TestSlowUpgradeWithMoreOutcomes(t *testing.T) {
	tier.Slow(t)

	d := install(t)
	d.pretendOutcomes(func(e *btf.Enum) {
		e.Values = append(e.Values[:5:5], btf.EnumValue{Name: "OUTCOMES", Value: 5})
	})
	done, err := Upgrade(true)
	must.NoError(t, err)
	if done.action(directorMapOutcomes) != mapReused {
		t.Errorf("%+v", done)
	}

	d.whole("more outcomes")
}

// pretendOutcomes makes the pinned maps look as if they were numbered by a different enum outcome.
func (d *installed) pretendOutcomes(change func(*btf.Enum)) {
	d.t.Helper()

	before := d.spec().Maps[directorMapOrigins].Copy()
	before.Value = btf.Copy(before.Value)
	for _, m := range btf.UnderlyingType(before.Value).(*btf.Struct).Members {
		if m.Name == "outcome" {
			change(m.Type.(*btf.Array).Type.(*btf.Enum))
		}
	}

	var origin directorOrigin
	d.change(directorMapOrigins, func(m *ebpf.Map) { must.NoError(d.t, m.Lookup(uint32(0), &origin)) })
	d.pretend(directorMapOrigins, before, func(m *ebpf.Map) { must.NoError(d.t, m.Put(uint32(0), origin)) })
}

// change opens a pinned map and calls f with it.
func (d *installed) change(name string, f func(*ebpf.Map)) {
	d.t.Helper()
	m, err := ebpf.LoadPinnedMap(d.Pin(name), nil)
	must.NoError(d.t, err)
	defer m.Close()
	f(m)
}

// TestSlowUpgradeMakesAndRemoves: an upgrade creates new maps, removes obsolete ones, and recreates
// those whose contents may be lost.
func TestSlowUpgradeMakesAndRemoves(t *testing.T) {
	tier.Slow(t)

	d := install(t)
	plain := &ebpf.MapSpec{Type: ebpf.Array, KeySize: 4, ValueSize: 8, MaxEntries: 1}
	d.pretend("bygone", plain, nil)
	d.pretend(directorMapQuestions, plain, nil)
	must.NoError(t, os.Remove(d.Pin(directorMapFragments)))
	must.NoError(t, os.Rename(d.Pin(programPrefix+"tc_icmp"), d.Pin(programPrefix+"former")))
	d.refusesToChange()

	done, err := Upgrade(false)
	must.NoError(t, err)

	for name, want := range map[string]string{
		"bygone": mapRemoved, directorMapQuestions: mapCreated, directorMapFragments: mapCreated, directorMapConns: mapReused,
	} {
		if got := done.action(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}

	for _, p := range done.Programs {
		if (p.Name == "tc_icmp") != (p.Old == "") || (p.Name == "former") != (p.New == "") {
			t.Errorf("program %+v", p)
		}
	}

	d.whole("made and removed")
}
