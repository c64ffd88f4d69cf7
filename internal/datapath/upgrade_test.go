package datapath

import (
	"encoding/binary"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// installed is a data path that is loaded, attached to front and back, and has a service without servers.
type installed struct {
	folder
	t   *testing.T
	syn []byte // a frame that goes through three stages and is answered
}

func install(t *testing.T) *installed {
	t.Helper()

	d := &installed{folder: mountedFolder(t), t: t}
	rigLink(t, frontName, frontMAC, "192.0.2.1/24")
	rigLink(t, backName, backMAC, "198.51.100.1/24")
	d.load()

	d.syn = ipPacket{
		source: routerMAC, destination: frontMAC,
		from: netip.MustParseAddrPort("203.0.113.10:40000"), to: ruleKey.Addr,
		protocol: lvs.TCP, hops: 64, flags: "S",
	}.frame(t)

	return d
}

func (d *installed) load() {
	d.t.Helper()

	_, err := Load(Options{Interfaces: []string{frontName, backName}, Connections: 100})
	must.NoError(d.t, err)
	table, err := Open(true)
	must.NoError(d.t, err)
	must.NoError(d.t, table.AddService(with(ruleKey, "rr")))
	must.NoError(d.t, table.Close())
}

// move returns interfaces another hook.
func (d *installed) move(hook pins.Hook, names ...string) {
	d.t.Helper()
	_, err := Load(Options{Interfaces: names, Hook: hook})
	must.NoError(d.t, err)
}

// entryOn returns the id of the program that gets an interface's packets first.
func (d *installed) entryOn(name string) uint32 {
	d.t.Helper()

	if id := links.XDPOn(d.t, name); id != 0 {
		return id
	}

	device := links.Device(d.t, name)
	filters, err := netlink.FilterList(device, netlink.HANDLE_MIN_INGRESS)
	must.NoError(d.t, err)

	for _, f := range filters {
		if bpf, ok := f.(*netlink.BpfFilter); ok && bpf.Name == entryHook.filter() {
			return uint32(bpf.Id)
		}
	}

	_, id, err := pins.LinkTarget(d.Pin(entryHook.pin(device.Attrs().Index)))
	must.NoError(d.t, err)
	return id
}

// spec is the director's object.
func (d *installed) spec() *ebpf.CollectionSpec {
	d.t.Helper()
	spec, err := loadDirector()
	must.NoError(d.t, err)
	return spec
}

// run upgrades, under the lock.
func (d *installed) run(spec *ebpf.CollectionSpec, force bool, step func(string)) (*Upgraded, error) {
	d.t.Helper()
	unlock, err := d.Lock()
	must.NoError(d.t, err)
	defer unlock()
	return upgrader{folder: d.folder, step: step}.upgrade(spec, force)
}

// works fails the test unless what runs on both interfaces answers a packet, through all its stages.
func (d *installed) works(when string) {
	d.t.Helper()

	for _, name := range []string{frontName, backName} {
		program, err := ebpf.NewProgramFromID(ebpf.ProgramID(d.entryOn(name)))
		must.NoError(d.t, err)

		front := uint32(links.Device(d.t, frontName).Attrs().Index)
		run := ebpf.RunOptions{Data: d.syn, DataOut: make([]byte, len(d.syn)+512), Context: skbInput{Ifindex: front}}
		if program.Type() == ebpf.XDP {
			run.Context = xdpContext{DataEnd: uint32(len(d.syn)), IngressIfindex: front}
		}

		verdict, err := program.Run(&run)
		must.NoError(d.t, errors.Join(err, program.Close()))

		const protocolAt = 14 + 9
		if run.DataOut[protocolAt] != unix.IPPROTO_ICMP {
			d.t.Errorf("%s: %s: verdict %d, and no ICMP error", when, name, verdict)
		}
	}
}

// ticks is the number of turns that the timer has had.
func (d *installed) ticks() uint64 {
	d.t.Helper()

	m, err := ebpf.LoadPinnedMap(d.Pin(directorMapSweeps), nil)
	must.NoError(d.t, err)
	defer m.Close()

	var s directorSweep
	must.NoError(d.t, m.Lookup(uint32(0), &s))
	return s.Ticks
}

// whole fails the test unless one version alone runs, pinned as a load leaves it, and its timer turns.
func (d *installed) whole(when string) {
	d.t.Helper()

	d.works(when)
	names, err := d.pinNames()
	must.NoError(d.t, err)

	spec := d.spec()
	ours, err := programSpecs(spec, d.hasXDP())
	must.NoError(d.t, err)

	want := map[string]bool{pins.ReadyPin: true}
	for name := range spec.Maps {
		if !strings.HasPrefix(name, ".") {
			want[name] = true
		}
	}

	for name := range ours {
		want[programPrefix+name] = true
	}

	names = slices.DeleteFunc(names, func(name string) bool {
		return strings.HasPrefix(name, pins.LinkPrefix) || strings.HasPrefix(name, pins.HookPrefix)
	})
	if diff := cmp.Diff(slices.Sorted(maps.Keys(want)), names); diff != "" {
		d.t.Errorf("%s: pins (-want +got):\n%s", when, diff)
	}

	for _, name := range []string{frontName, backName} {
		if !slices.Contains(d.programIDs(), ebpf.ProgramID(d.entryOn(name))) {
			d.t.Errorf("%s: %s does not run a pinned program", when, name)
		}
	}

	status, err := ReadStatus()
	must.NoError(d.t, err)
	if len(status.Detached)+len(status.Shared) > 0 || !status.HasPair {
		d.t.Errorf("%s: hooks are missing on %q or lo, or left over: %+v", when, status.Detached, status.Shared)
	}

	d.turns(when)
}

// turns fails the test unless the timer turns, at its pace.
func (d *installed) turns(when string) {
	d.t.Helper()
	before := d.ticks()
	must.Eventually(d.t, when+": the timer turns", func() bool { return d.ticks() >= before+3 })
}

func TestUpgradeForced(t *testing.T) {
	d := install(t)
	d.whole("loaded")
	before := d.entryOn(frontName)
	old := d.programIDs()
	done, err := Upgrade(false)
	must.NoError(t, err)
	if !done.Already || d.entryOn(frontName) != before {
		t.Errorf("without force: already %v, program %d, before %d", done.Already, d.entryOn(frontName), before)
	}

	d.whole("not upgraded")
	done, err = Upgrade(true)
	must.NoError(t, err)
	d.whole("upgraded")

	// The timer too would hold its program.
	must.Eventually(t, "the old programs are gone", func() bool { return noneExists(old) })
	if d.entryOn(frontName) == before || done.Already {
		t.Errorf("program %d as before, or already %v", before, done.Already)
	}

	for _, p := range done.Programs {
		if p.Old == "" || p.Old != p.New {
			t.Errorf("program %+v, want one tag", p)
		}
	}

	for _, m := range done.Maps {
		if m.isDifferent() || (m.Action == mapReused) == (perVersionMaps[m.Name] != "") {
			t.Errorf("map %+v", m)
		}
	}

	// These find their pins without a table.
	must.NoError(t, errors.Join(Lend(), NoteSyncBehind()))
	must.NoError(t, withPinnedValue(directorMapSyncNews, func(news *directorSyncNews) error {
		if news.Behind == 0 {
			t.Error("sync is not noted as behind")
		}
		return nil
	}))
}

// programIDs are those of the pinned programs.
func (d *installed) programIDs() (ids []ebpf.ProgramID) {
	d.t.Helper()

	programs, err := d.pinnedPrograms()
	must.NoError(d.t, err)
	defer closePrograms(programs)

	for _, p := range programs {
		ids = append(ids, ebpf.ProgramID(links.ProgramID(d.t, p)))
	}

	return ids
}

func noneExists(ids []ebpf.ProgramID) bool {
	for _, id := range ids {
		if p, err := ebpf.NewProgramFromID(id); err == nil {
			p.Close()
			return false
		}
	}

	return true
}

func TestUpgradeOfNothing(t *testing.T) {
	mountedFolder(t)
	if _, err := Upgrade(false); !errors.Is(err, ErrNotLoaded) {
		t.Errorf("error %v, want ErrNotLoaded", err)
	}
}

// TestSlowUpgradeKeepsHash: the buckets are filled by a hash that begins with the load's seed.
func TestSlowUpgradeKeepsHash(t *testing.T) {
	tier.Slow(t)

	d := install(t)
	before := d.constants()
	if before.seed == 0 || before.capacity != 100 {
		t.Errorf("constants %+v", before)
	}

	_, err := Upgrade(true)
	must.NoError(t, err)
	if after := d.constants(); after != before {
		t.Errorf("constants %+v, before %+v", after, before)
	}
}

type constants struct {
	capacity, mask uint32
	seed           uint64
}

// constants reads those of the attached program from its .rodata.
func (d *installed) constants() (c constants) {
	d.t.Helper()

	program, err := ebpf.NewProgramFromID(ebpf.ProgramID(d.entryOn(frontName)))
	must.NoError(d.t, err)
	defer program.Close()

	info, err := program.Info()
	must.NoError(d.t, err)

	ids, _ := info.MapIDs()
	for _, id := range ids {
		m, err := ebpf.NewMapFromID(id)
		must.NoError(d.t, err)
		defer m.Close()

		info, err := m.Info()
		must.NoError(d.t, err)
		if !strings.HasSuffix(info.Name, ".rodata") {
			continue
		}

		value, err := m.LookupBytes(uint32(0))
		must.NoError(d.t, err)
		spec, err := loadTc()
		must.NoError(d.t, err)

		for name, field := range map[string]any{
			directorVarConnCapacity: &c.capacity, directorVarBucketMask: &c.mask, directorVarHashSeed: &c.seed,
		} {
			v := spec.Variables[name]
			part := value[v.Offset : v.Offset+v.Size()]
			switch field := field.(type) {
			case *uint32:
				*field = binary.LittleEndian.Uint32(part)
			case *uint64:
				*field = binary.LittleEndian.Uint64(part)
			}
		}
	}

	return c
}

// TestSlowUpgradeThatCannotAttach: an interface refuses the new program, and all is as before.
func TestSlowUpgradeThatCannotAttach(t *testing.T) {
	tier.Slow(t)

	d := install(t)
	d.move(pins.XDP, frontName, backName)

	for _, name := range []string{frontName, frontName + "_peer"} { // front comes second, after back
		must.NoError(t, netlink.LinkSetMTU(links.Device(t, name), 9000))
	}

	before := d.entryOn(backName)
	spec := d.spec()
	for _, p := range spec.Programs { // an array of programs takes only those that agree about fragments
		p.Flags &^= unix.BPF_F_XDP_HAS_FRAGS
	}

	_, err := d.run(spec, true, nil)
	if err == nil || !strings.Contains(err.Error(), frontName) {
		t.Errorf("error %v, want one that names %s", err, frontName)
	}
	if d.entryOn(backName) != before || d.entryOn(frontName) != before {
		t.Errorf("programs %d and %d, want %d", d.entryOn(backName), d.entryOn(frontName), before)
	}

	d.whole("refused")
}
