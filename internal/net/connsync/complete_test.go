package connsync

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

// TestComplete: the default message length matches ip_vs on Linux 6.1, for lo with its MTU of 65536.
func TestComplete(t *testing.T) {
	t.Parallel()

	group6 := netip.MustParseAddr("ff02::51")
	for _, row := range []struct {
		name  string
		role  lvs.SyncRole
		group netip.Addr
		asked uint16
		want  uint16
	}{
		{"a master's", lvs.SyncMaster, netip.Addr{}, 0, 1472},
		{"by IPv6", lvs.SyncMaster, group6, 0, 1452},
		{"short", lvs.SyncMaster, netip.Addr{}, 1, 1},
		{"too long", lvs.SyncMaster, group6, 65507, 65487},
		{"a backup's", lvs.SyncBackup, netip.Addr{}, 0, 65507},
		{"... by IPv6", lvs.SyncBackup, group6, 0, 65487},
		{"... too short", lvs.SyncBackup, netip.Addr{}, 1023, 1024},
	} {
		d, err := Complete(lvs.SyncDaemon{Role: row.role, Interface: "lo", Group: row.group, MaxLen: row.asked})
		if err != nil || d.MaxLen != row.want {
			t.Errorf("%s: %d bytes, %v, want %d", row.name, d.MaxLen, err, row.want)
		}
	}
}
