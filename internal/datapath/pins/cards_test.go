package pins

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/ethtool"
	"github.com/drover-lvs/drover/test/must"
)

// A rack is a made-up host with network cards.
type rack struct {
	t        *testing.T
	buses    string
	all      []netlink.Link
	features map[int]driverFeatures

	lro        map[string]bool
	queues     ethtool.Channels // of 8 combined ones at most
	forwarding string
	cpus       int
}

const hasLink = unix.IFF_LOWER_UP | unix.IFF_RUNNING

func newRack(t *testing.T) *rack {
	return &rack{t: t, buses: t.TempDir(), features: map[int]driverFeatures{}, lro: map[string]bool{}, cpus: 8}
}

// add assigns a device the next index, from 2 on.
func (r *rack) add(name string, device netlink.Link) *netlink.LinkAttrs {
	a := device.Attrs()
	a.Name = name
	a.Index = 2 + len(r.all)
	a.MTU = 1500
	a.RawFlags = hasLink
	a.NetNsID = -1

	r.all = append(r.all, device)
	r.features[a.Index] = driverRuns | driverRedirect
	return a
}

func (r *rack) card(name, driver string) *netlink.LinkAttrs {
	folder := filepath.Join(r.buses, "pci/devices", name)
	must.NoError(r.t, os.MkdirAll(folder, 0o755))
	must.NoError(r.t, os.Symlink("../../../../bus/pci/drivers/"+driver, filepath.Join(folder, "driver")))
	return r.add(name, &netlink.Device{LinkAttrs: netlink.LinkAttrs{ParentDevBus: "pci", ParentDev: name}})
}

func (r *rack) master(name string, device netlink.Link, ports ...*netlink.LinkAttrs) *netlink.LinkAttrs {
	a := r.add(name, device)
	for _, port := range ports {
		port.MasterIndex = a.Index
	}
	return a
}

func (r *rack) vlan(name string, parent *netlink.LinkAttrs) *netlink.LinkAttrs {
	return r.add(name, &netlink.Vlan{LinkAttrs: netlink.LinkAttrs{ParentIndex: parent.Index}})
}

func (r *rack) devices() *Devices {
	d := newDevices(r.all, r.features)
	d.buses = r.buses

	d.settings = settings{
		Link: func(index int) (netlink.Link, error) { return d.ByIndex[index], nil },
		LRO:  func(card string) (bool, error) { return r.lro[card], nil },
		SetLRO: func(card string, on bool) error {
			r.lro[card] = on
			return nil
		},
		Channels: func(string) (most, current ethtool.Channels, err error) {
			return ethtool.Channels{Combined: 8}, r.queues, nil
		},
		Forwards:     func(name string) bool { return name == r.forwarding },
		PossibleCPUs: func() (int, error) { return r.cpus, nil },
	}

	return d
}

