//go:build packages

package packages

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// TestSize keeps libraries from making the one binary too large to copy around.
func TestSize(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	must.Run(t, "dpkg-deb", "-x", packageFile(t, "drover_*_amd64.deb"), folder)
	info, err := os.Stat(filepath.Join(folder, "usr/sbin/drover"))
	must.NoError(t, err)
	if info.Size() >= 75e6 {
		t.Errorf("the program has %d bytes, want less than 75 MB", info.Size())
	}
}
