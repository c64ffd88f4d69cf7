package pins

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// mountedFolder returns the folder of a new network namespace, on a BPF file system of the test's own.
func mountedFolder(t *testing.T) Folder {
	t.Helper()

	links.PrivateRun(t)
	links.Enter(t)
	must.NoError(t, mountPins())

	f, err := Own(Director)
	must.NoError(t, err)
	return f
}

func exists(t *testing.T, f Folder) bool {
	t.Helper()
	_, err := os.Stat(f.Path())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return err == nil
}

func pinnedMap(t *testing.T, path string) {
	t.Helper()
	m, err := ebpf.NewMap(&ebpf.MapSpec{Type: ebpf.Array, KeySize: 4, ValueSize: 4, MaxEntries: 1})
	must.NoError(t, err)
	defer m.Close()
	must.NoError(t, m.Pin(path))
}

func TestFolder(t *testing.T) {
	f := mountedFolder(t)
	if strings.Contains(filepath.Base(f.Path()), ".") {
		t.Errorf("a dot in %s", f.Path())
	}
	if exists(t, f) {
		t.Error("exists before")
	}
	if _, err := f.Lock(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("lock of no folder: %v", err)
	}

	unlock, err := f.createLocked()
	must.NoError(t, err)
	must.NoError(t, f.create()) // again
	if !exists(t, f) {
		t.Error("does not exist")
	}
	if all, err := folders(Director); err != nil || !slices.Contains(all, f) {
		t.Errorf("folders %v, %v", all, err)
	}
	if _, err := LockFolder(f.Path(), 0); !errors.Is(err, ErrLocked) {
		t.Errorf("second lock: %v", err)
	}

	pinnedMap(t, f.Pin("services"))
	must.NoError(t, os.Mkdir(f.Pin("next"), 0o700))
	pinnedMap(t, f.Pin("next/services"))
	must.NoError(t, f.Remove())
	unlock()
	if exists(t, f) {
		t.Error("still exists")
	}
}

func TestFoldersOfNothing(t *testing.T) {
	links.PrivateRun(t)
	if all, err := folders(Director); err != nil || len(all) != 0 {
		t.Errorf("folders %v, %v; nothing is mounted", all, err)
	}
}

// A folder is collected when its namespace is gone, and only then.
func TestCollectDead(t *testing.T) {
	own := mountedFolder(t)
	must.NoError(t, own.create())
	pass := links.PassProgram(t, "pass")

	live := foreignFolder(t, pass, true)
	var attached Folder // in a namespace that neither a thread nor a mount holds
	links.Other(t)(func() { attached = attachedFolder(t, pass) })

	dead := foreignFolder(t, pass, false)
	busy := foreignFolder(t, pass, false)
	half := Folder{cookie: ^uint64(0)} // a load that died before it pinned a link
	must.NoError(t, half.create())

	unlock, err := busy.Lock()
	must.NoError(t, err)
	defer unlock()

	// The kernel takes a namespace apart some time after its last user has left.
	must.Eventually(t, "the links of the dead namespaces let go", func() bool {
		return dead.unattached() && busy.unattached()
	})
	must.NoError(t, CollectDead(Director))

	got := map[string]bool{
		"own": exists(t, own), "attached": exists(t, attached),
		"live": exists(t, live), "dead": exists(t, dead), "busy": exists(t, busy), "half-made": exists(t, half),
	}

	want := map[string]bool{"own": true, "attached": true, "live": true, "dead": false, "busy": true, "half-made": false}
	for name := range want {
		if got[name] != want[name] {
			t.Errorf("the %s folder is there: %v, want %v", name, got[name], want[name])
		}
	}
}

// attachedFolder attaches in the present namespace.
func attachedFolder(t *testing.T, program *ebpf.Program) Folder {
	t.Helper()

	links.AddVeth(t, "v0", "v1")
	f, err := Own(Director)
	must.NoError(t, err)
	must.NoError(t, f.create())
	attachTo(t, f, program, "v0")

	return f
}

// foreignFolder attaches in a new namespace. With hold the namespace lives on, but loses the interface.
func foreignFolder(t *testing.T, program *ebpf.Program, hold bool) (f Folder) {
	t.Helper()

	if hold {
		mountedNamespace(t, func() error {
			f = attachedFolder(t, program)
			return netlink.LinkDel(links.Device(t, "v0"))
		})
		return f
	}

	must.NoError(t, onOwnThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return err
		}
		f = attachedFolder(t, program)
		return nil
	}))

	return f
}
