package datapath

import (
	"errors"
	"net/netip"
	"testing"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// A growing data path has a service with one server, and counts the packets that it sends there.
type growing struct {
	*installed
	sent uint64
}

func newGrowing(t *testing.T) *growing {
	t.Helper()
	g := &growing{installed: install(t)}
	permanent(t, links.Device(t, backName).Attrs().Index, "198.51.100.2", serverMAC(2))
	must.NoError(t, With(true, func(table *Table) error { return addService(table, 0, "wlc", 1) }))
	return g
}

func nthService(n int) lvs.ServiceKey { return families[0].service(lvs.TCP, uint16(1000+n)) }

func addService(t *Table, n int, scheduler string, servers int) error {
	err := t.AddService(with(nthService(n), scheduler))
	for i := 0; i < servers && err == nil; i++ {
		err = t.AddDestination(nthService(n), families[0].destination(uint16(1+i), lvs.Masquerade, 1))
	}
	return err
}

// largeLists is a number of services with mh whose tables need more blocks than there are at first.
const largeLists = 600

func addLargeLists(t *Table) error {
	err := t.Begin()
	for n := 1; n <= largeLists && err == nil; n++ {
		err = addService(t, n, "mh", 1)
	}
	return errors.Join(err, t.Commit())
}

// send runs the attached program on a packet for a service.
func (g *growing) send(service int) {
	g.t.Helper()

	program, err := ebpf.NewProgramFromID(ebpf.ProgramID(g.entryOn(frontName)))
	must.NoError(g.t, err)
	defer program.Close()

	_, err = program.Run(&ebpf.RunOptions{
		Data:    families[0].request(lvs.TCP, nthService(service).Addr.Port()).frame(g.t),
		Context: skbInput{Ifindex: uint32(links.Device(g.t, frontName).Attrs().Index)},
	})
	must.NoError(g.t, err)
}

// reader opens the table to read, until the test ends.
func (g *growing) reader() *Table {
	g.t.Helper()
	table, err := Open(false)
	must.NoError(g.t, err)
	g.t.Cleanup(func() { must.NoError(g.t, table.Close()) })
	return table
}

// counted fails the test unless a service has had one connection with the given number of packets.
func (g *growing) counted(reader *Table, service int, packets uint64) {
	g.t.Helper()
	s, err := reader.Service(nthService(service))
	must.NoError(g.t, err)
	if s.Stats.Conns != 1 || s.Stats.InPkts != packets {
		g.t.Errorf("service %d: %+v, want 1 connection and %d packets", service, s.Stats, packets)
	}
}

// TestSlowGrowServers: one transaction adds more servers than fit at first, while packets come and
// readers have the maps open.
func TestSlowGrowServers(t *testing.T) {
	tier.Slow(t)

	g := newGrowing(t)
	finder := g.reader()
	lister := g.reader()
	scanner := g.reader()
	auditor := g.reader()
	mirror := NewMirror()
	defer mirror.Close()

	must.NoError(t, mirror.Changes(func(lvs.SyncedConnection) {}))
	last := finder.dests.len()/500 + 2
	must.NoError(t, With(true, func(table *Table) error {
		table.stop = func(string) {
			g.send(0)
			g.sent++
		}

		must.NoError(t, table.Begin())
		for n := 1; n <= last; n++ {
			must.NoError(t, addService(table, n, "wlc", 500))
		}

		return table.Commit()
	}))

	g.whole("grown")
	g.send(last)
	g.counted(finder, last, 1)
	g.counted(finder, 0, g.sent)
	if all, err := lister.Services(); err != nil || len(all[len(all)-1].Destinations) != 500 {
		t.Errorf("the listing misses servers: %v", err)
	}

	all, err := scanner.Connections()
	if err != nil || len(all) != 2 || all[0].Destination.Addr() != all[1].Destination.Addr() {
		t.Fatalf("connections %+v, %v; want two to one address", all, err)
	}
	if audited, err := auditor.Audit(); err != nil || audited.Servers != 2 || len(audited.Drifts) > 0 {
		t.Errorf("audit: %+v, %v", audited, err)
	}

	reported := lvs.SyncedConnection{
		Protocol: lvs.TCP, Client: netip.MustParseAddrPort("203.0.113.11:1"), Virtual: nthService(last).Addr,
		Destination: netip.AddrPortFrom(families[0].server, 1), State: lvs.StateEstablished, Timeout: waitTimeout,
	}

	if n, err := mirror.Adopt([]lvs.SyncedConnection{reported}); n != 1 || err != nil {
		t.Errorf("%d connections adopted, %v; want 1", n, err)
	}

	must.Eventually(t, "a server beyond the first maps has a rate", func() bool {
		g.send(last)
		s, err := finder.Service(nthService(last))
		return err == nil && s.Stats.Rate.InBPS > 0
	})
}

// TestSlowGrowKilled: a command is killed after it has renamed only some of the larger maps' pins.
func TestSlowGrowKilled(t *testing.T) {
	tier.Slow(t)

	g := newGrowing(t)
	g.send(0)

	func() {
		defer func() {
			if p := recover(); p != killed("") {
				t.Fatalf("not killed: %v", p)
			}
		}()

		unlock, err := g.Lock()
		must.NoError(t, err)
		defer unlock()

		_, err = upgrader{folder: g.folder, grow: groupServerMaps | groupListMaps, step: func(what string) {
			if what == "rename next_dest_zero" {
				panic(killed(""))
			}
		}}.upgrade(g.spec(), true)
		must.NoError(t, err)
	}()

	g.send(0)
	reader := g.reader()
	g.counted(reader, 0, 2)
	must.NoError(t, With(true, addLargeLists))
	g.whole("carried on")
	g.send(largeLists)
	g.counted(reader, largeLists, 1)
}

// TestSlowGrowOnFirstUse: each group of maps grows when it is needed and not before, and the next
// upgrade keeps its size.
func TestSlowGrowOnFirstUse(t *testing.T) {
	tier.Slow(t)

	g := newGrowing(t)
	reader := g.reader()

	rules := []lvs.AccessRule{{Source: netip.MustParsePrefix("203.0.113.0/24")}}
	for _, step := range []struct {
		name   string
		change func(*Table) error
		want   mapGroup
	}{
		{"no access rules", func(t *Table) error { return t.setAccessRules(nil) }, 0},
		{"an access rule", func(t *Table) error { return t.setAccessRules(rules) }, groupAccessMaps},
		{"lblcr", func(t *Table) error { return t.EditService(with(nthService(0), "lblcr")) }, groupAccessMaps | groupReplicaMaps},
		{"large lists", addLargeLists, groupListMaps | groupAccessMaps | groupReplicaMaps},
		{"FULLNAT", func(t *Table) error {
			s := with(nthService(0), "rr")
			s.Local = lvs.NewLocalAddresses(families[0].director())
			return t.EditService(s)
		}, groupListMaps | groupAccessMaps | groupReplicaMaps | groupFullNATMaps},
	} {
		must.NoError(t, With(true, step.change))
		if grown := g.reader().grown; grown != step.want {
			t.Errorf("%s: rooms %03b have grown, want %03b", step.name, grown, step.want)
		}
	}

	g.send(largeLists)
	if got, err := reader.AccessRules(); err != nil || len(got) != 1 || got[0].Hits != 1 {
		t.Errorf("rules %+v, %v; want one with a hit", got, err)
	}

	g.counted(reader, largeLists, 1)
}

// TestMemory: beside the connection table a new data path takes 41 MiB at most, and 52 with 64 CPUs.
func TestMemory(t *testing.T) {
	need.Root(t)

	for cpus, limit := range map[int]int{2: 41, 8: 41, 64: 52} {
		spec, err := loadLayouts()
		must.NoError(t, err)

		for name, g := range growingMaps {
			if n := spec.Maps[name].MaxEntries; n != g.full && n != 1 {
				t.Errorf("map %s has %d entries in C, and grows to %d", name, n, g.full)
			}
		}

		sizeLRUMaps(spec, cpus)
		startSmall(spec, cpus)
		bytes := memoryOf(t, spec, cpus) // with the smallest of connection tables
		t.Logf("%d CPUs: %.1f MiB, %d servers", cpus, float64(bytes)/(1<<20), spec.Maps[directorMapDests].MaxEntries-1)
		if bytes > limit<<20 {
			t.Errorf("%d CPUs: over %d MiB", cpus, limit)
		}
	}
}

// memoryOf creates the maps, and returns the bytes that the kernel would account with the given number of CPUs.
func memoryOf(t *testing.T, spec *ebpf.CollectionSpec, cpus int) (bytes int) {
	t.Helper()

	for _, s := range spec.Maps {
		m, err := ebpf.NewMap(s)
		must.NoError(t, err)
		info, err := m.Info()
		must.NoError(t, errors.Join(err, m.Close()))

		memory, _ := info.Memlock()
		if s.Flags&unix.BPF_F_NO_PREALLOC != 0 {
			memory = min(memory, 16*uint64(s.MaxEntries)+4096) // its buckets: Linux 6.1 reports an empty hash as full
		}

		bytes += int(memory)
		if s.Type == ebpf.PerCPUArray || s.Type == ebpf.PerCPUHash {
			bytes += (cpus - ebpf.MustPossibleCPU()) * int(s.ValueSize*s.MaxEntries)
		}
	}

	return bytes
}

// TestNewMapJoinsGrownGroup covers an upgrade from a version that has access rules, but not all of
// today's maps for them.
func TestNewMapJoinsGrownGroup(t *testing.T) {
	need.Root(t)

	for entries, want := range map[uint32]uint32{1: 1, 2 * maxAccessRules: hitRows} {
		rules, err := ebpf.NewMap(&ebpf.MapSpec{Type: ebpf.Array, KeySize: 4, ValueSize: 8, MaxEntries: entries})
		must.NoError(t, err)
		defer rules.Close()

		spec := &ebpf.CollectionSpec{Maps: map[string]*ebpf.MapSpec{directorMapRuleHits: {MaxEntries: 1}}}
		changes := []MapChange{{Name: directorMapRuleHits, Action: mapCreated}}
		mapGroup(0).enlarge(map[string]*ebpf.Map{directorMapAccessRules: rules}, spec, changes)
		if got := spec.Maps[directorMapRuleHits].MaxEntries; got != want {
			t.Errorf("beside %d rules: %d rows of hits, want %d", entries, got, want)
		}
	}
}
