package cli

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestConfigFormatKeepsOwner(t *testing.T) {
	t.Parallel()
	need.Root(t)

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, errors.Join(os.WriteFile(file, []byte(goodConfig), 0o600), os.Chown(file, 1234, 5678), os.Chmod(file, 0o664)))
	if _, stderr, status := typed(t, "config", "format", "--write", file); status != 0 {
		t.Fatalf("exit status %d: %s", status, stderr)
	}
	if text, err := os.ReadFile(file); err != nil || string(text) == goodConfig {
		t.Fatalf("the file was not formatted (%v)", err)
	}

	var got syscall.Stat_t
	must.NoError(t, syscall.Stat(file, &got))
	if got.Uid != 1234 || got.Gid != 5678 || got.Mode&0o777 != 0o664 {
		t.Errorf("got owner %d:%d and mode %o, want 1234:5678 and 664", got.Uid, got.Gid, got.Mode&0o777)
	}
}
