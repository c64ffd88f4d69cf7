package report

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestFullness(t *testing.T) {
	for _, row := range []struct {
		name string
		fs   unix.Statfs_t
		want string
	}{
		{"half, and no count of inodes", unix.Statfs_t{Blocks: 100, Bfree: 50, Bavail: 50}, ""},
		{"only root's reserve is left", unix.Statfs_t{Blocks: 100, Bfree: 10}, "df -h"},
		{"a huge disk", unix.Statfs_t{Blocks: 1000, Bfree: 40, Bavail: 40, Frsize: 1 << 30}, ""},
		{"no inodes", unix.Statfs_t{Blocks: 100, Bfree: 50, Bavail: 50, Files: 100, Ffree: 1}, "df -i"},
		{"a read-only image", unix.Statfs_t{Blocks: 100, Files: 100, Flags: unix.ST_RDONLY}, ""},
	} {
		share, command := fullness(&row.fs)
		if (share >= fullDisk) != (row.want != "") || row.want != "" && command != row.want {
			t.Errorf("%s: got %v by %q, want %q", row.name, share, command, row.want)
		}
	}
}
