package pins

import (
	"errors"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// named looks up interfaces by name, as DirectorInterfaces does.
func named(t *testing.T, names ...string) []Interface {
	t.Helper()
	found, err := namedInterfaces(names)
	must.NoError(t, err)
	return found
}

func attachTo(t *testing.T, f Folder, program *ebpf.Program, names ...string) {
	t.Helper()
	for _, i := range named(t, names...) {
		must.NoError(t, f.AttachNative(program, i))
	}
}

// wantAttached compares "name mode" of what is read back.
func wantAttached(t *testing.T, f Folder, program uint32, want ...string) {
	t.Helper()

	all, err := f.XDPInterfaces()
	must.NoError(t, err)

	var got []string
	for _, a := range all {
		got = append(got, a.Name+" "+a.Mode)
		if runs := links.XDPOn(t, a.Name); runs != program {
			t.Errorf("%s runs program %d, want %d", a.Name, runs, program)
		}
	}

	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("attachments (-want +got):\n%s", diff)
	}
}

func TestAttach(t *testing.T) {
	f := mountedFolder(t)
	must.NoError(t, f.create())
	program := links.PassProgram(t, "pass")
	id := links.ProgramID(t, program)
	links.AddVeth(t, "v0", "v1")
	links.AddVeth(t, "v0.100", "v2") // a name that a pin can't have as it is
	links.AddVeth(t, "v3", "v4")

	attachTo(t, f, program, "v0", "v0.100")
	wantAttached(t, f, id, "v0 native", "v0.100 native")

	attachTo(t, f, program, "v0", "v3") // what is there stays
	wantAttached(t, f, id, "v0 native", "v0.100 native", "v3 native")

	held, err := link.LoadPinnedLink(f.Pin(LinkName("v0")), nil) // as `bpftool link` does for a moment
	must.NoError(t, err)
	defer held.Close()
	must.NoError(t, f.Detach())
	wantAttached(t, f, id)
	for _, name := range []string{"v0", "v0.100", "v3"} {
		if left := links.XDPOn(t, name); left != 0 {
			t.Errorf("%s still runs program %d", name, left)
		}
	}
}

// A driver that refuses native XDP says why, and the error passes it on.
func TestAttachGivesDriversReason(t *testing.T) {
	f := mountedFolder(t)
	must.NoError(t, f.create())
	links.AddVeth(t, "v0", "v1")
	must.NoError(t, netlink.LinkSetMTU(links.Device(t, "v0"), 9000))
	must.NoError(t, netlink.LinkSetMTU(links.Device(t, "v1"), 9000)) // too large for a program without fragments

	err := f.AttachNative(links.PassProgram(t, "pass"), named(t, "v0")[0])
	if !errors.Is(err, ErrDriverRefuses) || !strings.Contains(err.Error(), "MTU is too large") {
		t.Errorf("error %v, want the driver's words", err)
	}
}

func TestForeignProgramIsLeftAlone(t *testing.T) {
	f := mountedFolder(t)
	must.NoError(t, f.create())
	ours := links.PassProgram(t, "ours")
	theirs := links.PassProgram(t, "theirs")
	links.AddVeth(t, "v0", "v1")
	links.AddVeth(t, "v2", "v3")
	links.AddVeth(t, "v4", "v5")
	must.NoError(t, netlink.LinkSetXdpFdWithFlags(links.Device(t, "v2"), theirs.FD(), unix.XDP_FLAGS_DRV_MODE))
	other, err := link.AttachXDP(link.XDPOptions{Program: theirs, Interface: links.Device(t, "v4").Attrs().Index})
	must.NoError(t, err)
	defer other.Close()

	for _, name := range []string{"v2", "v4"} {
		err := f.AttachNative(ours, named(t, name)[0])
		var foreign *ForeignProgramError
		if !errors.As(err, &foreign) {
			t.Fatalf("%s: error %v, want a ForeignProgramError", name, err)
		}

		want := ForeignProgramError{Interface: name, Program: "theirs", ID: links.ProgramID(t, theirs)}
		if diff := cmp.Diff(want, *foreign); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if links.XDPOn(t, name) != want.ID {
			t.Errorf("%s: their program is gone", name)
		}

		wantAttached(t, f, 0)
	}
}

func TestAttachOverDeletedInterface(t *testing.T) {
	f := mountedFolder(t)
	must.NoError(t, f.create())
	program := links.PassProgram(t, "pass")
	links.AddVeth(t, "v0", "v1")
	attachTo(t, f, program, "v0")
	must.NoError(t, netlink.LinkDel(links.Device(t, "v0")))

	all, err := f.XDPInterfaces()
	must.NoError(t, err)
	if len(all) != 0 {
		t.Errorf("attachments of a deleted interface: %+v", all)
	}

	links.AddVeth(t, "v0", "v1")
	attachTo(t, f, program, "v0")
	wantAttached(t, f, links.ProgramID(t, program), "v0 native")
}

// TestDetachNeedsTheDevices: a failed lookup does not pass for a deleted interface. The program stays.
func TestDetachNeedsTheDevices(t *testing.T) {
	f := mountedFolder(t)
	must.NoError(t, f.create())
	program := links.PassProgram(t, "pass")
	links.AddVeth(t, "v0", "v1")
	attachTo(t, f, program, "v0")

	pin := f.Pin(LinkName("v0"))
	attached, err := link.LoadPinnedLink(pin, nil)
	must.NoError(t, err)
	defer attached.Close()

	err = detachLink(attached, pin, func(int) (*Devices, error) { return nil, unix.ENOBUFS })
	if !errors.Is(err, unix.ENOBUFS) {
		t.Errorf("error %v, want ENOBUFS", err)
	}
	wantAttached(t, f, links.ProgramID(t, program), "v0 native")
}

func TestDetachFromDeletedInterface(t *testing.T) {
	f := mountedFolder(t)
	must.NoError(t, f.create())
	links.AddVeth(t, "v0", "v1")
	attachTo(t, f, links.PassProgram(t, "pass"), "v0")
	must.NoError(t, netlink.LinkDel(links.Device(t, "v0")))

	must.NoError(t, f.Detach())

	left, err := f.LinkPins()
	must.NoError(t, err)
	if len(left) > 0 {
		t.Errorf("pins are left: %v", left)
	}
}
