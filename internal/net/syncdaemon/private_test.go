package syncdaemon

import (
	"os"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestPrivateLock: only its owner can open a daemon's file, even one left by an earlier version.
// Anyone who could open it could lock it, and so fake a running daemon.
func TestPrivateLock(t *testing.T) {
	h := At(t.TempDir(), 1)
	daemon := lvs.SyncDaemon{Role: lvs.SyncMaster}
	for _, left := range []bool{false, true} {
		if left {
			must.NoError(t, os.WriteFile(h.path(daemon.Role), nil, 0o644))
		}

		release, err := h.claim(daemon)
		must.NoError(t, err)
		info, err := os.Stat(h.path(daemon.Role))
		must.NoError(t, err)
		if mode := info.Mode().Perm(); mode != 0o600 {
			t.Errorf("left by an earlier version: %v, mode %#o, want 0600", left, mode)
		}

		release()
	}
}
