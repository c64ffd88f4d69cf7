package pins

import (
	"errors"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// hookOn returns a hook at the ingress of an interface that passes everything on.
func hookOn(t *testing.T, device, name string) TCHook {
	t.Helper()

	program, err := ebpf.NewProgram(&ebpf.ProgramSpec{
		Name: name, Type: ebpf.SchedCLS, Instructions: asm.Instructions{asm.Mov.Imm(asm.R0, -1), asm.Return()},
	})
	must.NoError(t, err)
	t.Cleanup(func() { program.Close() })

	return TCHook{Program: program, Name: name, To: named(t, device)[0], Ingress: true, First: true}
}

func wantPlace(t *testing.T, f Folder, h TCHook, want Placement) {
	t.Helper()
	got, err := FindTC(h, f.Pin(h.Name))
	must.NoError(t, err)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("place of %s (-want +got):\n%s", h.Name, diff)
	}
}

func TestOrderAtTC(t *testing.T) {
	for name, attach := range map[string]func(TCHook, string) error{
		"TCX": func(h TCHook, pin string) error {
			_, err := AttachTC(h, pin)
			return err
		},
		"clsact": func(h TCHook, _ string) error { return AddTCFilter(h) },
	} {
		t.Run(name, func(t *testing.T) {
			f := mountedFolder(t)
			must.NoError(t, f.create())
			links.AddVeth(t, "v0", "v1")

			ours := hookOn(t, "v0", "ours")
			last := hookOn(t, "v0", "last")
			ours.After = Anchor{f.Pin("partner"), "partner"}
			last.First = false

			for _, h := range []TCHook{
				hookOn(t, "v0", "early"), hookOn(t, "v0", "partner"), ours, hookOn(t, "v0", "late"), last,
				hookOn(t, "v0", "ours"), // a new program keeps the place
			} {
				must.NoError(t, attach(h, f.Pin(h.Name)))
			}

			wantPlace(t, f, ours, Placement{Attached: true, Before: []string{"late", "partner"}, After: []string{"early", "last"}})
			must.NoError(t, errors.Join(DetachProgram(f.Pin("ours")), RemoveTCFilters("ours", nil)))
			wantPlace(t, f, ours, Placement{Before: []string{"late", "partner", "early", "last"}})
		})
	}
}

// Cilium's filters have priority 1 and handle 1, and end the chain.
func TestFilterBesidePriorityOne(t *testing.T) {
	for name, row := range map[string]struct {
		protocol uint16
		want     Placement
	}{
		"all protocols": {unix.ETH_P_ALL, Placement{Attached: true, After: []string{"theirs"}}},
		"IPv4 only":     {unix.ETH_P_IP, Placement{Attached: true, Before: []string{"theirs"}}},
	} {
		t.Run(name, func(t *testing.T) {
			f := mountedFolder(t)
			links.AddVeth(t, "v0", "v1")
			ours := hookOn(t, "v0", "ours")
			must.NoError(t, ensureClsact(ours))

			must.NoError(t, netlink.FilterAdd(&netlink.BpfFilter{
				FilterAttrs: netlink.FilterAttrs{LinkIndex: ours.To.Index, Parent: ours.parent(), Priority: 1, Handle: 1, Protocol: row.protocol},
				Fd:          ours.Program.FD(), Name: "theirs", DirectAction: true,
			}))

			must.NoError(t, AddTCFilter(ours))
			wantPlace(t, f, ours, row.want)
			must.NoError(t, RemoveTCFilters("ours", nil))
			wantPlace(t, f, ours, Placement{Before: []string{"theirs"}})
		})
	}
}

func TestIngressQdisc(t *testing.T) {
	f := mountedFolder(t)
	links.AddVeth(t, "v0", "v1")
	in, out := hookOn(t, "v0", "in"), hookOn(t, "v0", "out")
	out.Ingress = false

	qdisc := &netlink.Ingress{QdiscAttrs: netlink.QdiscAttrs{LinkIndex: in.To.Index, Parent: netlink.HANDLE_INGRESS}}
	must.NoError(t, netlink.QdiscAdd(qdisc))
	must.NoError(t, AddTCFilter(in))
	if err := AddTCFilter(out); !errors.Is(err, ErrIngressQdisc) {
		t.Errorf("egress: error %v, want ErrIngressQdisc", err)
	}

	wantPlace(t, f, in, Placement{Attached: true})
	must.NoError(t, RemoveTCFilters("in", nil))
	wantPlace(t, f, in, Placement{})
	must.NoError(t, netlink.QdiscDel(qdisc)) // it is still there
}

// A folder without links lives as long as its namespace, even one that no thread or mount shows.
func TestWitness(t *testing.T) {
	mountedFolder(t)
	var f Folder
	var socket int
	must.NoError(t, onOwnThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return err
		}
		if f, err = Own(Director); err != nil {
			return err
		}

		socket, err = unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
		return errors.Join(err, f.create(), KeepWitness(f.Path()))
	}))

	if f.unattached() {
		t.Error("a namespace that a socket holds counts as gone")
	}

	must.NoError(t, unix.Close(socket))
	must.Eventually(t, "the folder is collected", func() bool {
		must.NoError(t, CollectDead(Director))
		return !exists(t, f)
	})
}
