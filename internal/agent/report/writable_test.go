package report

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestHasRoom(t *testing.T) {
	for name, row := range map[string]struct {
		fs   unix.Statfs_t
		want bool
	}{
		"a small, empty disk":         {unix.Statfs_t{Frsize: 1 << 20, Blocks: 16, Bavail: 16}, true},
		"room for one upload":         {unix.Statfs_t{Frsize: 1 << 20, Blocks: 9000, Bavail: 64, Files: 9000, Ffree: 100}, true},
		"only root's reserve is left": {unix.Statfs_t{Frsize: 1 << 20, Blocks: 9000, Bfree: 450, Bavail: 63}, false},
		"no inodes":                   {unix.Statfs_t{Files: 9000, Ffree: 99}, false},
		"read-only":                   {unix.Statfs_t{Flags: unix.ST_RDONLY}, false},
		"ramfs":                       {unix.Statfs_t{}, true},
	} {
		if got := hasRoom(&row.fs); got != row.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestUnwritableFolderAsksForADrain(t *testing.T) {
	folder := t.TempDir()
	for before, want := range map[string]string{"": "unwritable", "by hand": "by hand"} {
		r := &draft{DrainID: before}
		r.addUnwritable(unwritable([]string{folder}))
		if r.DrainID != before {
			t.Errorf("a good folder gives the drain %q", r.DrainID)
		}

		r.addUnwritable(unwritable([]string{folder + "/gone"}))
		if r.DrainID != want || len(r.Faults) != 1 {
			t.Errorf("got the drain %q and %v, want %q and a fault", r.DrainID, r.Faults, want)
		}
	}
}
