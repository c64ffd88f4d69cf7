package syncdaemon

import (
	"errors"
	"io/fs"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

// TestRefused: settings that ip_vs refuses are refused for the same reason, before a process is started.
func TestRefused(t *testing.T) {
	table := Table{Store: datapath.EmptyTable{}, Host: Host{Folder: t.TempDir(), Cookie: 7}}
	table.FindDrover = func() (string, error) { return "", fs.ErrNotExist }

	for _, row := range []struct {
		name string
		d    lvs.SyncDaemon
		want error
	}{
		{"no interface", lvs.SyncDaemon{Role: lvs.SyncBackup, Interface: "nosuch"}, lvs.ErrNoDevice},
		{"no way to the group", lvs.SyncDaemon{Role: lvs.SyncMaster, Interface: "lo", Group: netip.MustParseAddr("ff02::51")}, lvs.ErrUnreachable},
		{"no drover", lvs.SyncDaemon{Role: lvs.SyncBackup, Interface: "lo"}, fs.ErrNotExist},
	} {
		if err := table.StartDaemon(row.d); !errors.Is(err, row.want) {
			t.Errorf("%s: %v, want %v", row.name, err, row.want)
		}
	}
}