func TestDriversWithRules(t *testing.T) {
	r := newRack(t)
	vmware := r.card("vmware", "vmxnet3")
	intel := r.card("intel", "ice")
	mixed := r.master("mixed", &netlink.Bond{}, r.card("p1", "ice"), r.card("p2", "vmxnet3"))
	fits := r.card("fits", "mlx5_core")
	jumbo := r.card("jumbo", "mlx5_core")
	jumboBond := r.master("bond", &netlink.Bond{}, r.card("p3", "mlx5_core"))
	fits.MTU = singleBufferMTU()
	jumbo.MTU = singleBufferMTU() + 1
	jumboBond.MTU = 100_000
	intel.MTU = 100_000

	d := r.devices()
	got := []Reason{
		d.Choose(vmware.Index), d.ChooseOr(vmware.Index, XDP), d.Choose(intel.Index), d.Choose(mixed.Index),
		d.Choose(fits.Index), d.Choose(jumbo.Index), d.Choose(jumboBond.Index),
	}
	want := []Reason{DriverUnsafe, AskedForXDP, DriverHasXDP, DriverUnsafe, DriverHasXDP, HidesHeaders, HidesHeaders}
	if !slices.Equal(want, got) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestVirtioWithLargeMTU(t *testing.T) {
	r := newRack(t)
	fits := r.card("eth0", "virtio_net")
	large := r.card("eth1", "virtio_net")
	other := r.card("eth2", "ice")
	fits.MTU = singleBufferMTU()
	large.MTU = singleBufferMTU() + 1
	other.MTU = 100_000
	if got := r.devices().Choose(large.Index); got != DropsAtFirst || !got.SparesAttached() {
		t.Errorf("since Linux 6.3: %q", got)
	}

	r.features = nil
	d := r.devices()
	got := []Reason{d.Choose(fits.Index), d.Choose(large.Index), d.Choose(other.Index)}
	if want := []Reason{DriverHasXDP, DropsLargeFrames, DriverHasXDP}; !slices.Equal(want, got) {
		t.Errorf("before Linux 6.3: got %q, want %q", got, want)
	}
	if DropsLargeFrames.SparesAttached() {
		t.Error("XDP stays where it drops frames")
	}
	if advice := d.Advise(large.Index, DropsLargeFrames, ""); len(advice.Commands) != 1 {
		t.Errorf("the advice is %+v, want a smaller MTU", advice)
	}
}

func TestDistrusts(t *testing.T) {
	r := newRack(t)
	cards := map[string]int{"vmxnet3": r.card("eth0", "vmxnet3").Index, "ice": r.card("eth1", "ice").Index}
	d := r.devices()

	for _, row := range []struct {
		driver string
		why    Reason
		want   bool
	}{
		{"vmxnet3", 0, true},
		{"vmxnet3", CarriesVLANs, true},
		{"vmxnet3", AskedForXDP, false},
		{"ice", 0, false},
		{"ice", AvoidsReset, false},
		{"ice", AskedForTC, true},
	} {
		if got := d.Distrusts(cards[row.driver], row.why); got != row.want {
			t.Errorf("%s, %q: got %v", row.driver, row.why, got)
		}
	}
}

func TestHidesFailedTX(t *testing.T) {
	r := newRack(t)
	silent := r.card("eth0", "virtio_net")
	other := r.card("eth1", "igb")

	d := r.devices()
	if !d.HidesFailedTX(silent.Index) || d.HidesFailedTX(other.Index) {
		t.Error("want it of virtio, and not of igb")
	}
}

func TestNeedsRelay(t *testing.T) {
	r := newRack(t)
	swaps := r.card("eth0", "igb")
	unknown := r.card("eth1", "unheard_of")
	mixed := r.master("bond0", &netlink.Bond{}, r.card("p1", "igb"), r.card("p2", "bnxt_en"))
	virtual := r.add("v", &netlink.Veth{})

	d := r.devices()
	got := []bool{d.needsRelay(swaps.Index), d.needsRelay(unknown.Index), d.needsRelay(mixed.Index), d.needsRelay(virtual.Index)}
	if !slices.Equal(got, []bool{false, true, true, false}) {
		t.Errorf("igb, an unknown driver, a bond with bnxt_en, a veth: %v", got)
	}
}

// TestHyperV: the card hands its XDP program to a virtual function, which is its port.
func TestHyperV(t *testing.T) {
	r := newRack(t)
	card := r.card("eth0", "hv_netvsc")
	function := r.card("enP1", "mlx5_core")
	function.MasterIndex = card.Index
	bridge := r.master("br0", &netlink.Bridge{}, r.card("eth1", "ice"))

	d := r.devices()
	got := d.XDPPorts(card.Index)
	if !slices.Equal(got, []int{function.Index}) || d.Receiver(function.Index) != card.Index {
		t.Errorf("the ports are %v, and interface %d receives the function's packets", got, d.Receiver(function.Index))
	}
	if got := d.XDPPorts(bridge.Index); len(got) > 0 {
		t.Errorf("a bridge hands XDP to %v", got)
	}
}

func TestRemedy(t *testing.T) {
	got := Advice{Commands: []string{"first"}, Then: Auto}.Remedy("load", "a;b")
	if want := []string{"first", "load 'a;b'"}; !slices.Equal(got, want) || (Advice{}).Remedy("load") != nil {
		t.Errorf("got %q, want %q, and none for a card without XDP", got, want)
	}
}

func TestAdvise(t *testing.T) {
	const noXDP = "operation not supported: Underlying driver does not support XDP in native mode"
	if os.Getpagesize() != 4096 {
		t.Skip("the MTUs are those of 4 KiB pages")
	}

	for _, row := range []struct {
		name, driver string
		change       func(r *rack, card *netlink.LinkAttrs)
		why          Reason
		said         string
		want         Advice
	}{
		{name: "at XDP", driver: "ice", why: DriverHasXDP},
		{name: "spared a reset", driver: "ice", why: AvoidsReset, said: "long ago", want: Advice{Then: Auto}},
		{name: "VMware", driver: "vmxnet3", why: DriverUnsafe, want: Advice{Then: XDP}},
		{name: "no XDP, before Linux 6.3", driver: "tg3", why: DriverRefused, said: noXDP, want: Advice{Detail: noXDP}},
		{
			name: "no XDP", driver: "tg3", why: DriverLacksXDP,
			change: func(r *rack, card *netlink.LinkAttrs) {
				r.features[card.Index] = 0
				card.MTU = 9000
			},
		},
		{
			name: "Google without XDP", driver: "gve", why: DriverLacksXDP,
			change: func(r *rack, card *netlink.LinkAttrs) {
				r.features[card.Index] = 0
				r.queues.Combined = 8
			},
		},
		{
			name: "a trunk", driver: "ice", why: CarriesVLANs,
			change: func(r *rack, card *netlink.LinkAttrs) { r.vlan("v", card) },
			want:   Advice{Commands: []string{"ethtool -K eth0 rxvlan off"}, Then: XDP},
		},
		{
			name: "Mellanox with jumbo frames", driver: "mlx5_core", why: HidesHeaders,
			change: func(r *rack, card *netlink.LinkAttrs) {
				card.MTU = 9000
				r.lro["eth0"] = true
			},
			want: Advice{"its MTU is above 3498", []string{"ip link set eth0 mtu 3498"}, Auto},
		},
		{
			name: "Amazon as it comes", driver: "ena", why: DriverLacksXDP,
			change: func(r *rack, card *netlink.LinkAttrs) {
				r.features[card.Index] = 0
				card.MTU = 9001
				r.queues.Combined = 8
			},
			want: Advice{
				Detail:   "its MTU is above 3498; XDP needs half of the queues of eth0",
				Commands: []string{"ip link set eth0 mtu 3498", "ethtool -L eth0 combined 4"},
				Then:     Auto,
			},
		},
		{
			name: "Google, once it is mended", driver: "gve", why: DriverRefused, said: "invalid argument",
			change: func(r *rack, _ *netlink.LinkAttrs) { r.queues.Combined = 4 },
			want:   Advice{Detail: "invalid argument", Then: Auto},
		},
		{
			name: "Intel with all that it objects to", driver: "ixgbe", why: DriverRefused, said: "invalid argument",
			change: func(r *rack, card *netlink.LinkAttrs) {
				card.MTU = 9000
				r.lro["eth0"] = true
				r.cpus = 129
				must.NoError(t, os.WriteFile(filepath.Join(r.buses, "pci/devices/eth0/sriov_numvfs"), []byte("4\n"), 0o644))
			},
			want: Advice{
				"invalid argument; its MTU is above 1500; eth0 has LRO on; eth0 has SR-IOV on; the kernel allows for more than 128 CPUs",
				[]string{
					"ip link set eth0 mtu 1500", "ethtool -K eth0 lro off",
					"echo 0 > BUSES/pci/devices/eth0/sriov_numvfs", "# boot with nr_cpus=128",
				},
				Auto,
			},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := newRack(t)
			t.Chdir(r.buses)
			must.NoError(t, os.Symlink(".", "BUSES"))
			r.buses = "BUSES"

			card := r.card("eth0", row.driver)
			if row.change != nil {
				row.change(r, card)
			}
			if diff := cmp.Diff(row.want, r.devices().Advise(card.Index, row.why, row.said)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
