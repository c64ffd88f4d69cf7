package pins

import (
	"errors"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/cilium/ebpf/link"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
)

// named gives interfaces as DirectorInterfaces does.
func named(t *testing.T, names ...string) []Interface {
	t.Helper()
	found, err := namedInterfaces(names)
	must(t, err)
	return found
}

// wantAttached compares "name mode" of what is read back.
func wantAttached(t *testing.T, f Folder, program uint32, want ...string) {
	t.Helper()
	all, err := f.Attachments()
	must(t, err)
	var got []string
	for _, a := range all {
		got = append(got, a.Name+" "+a.Mode)
		if a.Index == 0 || a.program != program {
			t.Errorf("%s: index %d, program %d, want program %d", a.Name, a.Index, a.program, program)
		}
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("attachments (-want +got):\n%s", diff)
	}
}

func TestAttach(t *testing.T) {
	f := mountedFolder(t)
	must(t, f.create())
	program := links.PassProgram(t, "pass")
	id := links.ProgramID(t, program)
	links.AddVeth(t, "v0", "v1")
	links.AddVeth(t, "v0.100", "v2") // a name that a pin can't have as it is
	links.AddVeth(t, "v3", "v4")

	warnings, err := f.Attach(program, named(t, "v0", "v0.100"), nil)
	if err != nil || len(warnings) != 0 {
		t.Fatalf("attach: warnings %q, error %v", warnings, err)
	}
	wantAttached(t, f, id, "v0 native", "v0.100 native")

	if _, err := f.Attach(program, named(t, "v0", "v3"), nil); err != nil { // what is there stays
		t.Fatal(err)
	}
	wantAttached(t, f, id, "v0 native", "v0.100 native", "v3 native")

	held, err := link.LoadPinnedLink(f.Pin(LinkName("v0")), nil) // as `bpftool link` does for a moment
	must(t, err)
	defer held.Close()
	must(t, f.Detach())
	wantAttached(t, f, id)
	for _, name := range []string{"v0", "v0.100", "v3"} {
		if left := links.XDPOn(t, name); left != 0 {
			t.Errorf("%s still runs program %d", name, left)
		}
	}
}

func TestAttachGeneric(t *testing.T) {
	f := mountedFolder(t)
	must(t, f.create())
	program := links.PassProgram(t, "pass")
	links.AddVeth(t, "v0", "v1")
	must(t, netlink.LinkAdd(&netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "b0"}})) // no native XDP

	warnings, err := f.Attach(program, named(t, "v0"), map[int]string{links.Device(t, "v0").Attrs().Index: "as asked for"})
	must(t, err)
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "v0: ") || !strings.Contains(warnings[0], "as asked for") {
		t.Errorf("the warnings of what was asked for: %q", warnings)
	}
	warnings, err = f.Attach(program, named(t, "b0"), nil)
	must(t, err)
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "b0: ") || !strings.Contains(warnings[0], "generic") ||
		!strings.Contains(warnings[0], "slower") {
		t.Errorf("the fallback's warnings: %q", warnings)
	}
	wantAttached(t, f, links.ProgramID(t, program), "b0 generic", "v0 generic")
}

// A driver that refuses native XDP says why, and the warning passes it on.
func TestAttachGivesDriversReason(t *testing.T) {
	f := mountedFolder(t)
	must(t, f.create())
	links.AddVeth(t, "v0", "v1")
	must(t, netlink.LinkSetMTU(links.Device(t, "v0"), 9000))
	must(t, netlink.LinkSetMTU(links.Device(t, "v1"), 9000)) // too large for a program without fragments
	warnings, err := f.Attach(links.PassProgram(t, "pass"), named(t, "v0"), nil)
	if err != nil {
		// Where generic mode can't take it either, the error has the reason.
		warnings = []string{err.Error()}
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], "MTU is too large") {
		t.Errorf("warnings %q, error %v; want the driver's words", warnings, err)
	}
}

