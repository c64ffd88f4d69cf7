package pins

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// announcements collects what Announce gets until the test ends.
func announcements(t *testing.T) *[]string {
	var all []string
	before := Announce
	Announce = func(text string) { all = append(all, text) }
	t.Cleanup(func() { Announce = before })
	return &all
}

func TestResetIsAwaited(t *testing.T) {
	const never = time.Hour
	const steady = (steadyPolls - 1) * carrierPoll

	for _, row := range []struct {
		name                          string
		noCarrier                     bool
		running, bonded, distributing time.Duration // after the change
		want                          time.Duration
	}{
		{name: "no reset", want: carrierPoll + steady},
		{name: "the link trains", running: 4 * time.Second, want: 4*time.Second + steady},
		{name: "the bond notices late", bonded: 5 * time.Second, want: 5*time.Second + steady},
		{name: "LACP negotiates", distributing: 7 * time.Second, want: 7*time.Second + steady},
		{name: "the link stays down", running: never, want: carrierWait},
		{name: "there was no link", noCarrier: true, running: never},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRack(t)
				said := announcements(t)
				begin := time.Now()
				port := r.card("eth0", "ixgbe")
				unplugged := r.card("eth1", "ixgbe")
				bond := r.master("bond0", &netlink.Bond{}, port, unplugged)

				port.Slave = &netlink.BondSlave{AdActorOperPortState: lacpDistributing}
				unplugged.RawFlags = 0

				want := []string{"attaching XDP to bond0 may reset its link for some seconds", "changed"}
				if row.noCarrier {
					port.RawFlags = 0
					want = want[1:]
				}

				d := r.devices()
				d.settings.Link = func(index int) (netlink.Link, error) {
					if index != port.Index {
						return d.ByIndex[index], nil
					}
					return portAfter(time.Since(begin), row.running, row.bonded, row.distributing), nil
				}

				must.NoError(t, d.withReset(bond.Index, "attaching XDP to", func() error {
					*said = append(*said, "changed")
					return nil
				}))

				if took := time.Since(begin); took != row.want || !slices.Equal(*said, want) {
					t.Errorf("it took %v, want %v; in order: %q", took, row.want, *said)
				}
			})
		})
	}
}

// portAfter returns a bond's port that reaches each stage at the given time.
func portAfter(passed, running, bonded, distributing time.Duration) netlink.Link {
	state := &netlink.BondSlave{MiiStatus: netlink.BondLinkDown}
	port := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Slave: state, RawFlags: unix.IFF_LOWER_UP}}

	if passed >= running {
		port.RawFlags = hasLink
	}
	if passed >= bonded {
		state.MiiStatus = netlink.BondLinkUp
	}
	if passed >= distributing {
		state.AdActorOperPortState = lacpDistributing
	}
	return port
}

func TestLRO(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRack(t)
		said := announcements(t)
		first := r.card("eth0", "ixgbe")
		second := r.card("eth1", "ixgbe")
		bond := r.master("bond0", &netlink.Bond{}, first, second)
		front := r.vlan("front", bond)
		back := r.vlan("back", bond)
		bridged := r.card("eth2", "ixgbe")
		other := r.card("eth3", "ixgbe")
		r.master("br0", &netlink.Bridge{}, bridged)
		r.lro = map[string]bool{"eth1": true, "eth3": true}
		r.forwarding = "back"

		d := r.devices()
		want := []Interface{{Name: "eth1", Index: second.Index}}
		if diff := cmp.Diff(want, d.CardsWithLRO([]int{front.Index, back.Index})); diff != "" {
			t.Errorf("below two VLANs (-want +got):\n%s", diff)
		}

		must.NoError(t, d.SetLRO(second.Index, false))
		if r.lro["eth1"] || !slices.Equal(*said, []string{"turning LRO off for eth1 may reset its link for some seconds"}) {
			t.Errorf("LRO: %v, after announcing %q", r.lro, *said)
		}

		d.settings.SetLRO = func(string, bool) error { return nil }
		err := d.SetLRO(second.Index, true)
		if err == nil || err.Error() != "turn LRO on for eth1: its driver did not follow" {
			t.Errorf("a request without effect: %v", err)
		}

		got := []bool{d.KernelForwards(second.Index), d.KernelForwards(bridged.Index), d.KernelForwards(other.Index)}
		if !slices.Equal(got, []bool{true, true, false}) {
			t.Errorf("the kernel forwards below a VLAN, below a bridge, elsewhere: %v", got)
		}
	})
}

// TestRelay: a driver that restarts for each new program meets only one, however often ours is replaced.
func TestRelay(t *testing.T) {
	const drop, pass = 1, 2
	f := mountedFolder(t)
	said := announcements(t)
	must.NoError(t, f.create())
	links.AddVeth(t, "v0", "v1")
	to := named(t, "v0")[0]
	pin := f.Pin(LinkName("v0"))

	r := newRack(t)
	r.card("v0", "bnxt_en").Index = to.Index
	d := r.devices()

	must.NoError(t, AttachNative(returning(t, pass), to, pin))                                    // as version 0.4.0 leaves it
	must.NoError(t, withRelay(returning(t, pass), pin, func(*ebpf.Program) error { return nil })) // a killed command

	var relay uint32
	for _, verdict := range []int32{drop, pass, drop} {
		must.NoError(t, d.attachNative(returning(t, verdict), to, pin))
		if relay == 0 {
			relay = links.XDPOn(t, "v0")
		}

		running := must.Get(ebpf.NewProgramFromID(ebpf.ProgramID(links.XDPOn(t, "v0"))))
		defer running.Close()
		got, err := running.Run(&ebpf.RunOptions{Data: make([]byte, 60)})
		must.NoError(t, err)
		if int32(got) != verdict || links.ProgramID(t, running) != relay {
			t.Errorf("program %d returns %d, want %d from %d", links.ProgramID(t, running), got, verdict, relay)
		}
	}
	if len(*said) != 1 || XDPProgram(links.Device(t, "v0")) != DirectorProgram {
		t.Errorf("the card runs %q, after announcing %q", XDPProgram(links.Device(t, "v0")), *said)
	}

	must.NoError(t, f.Detach())
	if _, err := os.Stat(relayPin(pin)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the relay's pin after detaching: %v", err)
	}
}

func TestReplaceWithoutRelay(t *testing.T) {
	const pass = 2
	f := mountedFolder(t)
	must.NoError(t, f.create())
	links.AddVeth(t, "v0", "v1")

	for range 2 {
		program := returning(t, pass)
		must.NoError(t, f.AttachNative(program, named(t, "v0")[0]))

		if got, want := links.XDPOn(t, "v0"), links.ProgramID(t, program); got != want {
			t.Errorf("the interface runs program %d, want %d", got, want)
		}
	}
}

// returning loads a program of the same kind as the director's.
func returning(t *testing.T, verdict int32) *ebpf.Program {
	t.Helper()

	program, err := ebpf.NewProgram(&ebpf.ProgramSpec{
		Name: DirectorProgram, Type: ebpf.XDP, AttachType: ebpf.AttachXDP, Flags: unix.BPF_F_XDP_HAS_FRAGS,
		Instructions: asm.Instructions{asm.Mov.Imm(asm.R0, verdict), asm.Return()},
	})
	must.NoError(t, err)
	t.Cleanup(func() { program.Close() })

	return program
}