func TestForeignProgramIsLeftAlone(t *testing.T) {
	f := mountedFolder(t)
	must(t, f.create())
	ours, theirs := links.PassProgram(t, "ours"), links.PassProgram(t, "theirs")
	links.AddVeth(t, "v0", "v1")
	links.AddVeth(t, "v2", "v3")
	links.AddVeth(t, "v4", "v5")
	must(t, netlink.LinkSetXdpFdWithFlags(links.Device(t, "v2"), theirs.FD(), unix.XDP_FLAGS_DRV_MODE))
	other, err := link.AttachXDP(link.XDPOptions{Program: theirs, Interface: links.Device(t, "v4").Attrs().Index})
	must(t, err)
	defer other.Close()

	for _, name := range []string{"v2", "v4"} {
		_, err := f.Attach(ours, named(t, "v0", name), nil)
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
		if links.XDPOn(t, "v0") != 0 {
			t.Error("v0 was attached to and not let go")
		}
		wantAttached(t, f, 0)
	}
}

func TestAttachOverDeletedInterface(t *testing.T) {
	f := mountedFolder(t)
	must(t, f.create())
	program := links.PassProgram(t, "pass")
	links.AddVeth(t, "v0", "v1")
	_, err := f.Attach(program, named(t, "v0"), nil)
	must(t, err)
	must(t, netlink.LinkDel(links.Device(t, "v0")))
	all, err := f.Attachments()
	must(t, err)
	if len(all) != 1 || all[0].Interface != (Interface{Name: "v0"}) {
		t.Errorf("attachments of a deleted interface: %+v", all)
	}
	links.AddVeth(t, "v0", "v1")
	_, err = f.Attach(program, named(t, "v0"), nil)
	must(t, err)
	wantAttached(t, f, links.ProgramID(t, program), "v0 native")
}

func TestReplaceProgram(t *testing.T) {
	f := mountedFolder(t)
	must(t, f.create())
	before, after := links.PassProgram(t, "before"), links.PassProgram(t, "after")
	links.AddVeth(t, "v0", "v1")
	links.AddVeth(t, "v2", "v3")
	links.AddVeth(t, "v4", "v5")
	_, err := f.Attach(before, named(t, "v0", "v2", "v4"), nil)
	must(t, err)
	must(t, netlink.LinkDel(links.Device(t, "v4"))) // no reason to fail
	must(t, f.ReplaceProgram(after, func(string) {}))
	for _, name := range []string{"v0", "v2"} {
		if got := links.XDPOn(t, name); got != links.ProgramID(t, after) {
			t.Errorf("%s runs %d, want %d", name, got, links.ProgramID(t, after))
		}
	}
}

func TestReplaceProgramIsAllOrNothing(t *testing.T) {
	f := mountedFolder(t)
	must(t, f.create())
	before, err := ebpf.NewProgram(&ebpf.ProgramSpec{
		Name: "before", Type: ebpf.XDP, Flags: unix.BPF_F_XDP_HAS_FRAGS,
		Instructions: asm.Instructions{asm.Mov.Imm(asm.R0, 2), asm.Return()},
	})
	must(t, err)
	id := links.ProgramID(t, before)
	links.AddVeth(t, "v0", "v1")
	links.AddVeth(t, "v2", "v3")
	for _, name := range []string{"v2", "v3"} { // v2, the second, will refuse a program without fragments
		must(t, netlink.LinkSetMTU(links.Device(t, name), 9000))
	}
	_, err = f.Attach(before, named(t, "v0", "v2"), nil)
	must(t, err)
	must(t, before.Close()) // the links alone hold it
	if err := f.ReplaceProgram(links.PassProgram(t, "after"), func(string) {}); err == nil || !strings.Contains(err.Error(), "v2") {
		t.Errorf("error %v, want one that names v2", err)
	}
	wantAttached(t, f, id, "v0 native", "v2 native")
}
